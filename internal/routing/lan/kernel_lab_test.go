//go:build lab

package lan_test

import (
	"cmp"
	"context"
	"encoding/binary"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/base/clock"
	"srr/internal/routing"
	"srr/internal/routing/address"
	"srr/internal/routing/announcetest"
	"srr/internal/routing/lan"
)

// node is a network namespace with eth0 and eth1, and the announcers as the daemon stacks them.
type node struct {
	*testing.T
	routing.Announcer
	stop func()
}

const ownAddress = "address add 192.0.2.1/24 dev eth0"

// newNode runs commands of ip(8) before it starts the announcers.
func newNode(t *testing.T, commands ...string) *node {
	announcetest.Namespace(t)
	n := &node{T: t}
	for _, i := range []string{"0", "1"} {
		n.ip("link add eth"+i+" type veth peer name port"+i, "link set port"+i+" up", "link set eth"+i+" up")
		n.waitFor("link show eth"+i, "state UP")
	}
	n.ip(commands...)
	n.start()
	t.Cleanup(func() { n.stop(); _ = n.Close(0) })
	return n
}

func (n *node) start() {
	d, err := address.Open(address.Options{})
	n.must(err)
	a := lan.New(d.Routes(d), lan.Linux{}, clock.SinceBoot)
	ctx, cancel := context.WithCancel(n.Context())
	var running sync.WaitGroup
	running.Go(func() { a.Run(ctx, func() {}) })
	n.Announcer, n.stop = a, func() { cancel(); running.Wait() }
}

func (n *node) must(err error) {
	n.Helper()
	if err != nil {
		n.Fatal(err)
	}
}

// ip returns the output of the last command, with single spaces.
func (n *node) ip(commands ...string) (out string) {
	n.Helper()
	for _, c := range commands {
		out = announcetest.IP(n.T, strings.Fields(c)...)
	}
	return strings.Join(strings.Fields(out), " ")
}

func (n *node) expect(command, want string) {
	n.Helper()
	if got := n.ip(command); !strings.Contains(got, want) || want == "" && got != "" {
		n.Errorf("ip %s: %q, want %q", command, got, want)
	}
}

func (n *node) until(what string, done func() bool) {
	n.Helper()
	for end := time.Now().Add(20 * time.Second); !done(); <-time.After(5 * time.Millisecond) {
		if time.Now().After(end) {
			n.Fatalf("timed out: %s", what)
		}
	}
}

func (n *node) waitFor(command, want string) {
	n.Helper()
	n.until("ip "+command+" shows "+want, func() bool { return strings.Contains(n.ip(command), want) })
}

// tick does what the daemon does each second.
func (n *node) tick(w routing.Want) routing.State {
	_, _ = n.Renew() // Set reports the same
	return n.Set([]routing.Want{w})[w.Addr]
}

// serve ticks until the address is announced without an error.
func (n *node) serve(w routing.Want) {
	n.Helper()
	n.until("announce "+w.Addr.String(), func() bool { s := n.tick(w); return s.Announced && s.Err == nil })
}

func virtual(prefix, named string) routing.Want {
	p := netip.MustParsePrefix(prefix)
	return routing.Want{Addr: p.Addr(), Announce: true, LAN: routing.LAN{Bits: p.Bits(), Interface: named}}
}

// TestLabOwnAddressSetAgain: the host's address, route and source address end up as without the service,
// whether or not the announcer runs while the host has no address.
func TestLabOwnAddressSetAgain(t *testing.T) {
	for _, promote := range []string{"0", "1"} {
		for _, seen := range []bool{false, true} {
			t.Run("", func(t *testing.T) {
				t.Logf("promote_secondaries %s, gap seen: %v", promote, seen)
				n := newNode(t, ownAddress)
				n.must(os.WriteFile("/proc/sys/net/ipv4/conf/eth0/promote_secondaries", []byte(promote), 0))
				const gateway = "route replace default via 192.0.2.254 src 192.0.2.1"
				routes := n.ip(gateway, "route")
				w := virtual("192.0.2.80/24", "")
				n.serve(w)
				n.ip("address del 192.0.2.1/24 dev eth0")
				if seen {
					if s := n.tick(w); !s.Announced || s.Unable == nil {
						t.Errorf("without the host's address: %+v", s)
					}
					n.expect("route get 192.0.2.10", "dev eth0")
				}
				n.ip(ownAddress, gateway)
				n.expect("route get 192.0.2.10", "dev eth0")
				n.serve(w)
				n.expect("route get 192.0.2.10", "src 192.0.2.1 ")
				n.Set(nil)
				if got := n.ip("route"); got != routes {
					t.Errorf("routes %q, were %q", got, routes)
				}
			})
		}
	}
}

// TestLabAddressCopied: another program copies an address to another interface, as kube-proxy does. It stays, also
// across a restart, but is not taken again.
func TestLabAddressCopied(t *testing.T) {
	for _, to := range []string{"eth1", "lo"} {
		t.Run(to, func(t *testing.T) {
			n := newNode(t, ownAddress)
			w := virtual("192.0.2.80/24", "")
			n.serve(w)
			n.ip("address add 192.0.2.80/32 dev " + to)
			stays := func(when string) {
				t.Helper()
				if s := n.tick(w); !s.Announced || s.Unable != nil || s.Err == nil {
					t.Errorf("%s: %+v", when, s)
				}
				n.expect("address show dev eth0", "192.0.2.80/24")
			}
			stays("after the copy")
			n.stop()
			n.must(n.Close(time.Minute))
			n.start()
			n.Set([]routing.Want{w})
			stays("after a restart")

			n.Set(nil)
			if s := n.tick(w); s.Announced || s.Unable == nil {
				t.Errorf("at the next start: %+v", s)
			}
		})
	}
}

// TestLabAddressOfEarlierRelease: a primary address without a prefix route is repaired, and the host keeps its own.
func TestLabAddressOfEarlierRelease(t *testing.T) {
	n := newNode(t)
	k, err := address.OpenNetlink()
	n.must(err)
	defer k.Close()
	eth0, err := net.InterfaceByName("eth0")
	n.must(err)
	w := virtual("192.0.2.80/24", "")
	n.ip("address add 192.0.2.80/24 dev eth0 noprefixroute", ownAddress)
	// A renewal marks the address, and leaves its flags.
	n.must(k.Apply([]address.Op{{Action: address.Announce, Addr: w.Addr, Place: address.Place{Index: eth0.Index, Bits: 24}}})[0])
	n.expect("route", "")
	n.serve(w)
	n.expect("route get 192.0.2.10", "src 192.0.2.1 ")
}

// TestLabOnlyAddress: on an interface without an address in the subnet, that of the service provides the route.
func TestLabOnlyAddress(t *testing.T) {
	n := newNode(t)
	for prefix, neighbor := range map[string]string{"203.0.113.2/29": "203.0.113.1", "2001:db8:7::2/64": "2001:db8:7::1"} {
		n.serve(virtual(prefix, "eth1"))
		n.expect("route get "+neighbor, "dev eth1")
		n.Set(nil)
		n.expect("route show root 203.0.113.0/24", "")
		n.expect("-6 route show root 2001:db8::/32", "")
	}

	w := virtual("203.0.113.2/29", "eth1")
	n.serve(w)
	n.ip("address add 203.0.113.3/29 dev eth1") // a late DHCP lease
	n.serve(w)
	n.expect("route get 203.0.113.1", "src 203.0.113.3 ")
	n.Set(nil)
	n.expect("route get 203.0.113.1", "src 203.0.113.3 ")
}

func TestLabLabel(t *testing.T) {
	n := newNode(t, ownAddress)
	w := virtual("192.0.2.80/24", "eth0")
	for _, w.LAN.Label = range []string{"eth0:vip", "eth0:1", ""} {
		n.serve(w)
		n.expect("address show to 192.0.2.80", cmp.Or(w.LAN.Label, "eth0")+" valid_lft")
	}
}

func TestLabPortWithCarrier(t *testing.T) {
	n := newNode(t, ownAddress, "address add 192.0.2.2/24 dev eth1", "link set port0 down")
	n.waitFor("link show eth0", "NO-CARRIER")
	n.serve(virtual("192.0.2.80/24", ""))
	n.expect("address show dev eth1", "192.0.2.80/")
}

// TestLabSourceOfHostRoute: the host does not connect from an IPv6 service address on lo, though it is the closer match.
func TestLabSourceOfHostRoute(t *testing.T) {
	n := newNode(t, "address add 2001:db8:a::1/128 dev lo", "route add 2001:db8:f::/64 dev eth0")
	n.serve(routing.Want{Addr: netip.MustParseAddr("2001:db8:f::80"), Announce: true, BGP: true})
	n.expect("route get 2001:db8:f::10", "src 2001:db8:a::1 ")
}

// TestLabFormerHolderRequests: a datagram from a withdrawn address causes no ARP request from that address.
func TestLabFormerHolderRequests(t *testing.T) {
	n := newNode(t, ownAddress)
	w := virtual("192.0.2.80/24", "")
	n.serve(w)
	w.Announce = false
	n.tick(w)

	senderTo := n.captureARP("port0")
	conn, err := net.DialUDP("udp4", &net.UDPAddr{IP: w.Addr.AsSlice()}, &net.UDPAddr{IP: net.IPv4(192, 0, 2, 10), Port: 9})
	n.must(err)
	defer conn.Close()
	_, err = conn.Write([]byte("bye"))
	n.must(err)
	if sender := senderTo("192.0.2.10"); sender != "192.0.2.1" {
		t.Errorf("the request is from %s", sender)
	}
}

// captureARP returns a function that waits for a request for an address on a port, and returns its sender.
func (n *node) captureARP(name string) (senderTo func(target string) string) {
	port, err := net.InterfaceByName(name)
	n.must(err)
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM, 0)
	n.must(err)
	n.Cleanup(func() { unix.Close(fd) })
	arp := binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, unix.ETH_P_ARP))
	n.must(unix.Bind(fd, &unix.SockaddrLinklayer{Protocol: arp, Ifindex: port.Index}))
	return func(target string) string {
		request := make([]byte, 28)
		n.until("an ARP request for "+target, func() bool {
			_, _, err := unix.Recvfrom(fd, request, unix.MSG_DONTWAIT)
			return err == nil && net.IP(request[24:]).String() == target
		})
		return net.IP(request[14:18]).String()
	}
}

// TestLabGatewayOfAService: a request from the one public address of two routers would draw the provider's
// router back to the former holder.
func TestLabGatewayOfAService(t *testing.T) {
	n := newNode(t, ownAddress, "route add default via 192.0.2.254 metric 100")
	w := withRoutes(virtual("203.0.113.2/30", "eth1"), routing.Route{To: netip.MustParsePrefix("0.0.0.0/0"), Via: netip.MustParseAddr("203.0.113.1")})
	n.serve(w)
	ask := func() {
		g, err := lan.OpenGateway(lan.Linux{}, func() netip.Addr { return netip.MustParseAddr("192.0.2.1") }, false, n.Announcer.(*lan.Announcer).IsServiceAddr, func(netip.Addr) {})
		n.must(err)
		g.Ask(true)
		n.must(g.Close())
	}
	inside, outside := n.captureARP("port0"), n.captureARP("port1")
	ask()
	if inside("192.0.2.254") != "192.0.2.1" {
		t.Error("the host's own gateway is asked from another address")
	}
	n.ip("route add default via 203.0.113.1 metric 50") // as a hook would
	ask()
	if outside("203.0.113.1") != "0.0.0.0" {
		t.Error("the provider's router is asked from the address of the service")
	}
}

// TestLabCachingSwitch: a bridge replies in the name of a holder that is gone.
func TestLabCachingSwitch(t *testing.T) {
	const former = "02:00:00:00:00:07"
	n := newNode(t, ownAddress,
		"link add switch up type bridge", "link set port0 master switch", "link set port1 master switch",
		"link set port1 type bridge_slave proxy_arp_wifi on", "neighbor add 192.0.2.80 lladdr "+former+" dev switch")
	if out, err := exec.Command("bridge", "fdb", "add", former, "dev", "port1", "master", "static").CombinedOutput(); err != nil {
		t.Fatalf("bridge fdb add: %v: %s", err, out)
	}
	n.serve(virtual("192.0.2.80/24", ""))
}

func withRoutes(w routing.Want, routes ...routing.Route) routing.Want {
	w.Routes = &routes
	return w
}

// TestLabRoutes: routes follow the address, are repaired, survive a restart, and leave the host's alone.
func TestLabRoutes(t *testing.T) {
	for _, c := range []struct{ family, own, ownGateway, prefix, gateway, all, remote string }{
		{"-4", "192.0.2.1/24", "192.0.2.254", "203.0.113.2/30", "203.0.113.1", "0.0.0.0/0", "198.51.100.1"},
		{"-6", "2001:db8::1/64 nodad", "2001:db8::fe", "2001:db8:7::2/64", "2001:db8:7::1", "::/0", "2001:db8:9::1"},
	} {
		t.Run(c.family, func(t *testing.T) {
			n := newNode(t, "address add "+c.own+" dev eth0", "route add default via "+c.ownGateway)
			w := virtual(c.prefix, "eth1")
			all, gateway := netip.MustParsePrefix(c.all), netip.MustParseAddr(c.gateway)
			w = withRoutes(w, routing.Route{To: all, Via: gateway, Src: w.Addr}, routing.Route{To: all, Via: gateway, Dev: "eth1", Metric: 7, Table: 1000})
			ours := c.family + " route show table all type unicast proto 222"
			served := func() {
				t.Helper()
				n.expect("route get "+c.remote, "via "+c.gateway+" dev eth1 ")
				n.expect("route get "+c.remote, "src "+w.Addr.String()+" ")
				n.expect(c.family+" route show table 1000", "metric 7")
			}
			n.serve(w)
			served()

			n.ip(c.family + " route flush table all type unicast proto 222")
			n.tick(w)
			served()

			n.ip("address del " + c.prefix + " dev eth1")
			n.serve(w)
			served()

			n.stop()
			n.must(n.Close(5 * time.Second))
			served()
			n.start()
			if s := n.Set([]routing.Want{w})[w.Addr]; !s.Announced || s.Err != nil {
				t.Errorf("after a restart: %+v", s)
			}
			served()

			w.Announce = false
			n.tick(w)
			n.expect(ours, "")
			n.expect("route get "+c.remote, "via "+c.ownGateway+" ")

			w.Announce = true
			n.serve(w)
			n.must(address.Remove([]netip.Addr{w.Addr}))
			n.expect(ours, "")
		})
	}
}

// TestLabRouteReplacedByTheHost: an IPv6 route of the host's with the same metric is neither replaced nor merged.
func TestLabRouteReplacedByTheHost(t *testing.T) {
	n := newNode(t, "address add 2001:db8::1/64 dev eth0 nodad")
	w := virtual("2001:db8::80/64", "")
	for _, src := range []netip.Addr{{}, w.Addr} {
		w = withRoutes(w, routing.Route{To: netip.MustParsePrefix("::/0"), Via: netip.MustParseAddr("2001:db8::fd"), Src: src, Metric: 1024})
		n.serve(w)
		n.ip("-6 route replace default via 2001:db8::fe")
		if s := n.tick(w); s.Err == nil {
			t.Errorf("with the source %s: no error", src)
		}
		n.expect("-6 route show default", "default via 2001:db8::fe dev eth0 metric 1024")
		n.ip("-6 route del default")
	}
}

// TestLabRouteFails: the address is served, the error names the route, and the route follows when it can.
func TestLabRouteFails(t *testing.T) {
	n := newNode(t, ownAddress)
	w := virtual("192.0.2.80/24", "")
	n.serve(w)
	w = withRoutes(w, routing.Route{To: netip.MustParsePrefix("198.51.100.0/24"), Via: netip.MustParseAddr("203.0.113.1")})
	if s := n.tick(w); !s.Announced || s.Err == nil || !strings.Contains(s.Err.Error(), "198.51.100.0/24 via 203.0.113.1") {
		t.Errorf("state %+v", s)
	}
	n.ip("address add 203.0.113.2/30 dev eth1")
	n.serve(w)
	n.expect("route get 198.51.100.1", "via 203.0.113.1")
}

func TestRouteForOnePrefixDoesNotHideTheDefaultRoute(t *testing.T) {
	for _, route := range []string{"blackhole 192.175.48.0/24", "192.175.48.0/24 dev eth1", "blackhole 192.52.193.0/24"} {
		t.Run(route, func(t *testing.T) {
			n := newNode(t, ownAddress, "route add default via 192.0.2.254", "route add "+route)
			routes, err := lan.Linux{}.OutsideRoute(netip.MustParseAddr("192.0.2.1"))
			n.must(err)
			if len(routes) != 1 || routes[0].Gw.String() != "192.0.2.254" {
				t.Errorf("the routes are %v, want the default route", routes)
			}
		})
	}
}
