# Gives a host its name and address, now and at every boot. The journey sets $name, $address and $shared.
ln -s "$shared" /shared
cat >/usr/local/sbin/lan <<END
hostname $name
printf '127.0.0.1 localhost\n192.0.2.1 n1\n192.0.2.2 n2\n192.0.2.200 client\n' >/etc/hosts
mount --make-rshared /
# The network namespace outlasts a power cut. Its addresses and routes must not.
ip -4 address flush dev eth0
ip -4 address flush dev lo
ip -4 route flush table local
ip address add 127.0.0.1/8 dev lo
ip address add $address/24 broadcast + dev eth0
ip link set eth0 up
[ $name = client ] || ip route add default via 192.0.2.200
END
cat >/etc/systemd/system/lan.service <<END
[Unit]
Before=network.target network-online.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=sh -e /usr/local/sbin/lan
[Install]
WantedBy=multi-user.target
END
systemctl enable --now lan
systemctl start dbus
