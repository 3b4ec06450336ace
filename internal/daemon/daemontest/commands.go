package daemontest

// commands are those of routine administration.
var commands = []*verb{
	{name: "drain", harms: always, do: command("drain"), repair: command("undrain")},
	{name: "maintenance", do: command("maintenance", "on"), repair: command("maintenance", "off")},
	{name: "reload", do: command("reload-config")},
	{name: "restart", harms: always, followsService: true, ofService: true, do: serviceCommand("restart")},
	{name: "stop", ofService: true, do: serviceCommand("stop"), repair: runEverywhere},
	{
		name:      "move",
		ofService: true,
		do:        func(s *step) { s.srrctl("move", s.service.name, s.node.name) },
		repair:    serviceCommand("unmove"),
	},
}

func command(args ...string) func(*step) { return func(s *step) { s.srrctl(args...) } }

func serviceCommand(name string) func(*step) {
	return func(s *step) { s.srrctl(name, s.service.name) }
}

// runEverywhere ends a stop on all servers, since they may be partitioned.
func runEverywhere(s *step) {
	for _, m := range s.site.servers {
		_, code := m.Srrctl("run", s.service.name)
		s.unrepaired = s.unrepaired || code != 0
	}
}
