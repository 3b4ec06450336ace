package daemon_test

import (
	"flag"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"srr/internal/config"
	"srr/internal/daemon/daemontest"
	"srr/internal/pki/pkitest"
	"srr/internal/platform/platformtest"
)

var seeds = flag.Uint64("seeds", 4, "how many seeds TestHealthyHolder and TestLossOfOneNetwork play")

// layout describes servers without voters on several LANs. LAN N is 10.0.N.0/24, and the first one has the gateway.
type layout struct {
	servers   int
	services  []siteService
	redundant bool // the servers are peers on all LANs, and not only on the first
	clients   bool // each LAN has a host that uses its services
	equal     bool // otherwise earlier servers have higher preferences
	tolerance time.Duration
}

const lans = 3

// siteService is a service with one address.
type siteService struct {
	name   string
	lan    int
	number byte // the host number of its address
	routed bool // the address is a connected route, outside the LANs
	group  string
	keys   string // further ones, as in a flow mapping
}

var vip = siteService{name: "vip", number: 80}

func onLAN(lan int, number byte) netip.Prefix {
	return netip.PrefixFrom(netip.AddrFrom4([4]byte{10, 0, byte(lan), number}), 24)
}

func (svc siteService) address() netip.Addr {
	if svc.routed {
		return netip.AddrFrom4([4]byte{203, 0, 113, svc.number})
	}
	return onLAN(svc.lan, svc.number).Addr()
}

// site is the virtual cluster of a layout.
type site struct {
	*daemontest.Cluster
	layout  layout
	pki     *pkitest.PKI
	servers []*server
	gateway *platformtest.Link
	clients []*platformtest.Host // by LAN
}

// server is one node of a site.
type server struct {
	*daemontest.Node
	name   string
	number byte
	pki    string
	ports  [lans]*platformtest.Link
}

func (v *server) peer() config.Peer {
	return config.Peer{Address: netip.AddrPortFrom(onLAN(0, v.number).Addr(), peerPort)}
}

// settleTime is how long a site without a tolerance may take to come to rest.
const settleTime = 12 * time.Second

// faultPhase keeps faults away from the ticks of srrd, which fall on whole seconds. At the same instant, their order would
// depend on the scheduler.
const faultPhase = 533 * time.Millisecond

// startSite starts all servers, and lets them settle.
func startSite(t *testing.T, l layout) *site {
	s := &site{Cluster: daemontest.New(t), layout: l}
	s.pki = pkitest.New(s.T, "main")
	first := s.AddNetwork("10.0.0.0")
	switches := [lans]*platformtest.Switch{first.Switch, {}, {}}
	s.gateway = first.Gateway
	for i := range l.servers {
		v := &server{name: fmt.Sprint("n", i+1), number: byte(i + 1)}
		v.Node = s.AddNode(v.name, first, v.number)
		v.ports[0] = v.Uplink
		for lan := 1; lan < lans; lan++ {
			v.ports[lan] = v.Host.Connect(switches[lan], onLAN(lan, v.number))
		}
		s.servers = append(s.servers, v)
	}
	if l.clients {
		for lan, at := range switches {
			client := s.World.AddHost(fmt.Sprint("client", lan))
			client.Connect(at, onLAN(lan, 10))
			s.clients = append(s.clients, client)
		}
	}
	for _, v := range s.servers {
		s.install(v)
	}
	s.play(settleTime + 2*l.tolerance)
	time.Sleep(faultPhase)
	return s
}

func (s *site) must(err error) {
	s.T.Helper()
	if err != nil {
		s.T.Fatal(err)
	}
}

// install gives a server its certificates and its configuration, and boots it.
func (s *site) install(v *server) {
	v.pki = s.pki.Node(v.name, v.peer().RouterID())
	s.writeConfig(v, s.servers)
	s.boot(v)
}

func (s *site) writeConfig(v *server, peers []*server) {
	lines := []string{
		"cluster: main",
		"node: {name: " + v.name + "}",
		fmt.Sprintf("paths: {run: %s/run, state: %[1]s/state, pki: %s}", v.Dir, v.pki),
		"tolerance: " + s.layout.tolerance.String(),
		"routing: {mode: connected}",
		"peers:",
	}
	for _, peer := range peers {
		lines = append(lines, "  "+peer.name+":")
		for lan := range lans {
			if lan == 0 || s.layout.redundant {
				lines = append(lines, "  - "+onLAN(lan, peer.number).Addr().String())
			}
		}
	}
	text := strings.Join(append(lines, s.definitions(v)...), "\n")
	s.must(os.WriteFile(v.ConfigPath(), []byte(text), 0o600))
}

// definitions returns the lines of the sections services and groups.
func (s *site) definitions(v *server) []string {
	preference := fmt.Sprint("preference: ", 200-v.number)
	if s.layout.equal {
		preference = "preference: 100"
	}
	services := []string{"services:"}
	groups := []string{"groups:"}
	for _, svc := range s.layout.services {
		address := svc.address().String()
		if !svc.routed {
			address += "/24"
		}
		placement := preference
		if svc.group != "" {
			placement = "group: " + svc.group
			groups = append(groups, fmt.Sprintf("  %s: {%s}", svc.group, preference))
		}
		if strings.Contains(svc.keys, "anycast") {
			placement = "scope: as" // it takes no preference
		}
		services = append(services, fmt.Sprintf("  %s: {addresses: [%s], %s, %s}", svc.name, address, placement, svc.keys))
	}
	return append(services, slices.Compact(groups)...)
}

func (s *site) boot(v *server) {
	v.Host.PowerOn()
	s.must(v.Start())
}

// restart kills srrd, and starts the next one.
func (s *site) restart(v *server) {
	v.Kill()
	s.must(v.Start())
}

func (s *site) reboot(v *server) {
	v.Host.PowerOff()
	s.boot(v)
}

// holders returns the servers that announce the address of a service.
func (s *site) holders(svc siteService) (names []string) {
	for _, v := range s.servers {
		if v.Host.Announces(svc.address()) {
			names = append(names, v.name)
		}
	}
	return names
}

// timeline is the successive holders of an address.
type timeline [][]string

func (l timeline) last() []string { return l[len(l)-1] }

// String returns, for example, "[n1] [] [n2]".
func (l timeline) String() string {
	text := fmt.Sprint([][]string(l))
	return text[1 : len(text)-1]
}

func (l timeline) withoutGaps() timeline {
	held := slices.DeleteFunc(slices.Clone(l), func(names []string) bool { return len(names) == 0 })
	return slices.CompactFunc(held, slices.Equal)
}

const sampleInterval = 10 * time.Millisecond

// play lets time pass while the clients use the services, and returns the holders of each.
func (s *site) play(length time.Duration) map[siteService]timeline {
	all := map[siteService]timeline{}
	for end := time.Now().Add(length); ; time.Sleep(sampleInterval) {
		for _, svc := range s.layout.services {
			all[svc] = slices.CompactFunc(append(all[svc], s.holders(svc)), slices.Equal)
			if s.layout.clients {
				s.clients[svc.lan].Reach(svc.address())
			}
		}
		if !time.Now().Before(end) {
			return all
		}
	}
}

// expect plays for a period, in which a service must have this timeline.
func (s *site) expect(svc siteService, length time.Duration, want string) {
	s.T.Helper()
	if got := s.play(length)[svc].String(); got != want {
		s.T.Fatalf("the holders of %s within %v are %s, want %s", svc.name, length, got, want)
	}
}

// expectAfter plays for a period, after which only this server must hold a service.
func (s *site) expectAfter(svc siteService, length time.Duration, want *server) {
	s.T.Helper()
	if got := s.play(length)[svc]; !slices.Equal(got.last(), []string{want.name}) {
		s.T.Fatalf("the holders of %s within %v are %s, want %s in the end", svc.name, length, got, want.name)
	}
}

// countStarts counts the starts of a service's program from now on.
func (s *site) countStarts(svc siteService) *atomic.Int32 {
	var count atomic.Int32
	s.World.Observe(func(e platformtest.Event) {
		if e.Kind == platformtest.Started && e.Service == svc.name {
			count.Add(1)
		}
	})
	return &count
}

// forbidStarts fails the test if the program of a service starts before the result is called.
func (s *site) forbidStarts(svc siteService) (allow func()) {
	starts := s.countStarts(svc)
	return func() {
		s.T.Helper()
		if n := starts.Load(); n > 0 {
			s.T.Errorf("%s has started %d times, want no start", svc.name, n)
		}
	}
}

// runVirtual runs a subtest on virtual time.
func runVirtual(t *testing.T, name string, test func(*testing.T)) {
	t.Run(name, func(t *testing.T) { daemontest.Run(t, test) })
}
