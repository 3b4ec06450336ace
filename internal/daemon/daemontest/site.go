package daemontest

import (
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/config"
	"srr/internal/identity"
	"srr/internal/pki/pkitest"
	"srr/internal/platform/platformtest"
)

// site is the cluster of a Schedule.
type site struct {
	*Cluster
	Features
	servers  []*member
	witness  *member // nil: there is no witness host
	services []*service
	device   string // of the storage witness
}

// member is a server or a witness host.
type member struct {
	*Node
	name       string
	pki        string
	addresses  []netip.Addr
	gateway    netip.Addr
	management *platformtest.Link // nil: it has none
}

// service is a program with a check, and an address.
type service struct {
	name    string
	address netip.Addr
	strict  bool
	// exclusive means that it has been strict from the start.
	exclusive bool
	program   string
}

// programs stand for two versions of a service's program. Any executable files that only root can change would do.
var programs = [2]string{"/bin/true", "/bin/echo"}

// usualBehavior is that of a healthy program.
var usualBehavior = platformtest.Behavior{StartTime: 300 * time.Millisecond, StopTime: 200 * time.Millisecond}

// newSite writes the files of a cluster. It starts no srrd.
func newSite(t testing.TB, f Features) *site {
	s := &site{Cluster: New(t), Features: f, device: filepath.Join(t.TempDir(), "witness")}
	for i, name := range f.serviceNames() {
		address := s.LAN.Address(byte(100 + i))
		if f.Routed {
			address = netip.AddrFrom4([4]byte{203, 0, 113, byte(1 + i)})
		}
		isStrict := name == "db"
		s.services = append(s.services, &service{name: name, address: address, strict: isStrict, exclusive: isStrict, program: programs[0]})
	}
	management := s.AddNetwork("10.8.0.0")
	authority := pkitest.New(s.T, "main")
	for i, name := range f.serverNames() {
		m := s.addMember(name, byte(1+i), management)
		m.pki = authority.Node(name, config.Peer{Address: netip.AddrPortFrom(m.addresses[0], config.PeersPort)}.RouterID())
		s.servers = append(s.servers, m)
	}
	if f.Voters == WitnessHost {
		s.witness = s.addMember("w", 9, management)
		s.witness.pki = authority.Node("w", 0)
	}
	s.must(os.Rename(authority.Release(), filepath.Join(s.servers[0].pki, identity.DirCA)))
	for _, m := range s.members() {
		s.write(m.ConfigPath(), s.mainFile(m))
	}
	return s
}

func (s *site) addMember(name string, number byte, management Network) *member {
	on := s.LAN
	if s.Routed {
		on = s.AddNetwork(fmt.Sprintf("10.%d.0.0", 10+number))
	}
	m := &member{Node: s.AddNode(name, on, number), name: name, addresses: []netip.Addr{on.Address(number)}, gateway: on.Router()}
	if s.hasManagement() {
		m.management = management.Connect(m.Host, number)
	}
	if s.Redundant {
		m.addresses = append(m.addresses, management.Address(number))
	}
	if s.ManagementGateway {
		m.gateway = management.Router()
		m.Host.SetGateway(m.gateway)
	}
	for _, svc := range s.services {
		m.Host.SetBehavior(svc.name, usualBehavior)
	}
	return m
}

func (s *site) members() []*member {
	if s.witness == nil {
		return s.servers
	}
	return append(slices.Clone(s.servers), s.witness)
}

func (s *site) must(err error) {
	s.T.Helper()
	if err != nil {
		s.T.Fatal(err)
	}
}

func (s *site) write(path, text string) { s.must(os.WriteFile(path, []byte(text), 0o600)) }

// addressLists returns the value of peers or quorum.voters, without its braces.
func addressLists(members []*member) string {
	var entries []string
	for _, m := range members {
		entries = append(entries, m.name+": "+strings.ReplaceAll(fmt.Sprint(m.addresses), " ", ", "))
	}
	return strings.Join(entries, ", ")
}

func (s *site) mainFile(m *member) string {
	lines := []string{
		"cluster: main",
		"node: {name: " + m.name + "}",
		fmt.Sprintf("paths: {run: %s/run, state: %[1]s/state, pki: %s}", m.Dir, m.pki),
		fmt.Sprint("shared: ", s.Shared),
		"tolerance: " + s.Tolerance.String(),
	}
	switch s.Voters {
	case ThreeServers, WitnessHost:
		lines = append(lines, "quorum:", "  voters: {"+addressLists(s.members())+"}")
	case StorageWitness:
		lines = append(lines, "quorum:", "  voters: {"+addressLists(s.servers)+", lun: {device: "+s.device+"}}")
	}
	if s.ShortLease {
		lines = append(lines, "  lease: "+shortLease.String())
	}
	if m == s.witness {
		return strings.Join(lines, "\n")
	}
	lines = append(lines, "peers: {"+addressLists(s.servers)+"}")
	if s.Routed {
		lines = append(lines, "routing: {mode: connected}")
	}
	if s.Fencing {
		lines = append(lines, "fencing:")
		for _, target := range s.servers {
			options := filepath.Join(m.Dir, "fence-"+target.name)
			s.write(options, "plug="+target.name+"\n")
			lines = append(lines, fmt.Sprintf("- {node: %s, agent: %s, options-file: %s}", target.name, programs[0], options))
		}
	}
	if !s.Shared {
		lines = append(lines, s.definitions(s.services...))
	}
	return strings.Join(lines, "\n")
}

// definitions returns the section services.
func (s *site) definitions(services ...*service) string {
	lines := []string{"services:"}
	for _, svc := range services {
		address := svc.address.String()
		if !s.Routed {
			address += "/24"
		}
		lines = append(lines, "  "+svc.name+":", "    addresses: ["+address+"]", "    exec: "+svc.program, "    check: {interval: 1s}")
		if svc.strict {
			lines = append(lines, "    exclusion: strict")
		}
		if s.Preferred {
			lines = append(lines, "    per-node: {n1: {preference: 200}}")
		}
		if s.Hooks {
			lines = append(lines, "    hooks: [{command: ["+programs[0]+"]}]")
		}
	}
	return strings.Join(lines, "\n") + "\n"
}

// apply runs config apply on a server.
func (s *site) apply(on *member, services ...*service) (output string, code int) {
	file := filepath.Join(on.Dir, "services.yaml")
	s.write(file, s.definitions(services...))
	return on.Srrctl("config", "apply", "--yes", file)
}

// setUp starts the cluster as the manual describes, and waits until it is green.
func (s *site) setUp() {
	for _, m := range s.members() {
		s.must(m.Start())
	}
	first := s.servers[0]
	if s.Shared {
		s.repeat("cluster enable", func() (string, int) { return first.Srrctl("cluster", "enable", "--yes") })
		time.Sleep(s.Bound())
		s.repeat("config apply", func() (string, int) { return s.apply(first, s.services...) })
	}
	time.Sleep(s.Bound())
	if s.Fencing {
		s.verifyFenceDevices()
	}
	for _, m := range s.servers {
		s.repeat("status on "+m.name, m.status)
	}
}

func (m *member) status() (output string, code int) { return m.Srrctl("status", "--exit-code") }

func (s *site) verifyFenceDevices() {
	for i, target := range s.servers {
		other := s.servers[(i+1)%len(s.servers)]
		s.repeat("fence "+target.name, func() (string, int) { return other.Srrctl("fence", target.name, "--yes") })
		s.repeat("fence --on", func() (string, int) { return other.Srrctl("fence", target.name, "--on") })
		s.must(target.Start())
		time.Sleep(s.Bound())
	}
}

// repeat runs a command until it succeeds.
func (s *site) repeat(what string, command func() (output string, code int)) {
	for began := time.Now(); ; time.Sleep(2 * time.Second) {
		output, code := command()
		if code == 0 {
			return
		}
		if time.Since(began) > 2*s.Bound() {
			s.T.Fatalf("%s exits with %d, want 0:\n%s", what, code, output)
		}
	}
}
