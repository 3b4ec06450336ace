package daemontest

import (
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"srr/internal/base/tolerance"
	"srr/internal/config"
	"srr/internal/identity"
	"srr/internal/platform/platformtest"
)

// supervisorDelay is how long systemd takes to start the next srrd.
const supervisorDelay = 200 * time.Millisecond

// bootTime is that of a virtual machine, which can be shorter than the tolerance.
const bootTime = 2 * time.Second

// slowProbe, plus the tolerance, is just within the time that a new srrd gives the probe of a service.
const slowProbe = 2800 * time.Millisecond

var hostFaults = []*verb{
	{name: "power-off", harms: always, onWitness: true, do: powerOff, repair: powerOn},
	{name: "reboot", harms: always, onWitness: true, do: func(s *step) {
		powerOff(s)
		time.Sleep(bootTime)
		s.judge.allowMoves()
		powerOn(s)
	}},
	{name: "kill", restartsDaemon: true, onWitness: true, do: kill},
	{name: "kill-under-load", restartsDaemon: true, do: func(s *step) {
		s.node.Host.SetProbeTime(slowProbe + s.site.Tolerance)
		kill(s)
		s.node.Host.SetProbeTime(0)
	}},
	{name: "upgrade", restartsDaemon: true, do: func(s *step) {
		s.site.must(s.node.Daemon().Detach(s.site.T.Context()))
		s.site.must(s.node.Wait())
		time.Sleep(supervisorDelay)
		startDaemon(s)
	}},
	{name: "stop-srrd", harms: always, onWitness: true, repair: startDaemon, do: func(s *step) {
		s.node.Signal()
		s.site.must(s.node.Wait())
		s.node.Host.CleanUp()
	}},
	{
		name:    "stall",
		applies: func(f Features) bool { return f.Tolerance > 0 },
		do:      func(s *step) { s.node.Stall(s.site.Tolerance - 500*time.Millisecond) },
	},
	{name: "stall-all", harms: always, onAllServers: true, do: stallAll},
}

var networkFaults = []*verb{
	{name: "link-down", harms: always, onWitness: true, do: setUplink(platformtest.Unplugged), repair: setUplink(platformtest.LinkUp)},
	{name: "dead-port", harms: always, onWitness: true, do: setUplink(platformtest.DeadPort), repair: setUplink(platformtest.LinkUp)},
	{
		name:    "management-down",
		applies: Features.hasManagement,
		do:      func(s *step) { s.node.management.SetState(platformtest.Unplugged) },
		repair:  func(s *step) { s.node.management.SetState(platformtest.LinkUp) },
	},
	{
		name:    "session-down",
		applies: func(f Features) bool { return f.Routed },
		harms:   always,
		do:      func(s *step) { s.node.Host.SetSession(nil) },
		repair:  func(s *step) { s.node.Host.SetSession(s.node.Uplink) },
	},
	{
		name:   "no-default-route",
		harms:  always,
		do:     func(s *step) { s.node.Host.SetGateway(netip.Addr{}) },
		repair: func(s *step) { s.node.Host.SetGateway(s.node.gateway) },
	},
	{
		name:         "gateway-down",
		applies:      func(f Features) bool { return !f.ManagementGateway }, // no node would know of that router
		harms:        always,
		onAllServers: true, // on a LAN, they have the same one
		do:           func(s *step) { s.node.network.Gateway.SetState(platformtest.DeadPort) },
		repair:       func(s *step) { s.node.network.Gateway.SetState(platformtest.LinkUp) },
	},
	{
		name:         "rack-uplink-down",
		applies:      func(f Features) bool { return !f.Routed && !f.ManagementGateway },
		harms:        always,
		onAllServers: true, // the last member is in the rack, too
		do:           func(s *step) { setRackUplink(s, false) },
		repair:       func(s *step) { setRackUplink(s, true) },
	},
	{name: "block-peers", do: blockPeers(true), repair: blockPeers(false)},
	{
		name:      "partial-partition",
		onWitness: true,
		do:        func(s *step) { s.node.Host.SetIgnored(s.site.otherServer(s.node).Host) },
		repair:    func(s *step) { s.node.Host.SetIgnored(nil) },
	},
}

var storageFaults = []*verb{
	{
		name:      "damaged-certificate",
		onWitness: true,
		needsCalm: true,
		do:        damageCertificate,
	},
	{name: "disk-slow", onWitness: true, do: updateDisk, repair: repairDisk},
	{name: "disk-hang", harms: always, onWitness: true, do: updateDisk, repair: repairDisk},
	{name: "disk-full", harms: always, onWitness: true, do: updateDisk, repair: repairDisk},
	{
		name:    "storage-hang",
		applies: func(f Features) bool { return f.Voters == StorageWitness },
		do:      func(s *step) { s.node.Host.SetStorage(platformtest.Storage{Fault: platformtest.Fault{Hung: true}}) },
		repair:  func(s *step) { s.node.Host.SetStorage(platformtest.Storage{}) },
	},
	{
		name:    "fence-down",
		applies: func(f Features) bool { return f.Fencing },
		do:      func(s *step) { s.node.Host.SetFenceFault(true) },
		repair:  func(s *step) { s.node.Host.SetFenceFault(false) },
	},
}

var programFaults = []*verb{
	{name: "die", harms: always, ofService: true, do: crash},
	{
		name:      "dependency-dies",
		harms:     always,
		applies:   func(f Features) bool { return f.Groups },
		ofService: true,
		do:        func(s *step) { s.node.Host.Crash(s.service.dependency()) },
	},
	{name: "hang", harms: always, ofService: true, do: func(s *step) { s.node.Host.Hang(s.service.nameOn(s.node.Host)) }},
	{name: "slow", harms: never, ofService: true, do: setBehavior(slowBehavior), repair: setBehavior(usualBehavior)},
	{name: "break", harms: always, ofService: true, repair: setBehavior(usualBehavior), do: func(s *step) {
		s.service.setBehavior(s.node.Host, brokenBehavior)
		crash(s)
	}},
}

func kill(s *step) {
	s.node.Kill()
	time.Sleep(supervisorDelay)
	startDaemon(s)
}

// stallAll blocks all servers at once, for longer than an address lives.
func stallAll(s *step) {
	var stalls sync.WaitGroup
	for _, m := range s.site.servers {
		if m.Running() {
			stalls.Go(func() { m.Stall(s.site.Tolerance + tolerance.DefaultDeadAfter) })
		}
	}
	stalls.Wait()
}

// damageCertificate empties the file for a while. Only that member can notice it, and every server must report it.
func damageCertificate(s *step) {
	path := filepath.Join(s.node.pki, identity.FileNode)
	intact, err := os.ReadFile(path)
	s.site.must(err)
	s.site.must(os.WriteFile(path, nil, 0o644))
	time.Sleep(agreeWithin)
	for _, m := range s.site.servers {
		if output, code := m.status(); code == 0 || !strings.Contains(output, "[certificate]") {
			s.judge.report(Disagree, "", fmt.Sprintf("status on %s, want the certificate alarm of %s:\n%s", m.name, s.node.name, output))
		}
	}
	s.site.must(os.WriteFile(path, intact, 0o644))
}

func powerOff(s *step) { s.node.Host.PowerOff() }

func powerOn(s *step) {
	s.node.Host.PowerOn()
	startDaemon(s)
}

// startDaemon does nothing on a host that has been fenced or lost meanwhile.
func startDaemon(s *step) {
	if s.node.Host.On() && !s.node.Running() && !s.node.erased {
		s.site.must(s.node.Start())
	}
}

func setUplink(state platformtest.LinkState) func(*step) {
	return func(s *step) { s.node.Uplink.SetState(state) }
}

// setRackUplink puts the node and the last member behind one uplink.
func setRackUplink(s *step, works bool) {
	members := s.site.members()
	s.site.World.AddRack(s.node.Uplink, members[len(members)-1].Uplink).SetUplink(works)
}

// slowAccess is the latency of an overloaded disk.
const slowAccess = 200 * time.Millisecond

// updateDisk gives the disk of a node all its outstanding faults.
func updateDisk(s *step) {
	f := platformtest.Fault{Hung: s.judge.has(s.node, "disk-hang"), Full: s.judge.has(s.node, "disk-full")}
	if s.judge.has(s.node, "disk-slow") {
		f.Delay = slowAccess
	}
	s.node.Host.SetDisk(f)
}

func repairDisk(s *step) {
	s.judge.endStep(s)
	updateDisk(s)
}

func crash(s *step) { s.node.Host.Crash(s.service.nameOn(s.node.Host)) }

func setBehavior(b platformtest.Behavior) func(*step) {
	return func(s *step) { s.service.setBehavior(s.node.Host, b) }
}

// blockPeers is a wrong firewall rule on all servers.
func blockPeers(blocked bool) func(*step) {
	return func(s *step) {
		for _, m := range s.site.servers {
			m.Host.SetBlocked(config.PeersPort, blocked)
		}
	}
}
