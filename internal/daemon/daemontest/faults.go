package daemontest

import (
	"net/netip"
	"sync"
	"time"

	"srr/internal/base/tolerance"
	"srr/internal/config"
	"srr/internal/platform/platformtest"
)

// verb is a fault or a command of a Schedule. Its step is "VERB NODE", or "VERB NODE SERVICE".
type verb struct {
	name string
	// applies reports whether a cluster has what the verb needs; nil: any has.
	applies func(Features) bool
	// harms reports whether the verb may interrupt the services that its node runs; nil: it must interrupt nothing.
	harms func(Features) bool
	// ofService means that it concerns one service, wherever that runs.
	ofService bool
	// onWitness means that it can also be done to a witness host.
	onWitness bool
	// onAllServers means that it hits every server, whichever node the step names.
	onAllServers bool
	do           func(*step)
	// repair undoes it, in the step "repair VERB"; nil: it leaves nothing behind.
	repair func(*step)
}

func always(Features) bool { return true }

func isShared(f Features) bool { return f.Shared }

// supervisorDelay is how long systemd takes to start the next srrd.
const supervisorDelay = 200 * time.Millisecond

// bootTime is that of a virtual machine, which can be shorter than the tolerance.
const bootTime = 2 * time.Second

// slowProbe, plus the tolerance, is just within the time that a new srrd gives the probe of a service.
const slowProbe = 2800 * time.Millisecond

var verbs = []*verb{
	{name: "power-off", harms: always, onWitness: true, do: powerOff, repair: powerOn},
	{name: "reboot", harms: always, onWitness: true, do: func(s *step) {
		powerOff(s)
		time.Sleep(bootTime)
		powerOn(s)
	}},
	{name: "kill", onWitness: true, do: kill},
	{name: "kill-under-load", do: func(s *step) {
		s.node.Host.SetProbeTime(slowProbe + s.site.Tolerance)
		kill(s)
		s.node.Host.SetProbeTime(0)
	}},
	{name: "upgrade", do: func(s *step) {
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

	{name: "link-down", harms: always, onWitness: true, do: setUplink(platformtest.Unplugged), repair: setUplink(platformtest.LinkUp)},
	{name: "dead-port", harms: always, onWitness: true, do: setUplink(platformtest.DeadPort), repair: setUplink(platformtest.LinkUp)},
	{
		name:    "management-down",
		applies: Features.hasManagement,
		harms:   func(f Features) bool { return f.ManagementGateway },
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
	{name: "block-peers", do: blockPeers(true), repair: blockPeers(false)},

	{name: "disk-hang", harms: always, onWitness: true, do: setDisk(platformtest.Fault{Hung: true}), repair: setDisk(platformtest.Fault{})},
	{name: "disk-full", harms: always, onWitness: true, do: setDisk(platformtest.Fault{Full: true}), repair: setDisk(platformtest.Fault{})},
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

	{name: "die", ofService: true, do: func(s *step) { s.node.Host.Crash(s.service.name) }},
	{name: "hang", ofService: true, do: func(s *step) { s.node.Host.Hang(s.service.name) }},
	{
		name:      "break",
		ofService: true,
		do: func(s *step) {
			s.node.Host.SetBehavior(s.service.name, platformtest.Behavior{Broken: true})
			s.node.Host.Crash(s.service.name)
		},
		repair: func(s *step) { s.node.Host.SetBehavior(s.service.name, usualBehavior) },
	},

	{name: "drain", harms: always, do: command("drain"), repair: command("undrain")},
	{name: "maintenance", do: command("maintenance", "on"), repair: command("maintenance", "off")},
	{name: "reload", do: command("reload-config")},
	{
		name:      "move",
		ofService: true,
		do:        func(s *step) { s.srrctl("move", s.service.name, s.node.name) },
		repair:    func(s *step) { s.srrctl("unmove", s.service.name) },
	},
	{name: "edit", applies: isShared, ofService: true, do: edit(switchProgram)},
	{name: "bad-edit", applies: isShared, ofService: true, do: applyFailingProgram, repair: edit(switchProgram)},
	{name: "add-service", applies: func(f Features) bool { return !f.Shared }, do: addService, repair: removeAddedService},
	{
		name:      "make-strict",
		applies:   func(f Features) bool { return f.Shared && f.Voters != NoVoters },
		ofService: true,
		do:        edit(func(svc *service) { svc.strict = true }),
	},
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

func powerOff(s *step) { s.node.Host.PowerOff() }

func powerOn(s *step) {
	s.node.Host.PowerOn()
	startDaemon(s)
}

// startDaemon does nothing on a host that has been fenced meanwhile.
func startDaemon(s *step) {
	if s.node.Host.On() && !s.node.Running() {
		s.site.must(s.node.Start())
	}
}

func setUplink(state platformtest.LinkState) func(*step) {
	return func(s *step) { s.node.Uplink.SetState(state) }
}

func setDisk(f platformtest.Fault) func(*step) { return func(s *step) { s.node.Host.SetDisk(f) } }

// blockPeers is a wrong firewall rule on all servers.
func blockPeers(blocked bool) func(*step) {
	return func(s *step) {
		for _, m := range s.site.servers {
			m.Host.SetBlocked(config.PeersPort, blocked)
		}
	}
}

func command(args ...string) func(*step) { return func(s *step) { s.srrctl(args...) } }
