# A virtual IP. With `unit: nginx.service`, SRR also starts and stops the program.
services:
  web:
    addresses: [192.0.2.80/24]
