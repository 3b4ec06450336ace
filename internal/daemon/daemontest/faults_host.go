package daemontest

import (
	"sync"
	"time"
)

// supervisorDelay is how long systemd takes to start the next srrd.
const supervisorDelay = 200 * time.Millisecond

// bootTime is that of a virtual machine, which can be shorter than the tolerance.
const bootTime = 2 * time.Second

// slowProbe, plus the tolerance, is just within the longest time for which a new srrd waits for its probes.
const slowProbe = 2800 * time.Millisecond

// slowFencing is how long the agent of a hypervisor may take to confirm "off".
const slowFencing = 9 * time.Second

var (
	// tolerated is the length of a fault that must have no consequence.
	tolerated     = plusTolerance(-500 * time.Millisecond)
	daemonRestart = fixed(supervisorDelay + joinTime)
)

var hostFaults = []*verb{
	{name: "power-off", detection: hostLoss, onWitness: true, do: powerOff, repair: powerOn},
	{name: "reboot", detection: hostLoss, onWitness: true, do: reboot},
	{name: "power-failure", detection: hostLoss, onAllServers: true, do: onEachMember(reboot)},
	{name: "kill", detection: daemonRestart, restartsDaemon: true, onWitness: true, do: kill},
	{name: "kill-all", detection: daemonRestart, restartsDaemon: true, onAllServers: true, do: onEachMember(kill)},
	{name: "kill-under-load", detection: plusTolerance(slowProbe + joinTime), restartsDaemon: true, do: func(s *step) {
		s.node.Host.SetProbeTime(slowProbe + s.site.Tolerance)
		kill(s)
		s.node.Host.SetProbeTime(0)
	}},
	{name: "upgrade", detection: daemonRestart, restartsDaemon: true, do: upgrade},
	{name: "stop-srrd", detection: fixed(handOverTime), onWitness: true, do: stopDaemon, repair: startDaemon},
	{name: "srrd-dead", detection: deadAfter, onWitness: true, do: func(s *step) { s.node.Kill() }, repair: startDaemon},
	{name: "stall", applies: hasTolerance, detection: tolerated, do: stall(tolerated)},
	{name: "stall-all", detection: deadAfter, onAllServers: true, do: onEachMember(stall(deadAfter))},
	{name: "short-pause", applies: hasTolerance, detection: tolerated, do: pause(tolerated)},
	{name: "pause", detection: hostLoss, do: pause(Features.SettleTime)},
	{
		name:    "fence-down",
		applies: hasFencing,
		do:      func(s *step) { s.node.Host.SetFenceFault(true) },
		repair:  func(s *step) { s.node.Host.SetFenceFault(false) },
	},
	{
		name:    "fence-slow",
		applies: hasFencing,
		do:      func(s *step) { s.node.Host.SetFenceDelay(slowFencing) },
		repair:  func(s *step) { s.node.Host.SetFenceDelay(0) },
	},
}

// onEachMember does the same to all running members at once. One with a hung disk is spared, since srrd could not start.
func onEachMember(do func(*step)) func(*step) {
	return func(s *step) {
		var running sync.WaitGroup
		for _, m := range s.site.members() {
			if m.Running() && !s.judge.has(m, "disk-hang") {
				running.Go(func() { do(&step{site: s.site, judge: s.judge, node: m}) })
			}
		}
		running.Wait()
	}
}

func powerOff(s *step) { s.node.Host.PowerOff() }

func powerOn(s *step) {
	s.node.Host.PowerOn()
	startDaemon(s)
}

func reboot(s *step) {
	powerOff(s)
	time.Sleep(bootTime)
	s.judge.beginRepair()
	powerOn(s)
}

func kill(s *step) {
	s.node.Kill()
	time.Sleep(supervisorDelay)
	startDaemon(s)
}

func upgrade(s *step) {
	s.site.must(s.node.Daemon().Detach(s.site.T.Context()))
	s.site.must(s.node.Wait())
	time.Sleep(supervisorDelay)
	startDaemon(s)
}

func stopDaemon(s *step) {
	s.node.Signal()
	s.site.must(s.node.Wait())
	s.node.cleanUp()
}

// cleanUp is what systemd does after srrd has exited for good.
func (m *member) cleanUp() {
	if !m.Running() {
		m.Host.CleanUp()
	}
}

// startDaemon does nothing on a host that has been fenced or lost meanwhile.
func startDaemon(s *step) {
	if s.node.Host.On() && !s.node.Running() && !s.node.erased {
		s.site.must(s.node.Start())
	}
}

// stall blocks the loop of a server.
func stall(length timer) func(*step) {
	return func(s *step) {
		if s.node != s.site.witness {
			s.node.Stall(length(s.site.Features))
		}
	}
}

// pause freezes the whole host, as a hypervisor does.
func pause(length timer) func(*step) {
	return func(s *step) {
		s.node.Host.Pause(length(s.site.Features))
		s.node.Stall(length(s.site.Features))
	}
}
