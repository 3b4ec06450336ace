package daemontest

import "slices"

// commands are those of routine administration.
var commands = []*verb{
	{name: "drain", lacks: lacksDrain, do: evacuate(command("drain")), repair: command("undrain")},
	{name: "drain-for-reboot", lacks: lacksDrain, do: evacuate(drainForReboot), repair: command("undrain")},
	{name: "maintenance", do: command("maintenance", "on"), repair: command("maintenance", "off")},
	{name: "reload", do: command("reload-config")},
	{name: "restart", lacks: lacksRestart, ofService: true, do: serviceCommand("restart")},
	{name: "stop", lacks: lacksStop, ofService: true, ofProxy: true, do: stop, repair: runEverywhere},
	{name: "move", lacks: lacksMove, ofService: true, ofProxy: true, do: move, repair: serviceCommand("unmove")},
	{name: "shutdown", do: evacuate(shutDownDaemon), repair: startDaemon},
}

var (
	// departures are the verbs that prepare for the absence of a server, so that its services could not return.
	departures = []string{"drain-for-reboot", "shutdown", "remove-node"}
	// evacuations are all verbs that move the services off a server.
	evacuations = slices.Concat([]string{"drain"}, departures)
)

func command(args ...string) func(*step) { return func(s *step) { s.srrctl(args...) } }

func serviceCommand(name string) func(*step) {
	return func(s *step) { s.srrctl(name, s.service.name) }
}

// evacuate runs a command whose success means that the services of its node are served elsewhere.
func evacuate(do func(*step)) func(*step) {
	return func(s *step) {
		served := s.judge.servedOn(s.node)
		do(s)
		if s.code == 0 {
			s.judge.checkEvacuation(s, served)
		}
	}
}

func drainForReboot(s *step) {
	s.srrctl("drain", "--for-reboot", "--timeout", s.site.SettleTime().String())
	if s.code == 0 {
		s.judge.checkSpareVote(s)
	}
}

func shutDownDaemon(s *step) {
	srrd := s.node.latest()
	s.srrctl("shutdown")
	if s.code != 0 {
		return
	}
	if !srrd.exitsInTime() {
		s.judge.report(NoEffect, "", "shutdown on "+s.node.name+" has succeeded, want srrd to exit")
	}
	s.node.cleanUp()
}

func stop(s *step) {
	s.judge.setStopped(s.service, true, s.site.servers...)
	s.srrctl("stop", s.service.name)
	if s.isRefused() {
		s.judge.setStopped(s.service, false, s.site.servers...)
	}
}

// move also ends a stop.
func move(s *step) {
	s.srrctl("move", s.service.name, s.node.name)
	if s.code == 0 {
		s.judge.setStopped(s.service, false, s.node)
	}
}

// runEverywhere ends a stop on all servers, since they may be partitioned.
func runEverywhere(s *step) {
	for _, m := range s.site.servers {
		_, code := m.Srrctl("run", s.service.name)
		if code == 0 {
			s.judge.setStopped(s.service, false, m)
		}
		s.unrepaired = s.unrepaired || code != 0
	}
}
