//go:build lab

package lan_test

import (
	"encoding/binary"
	"net"
	"net/netip"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"srr/internal/routing"
	"srr/internal/routing/address"
	"srr/internal/routing/lan"
)

const earlyAddress = "192.0.2.80/32 scope host"

// starting returns the Want of a service whose program starts.
func starting(prefix string) routing.Want {
	w := virtual(prefix, "eth0")
	w.Announce = false
	w.Early = true
	return w
}

// configure applies settings of the form INTERFACE.KEY=VALUE.
func (n *node) configure(settings string) {
	for s := range strings.FieldsSeq(settings) {
		name, assignment, _ := strings.Cut(s, ".")
		key, value, _ := strings.Cut(assignment, "=")
		n.must(lan.Linux{}.Configure(name, key, value))
	}
}

// newPlainNode has the kernel's default settings, whatever the namespace has inherited.
func newPlainNode(t *testing.T) *node {
	n := newNode(t, ownAddress, "link set port0 arp off")
	for _, key := range []string{"arp_ignore", "arp_announce", "arp_notify", "route_localnet"} {
		n.configure("all." + key + "=0 lo." + key + "=0 eth0." + key + "=0")
	}
	return n
}

func (n *node) showsEarly() bool {
	return strings.Contains(n.ip("address show dev lo"), earlyAddress)
}

// reveals captures at the switch port whether any ARP packet has the address as its sender, while the host sends from
// it, changes its MAC address, and is asked and probed for it.
func (n *node) reveals(a netip.Addr) (revealed bool) {
	var allowed, one unix.CPUSet // the packets of one CPU stay in order
	n.must(unix.SchedGetaffinity(0, &allowed))
	for cpu := 0; one.Count() == 0; cpu++ {
		if allowed.IsSet(cpu) {
			one.Set(cpu)
		}
	}
	n.must(unix.SchedSetaffinity(0, &one))

	port, err := net.InterfaceByName("port0")
	n.must(err)
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	n.must(err)
	defer unix.Close(fd)
	everyone := &unix.SockaddrLinklayer{
		Protocol: binary.NativeEndian.Uint16([]byte{8, 6}), Ifindex: port.Index,
		Halen: 6, Addr: [8]byte{255, 255, 255, 255, 255, 255},
	}
	n.must(unix.Bind(fd, everyone))
	n.must(unix.SetsockoptTimeval(fd, unix.SOL_SOCKET, unix.SO_RCVTIMEO, &unix.Timeval{Sec: 20}))

	conn, err := net.DialUDP("udp", &net.UDPAddr{IP: a.AsSlice()}, &net.UDPAddr{IP: net.IP{192, 0, 2, 11}, Port: 9})
	n.must(err)
	defer conn.Close()
	_, err = conn.Write([]byte{0})
	n.must(err)
	n.ip("link set eth0 address 02:00:00:00:00:01")
	ask := func(sender, target []byte) {
		request := slices.Concat([]byte{0, 1, 8, 0, 6, 4, 0, 1}, port.HardwareAddr, sender, make([]byte, 6), target)
		n.must(unix.Sendto(fd, request, 0, everyone))
	}
	neighbor := []byte{192, 0, 2, 10}
	own := []byte{192, 0, 2, 1}
	ask(neighbor, a.AsSlice())
	ask(make([]byte, 4), a.AsSlice())
	ask(neighbor, own) // its reply ends the capture
	for packet := make([]byte, 28); ; {
		_, err := unix.Read(fd, packet)
		if err == unix.EINTR {
			continue
		}
		n.must(err)
		sender := packet[14:18]
		if isReply := packet[7] == 2; isReply && slices.Equal(sender, own) {
			return revealed
		}
		revealed = revealed || slices.Equal(sender, a.AsSlice())
	}
}

// TestLabEarlyAddressOnTheWire: the address is shown only with settings that keep it from the LAN. With the others, the
// test adds it by hand.
func TestLabEarlyAddressOnTheWire(t *testing.T) {
	for settings, want := range map[string]struct{ shown, revealed bool }{
		"all.arp_ignore=0":                       {shown: true}, // srrd sets 3
		"all.arp_ignore=3":                       {shown: true},
		"all.arp_ignore=1 eth0.arp_ignore=3":     {shown: true},
		"all.arp_ignore=3 eth0.arp_ignore=2":     {shown: true},
		"all.arp_announce=2":                     {shown: true},
		"all.arp_notify=1":                       {shown: true},
		"eth0.arp_notify=1":                      {shown: true},
		"eth0.route_localnet=1":                  {shown: true},
		"all.arp_ignore=1":                       {},
		"eth0.arp_ignore=1":                      {},
		"eth0.arp_ignore=2":                      {},
		"all.arp_ignore=4 eth0.arp_ignore=3":     {revealed: true},
		"all.arp_announce=3 eth0.arp_announce=2": {revealed: true}, // an unknown value acts like 0
		"all.route_localnet=1":                   {revealed: true},
		"lo.route_localnet=1":                    {revealed: true},
	} {
		t.Run(settings, func(t *testing.T) {
			t.Parallel()
			n := newPlainNode(t)
			n.configure(settings)
			w := starting("192.0.2.80/24")
			n.must(n.tick(w).Err)
			if got := n.showsEarly(); got != want.shown {
				t.Fatalf("the address is shown: %t, want %t", got, want.shown)
			}
			n.ip("address replace " + earlyAddress + " dev lo") // it must not expire during the capture
			if got := n.reveals(w.Addr); got != want.revealed {
				t.Errorf("the LAN learns of the address: %t, want %t", got, want.revealed)
			}
		})
	}
}

func TestLabEarlyAddressIsAnnounced(t *testing.T) {
	for _, prefix := range []string{"192.0.2.80/24", "192.0.2.80/32"} {
		t.Run(prefix, func(t *testing.T) {
			t.Parallel()
			n := newPlainNode(t)
			w := starting(prefix)
			if n.tick(w).Announced {
				t.Error("the early address counts as announced, want it only owned")
			}
			n.expect("route get 192.0.2.10", "src 192.0.2.1 ")
			w.Announce = true
			n.serve(w)
			n.expect("address show scope host to 192.0.2.80", "")
			n.ip("address replace " + prefix + " dev eth0") // that keeps its scope, and ends its expiry
			if !n.reveals(w.Addr) {
				t.Error("the announced address is silent, want a reply")
			}
		})
	}
}

func TestLabEarlyAddressBecomesAHostRoute(t *testing.T) {
	n := newPlainNode(t)
	w := starting("192.0.2.80/24")
	n.tick(w)
	n.must(n.tick(routing.Want{Addr: w.Addr, Announce: true}).Err)
	n.expect("address show dev lo", "192.0.2.80/32 scope global")
}

// TestLabEarlyAddressIsRenewed: a start may take longer than the lifetime.
func TestLabEarlyAddressIsRenewed(t *testing.T) {
	n := newPlainNode(t)
	w := starting("192.0.2.80/24")
	n.tick(w)
	updates := make(chan netlink.AddrUpdate, 100)
	n.must(netlink.AddrSubscribe(updates, t.Context().Done()))
	isPresent := true
	n.until("a renewal", func() bool {
		if len(updates) == 0 {
			n.tick(w)
			return false
		}
		u := <-updates
		if !u.LinkAddress.IP.Equal(w.Addr.AsSlice()) {
			return false
		}
		isRenewal := isPresent && u.NewAddr
		isPresent = u.NewAddr
		return isRenewal
	})
}

func TestLabEarlyAddressEnds(t *testing.T) {
	w := starting("192.0.2.80/24")
	for name, end := range map[string]func(*node){
		"a stop":       func(n *node) { n.Set(nil) },
		"the enforcer": func(n *node) { n.must(address.Remove([]netip.Addr{w.Addr})) },
		"a changed setting": func(n *node) {
			n.configure("eth0.arp_ignore=1")
			n.tick(w)
		},
		"the cleanup": func(n *node) {
			d, err := address.Open(address.Options{})
			n.must(err)
			present, err := d.Present()
			n.must(err)
			n.must(d.CleanUp(present))
			n.must(d.Close(time.Minute))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := newPlainNode(t)
			n.tick(w)
			n.expect("address show dev lo", earlyAddress)
			end(n)
			n.expect("address show to 192.0.2.80", "")
		})
	}
}

func TestLabEarlyAddressIsNotTakenForTheHostsOwn(t *testing.T) {
	n := newPlainNode(t)
	n.must(n.tick(starting("192.0.2.80/24")).Err)
	n.expect("address show", earlyAddress)
	out, err := exec.Command("hostname", "-I").Output()
	n.must(err)
	if got := strings.TrimSpace(string(out)); got != "192.0.2.1" {
		t.Errorf("hostname -I prints %q, want only the host's own address", got)
	}
	n.expect("address show dev eth0 to 192.0.2.80", "")    // REDIRECT takes the first address of the interface
	n.expect("-o address show label lo to 192.0.2.80", "") // a program that is confined to lo must stay so
}
