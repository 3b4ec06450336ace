// Package lab builds small networks out of network namespaces, with real FRR routers, real hosts and a client, injects
// faults into them and takes them down again. The tests, the demonstration and the benchmarks run on it.
//
// Every object of a lab carries the lab's prefix and is recorded under [StateRoot] before it is created, so that a
// later process can take down a lab whose owner was killed. Nothing outside the lab's own namespaces, directory and
// control groups is changed, and no process is killed that the lab did not start.
//
// A host or router of the lab looks like a separate machine: it has its own network, host name, /run, /etc/frr, control
// group root and boot ID, and no systemd. It shares the disk of the real machine.
package lab
