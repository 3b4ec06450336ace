package daemontest

import (
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// procedures follow the manual. Their parts are steps themselves, and are judged as such.
var procedures = []*verb{
	{name: "patch", do: patch},
	{name: "rolling-upgrade", do: rollingUpgrade},
	{name: "restart-cluster", needsCalm: true, do: restartCluster},
	{name: "rotate-ca", applies: isShared, do: rotateCA},
	{
		name:      "renumber",
		applies:   func(f Features) bool { return f.Shared && !f.Redundant && !f.ManagementPeers },
		needsCalm: true,
		do:        renumber,
	},
	{
		name:      "lose-host",
		applies:   func(f Features) bool { return f.Shared && !f.Fencing }, // the fence devices are in the local files
		detection: hostLoss,
		onWitness: true,
		needsCalm: true,
		do:        loseHost,
		repair:    func(s *step) { s.rejoin("replace", s.node.name) },
	},
	{
		name: "remove-node",
		applies: func(f Features) bool {
			keepsQuorum := f.Voters == NoVoters || f.Voters == ThreeServers
			return f.Shared && keepsQuorum && !f.Fencing && !f.Preferred // the preference would be removed, too
		},
		do:     evacuate(removeNode),
		repair: addNodeAgain,
	},
}

// part plays a step of a procedure, and returns its repair.
func (s *step) part(words ...string) (repair func()) { return s.repairOf(s.player.inject(words)) }

func (s *step) repairOf(part *step) func() {
	return func() {
		if slices.Contains(s.player.outstanding, part) {
			s.player.repair(part)
		}
	}
}

// insist repeats a command until it succeeds, which it must if the cluster was undisturbed.
func (s *step) insist(m *member, args ...string) (succeeded bool) {
	output, code := s.site.retry(func() (string, int) { return m.Srrctl(args...) })
	if s.undisturbed && code != 0 {
		s.judge.report(WrongResponse, "", fmt.Sprintf("%s on %s exits with %d, want 0: %s", strings.Join(args, " "), m.name, code, output))
	}
	return code == 0
}

// shutDown stops srrd and then the host. The result boots it again.
func (s *step) shutDown(m *member) (boot func()) {
	wasRunning := m.Running()
	start := s.part("stop-srrd", m.name)
	if !wasRunning || m.Running() {
		return start
	}
	m.Host.PowerOff()
	return func() {
		m.Host.PowerOn()
		start()
	}
}

// patch is "Patch or reboot a node" in docs/operating.md. The host is not rebooted if the drain fails.
func patch(s *step) {
	s.undisturbed = s.undisturbed && s.site.isGreen()
	drain := s.player.inject([]string{"drain-for-reboot", s.node.name})
	defer s.repairOf(drain)()
	if drain == nil {
		return
	}
	if drain.code != 0 {
		if s.undisturbed {
			s.judge.report(WrongResponse, "", "drain --for-reboot on "+s.node.name+" fails in an undisturbed cluster, want success")
		}
		return
	}
	boot := s.shutDown(s.node)
	time.Sleep(bootTime)
	boot()
	time.Sleep(bootTime)
}

// isGreen reports whether no server has a problem, such as a failure that awaits `srrctl clear`.
func (s *site) isGreen() bool {
	return !slices.ContainsFunc(s.servers, func(m *member) bool { _, code := m.status(); return code != 0 })
}

// rollingUpgrade follows docs/upgrading.md. It ends at a server that does not become green.
func rollingUpgrade(s *step) {
	s.undisturbed = s.undisturbed && s.site.isGreen()
	for _, m := range s.site.servers {
		s.part("upgrade", m.name)
		if !s.insist(m, "status", "--exit-code") {
			return
		}
	}
	if w := s.site.witness; w != nil {
		s.part("stop-srrd", w.name)()
	}
}

// restartCluster is "Shut down and start the whole cluster" in docs/operating.md. The step's node boots first.
func restartCluster(s *step) {
	var runs, boots []func()
	for _, svc := range s.site.services {
		runs = append(runs, s.part("stop", s.node.name, svc.id))
	}
	for _, m := range s.site.members() {
		time.Sleep(bootTime)
		boots = append(boots, s.shutDown(m))
	}
	first := slices.Index(s.site.servers, s.node)
	for _, next := range slices.Concat(boots[first:], boots[:first], runs) {
		time.Sleep(bootTime)
		next()
	}
}

// rotateCA is "Certificates" in docs/operating.md#change-the-configuration.
func rotateCA(s *step) {
	s.srrctl("ca", "rotate", "--yes")
	if !s.isRefused() {
		s.insist(s.node, "ca", "rotate", "--finish", "--yes")
	}
}

// renumber is "Rename a node or change its address" in docs/nodes.md.
func renumber(s *step) {
	const toggledBit = 32 // gives a host number that nothing else has
	former := s.node.addresses[0]
	octets := former.As4()
	octets[3] ^= toggledBit
	next := netip.AddrFrom4(octets)
	s.node.Uplink.AddAddress(netip.PrefixFrom(next, 24))
	s.insist(s.node, "node", "address", s.node.name+"="+next.String(), "--yes")
	defer s.judge.lock()()
	s.node.addresses[0] = next
	s.node.Uplink.RemoveAddress(former)
}

// loseHost destroys a host with its disks.
func loseHost(s *step) {
	m := s.node
	m.Host.PowerOff()
	m.awaitExit()
	s.setErased(true)
	for _, path := range []string{m.pki, m.ConfigPath(), filepath.Join(m.Dir, "state")} {
		s.site.must(os.RemoveAll(path))
	}
}

func (s *step) setErased(erased bool) {
	defer s.judge.lock()()
	s.node.erased = erased
}

// removeNode is "Remove a server" in docs/nodes.md.
func removeNode(s *step) {
	desk := s.site.otherServer(s.node)
	s.noteResult(desk.Srrctl("node", "remove", s.node.name, "--yes"))
	if s.code == 0 {
		loseHost(s)
	}
}

// addNodeAgain first completes a removal that the operator has interrupted.
func addNodeAgain(s *step) {
	if !s.node.erased {
		for _, svc := range s.site.services {
			s.node.Srrctl("clear", svc.name)
		}
		removeNode(s)
	}
	if !s.node.erased && !s.isRefused() {
		s.unrepaired = true
		return
	}
	loseHost(s)
	s.rejoin("add", s.node.name+"="+joinAddresses(s.node.addresses))
}

func joinAddresses(all []netip.Addr) string {
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(all), "[]"), " ", "+")
}

var tokenPattern = regexp.MustCompile(`srr-join-\S+`)

// rejoin installs an erased host again, after "node add" or "node replace"; see docs/nodes.md.
func (s *step) rejoin(command, argument string) {
	m := s.node
	s.unrepaired = true
	output, code := s.site.otherServer(m).Srrctl("node", command, argument, "--yes")
	s.noteResult(output, code)
	token := tokenPattern.FindString(output)
	if token == "" {
		return
	}
	m.Host.PowerOn()
	output, code = m.Srrctl("join", token, "--no-start", "--dir", m.pki, "--config", m.ConfigPath())
	s.noteResult(output, code)
	if code != 0 {
		m.Host.PowerOff()
		return
	}
	written, err := os.ReadFile(m.ConfigPath()) // It ends with the section paths.
	s.site.must(err)
	s.site.write(m.ConfigPath(), fmt.Sprintf("%s  run: %s/run\n  state: %[2]s/state\n", written, m.Dir))
	s.setErased(false)
	s.unrepaired = false
	s.judge.beginRepair()
	startDaemon(s)
}
