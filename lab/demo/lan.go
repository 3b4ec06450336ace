package demo

import (
	"context"
	"slices"
	"time"

	"srr/lab"
)

// LAN is the demonstration on one switch, without any routing daemon.
var LAN = func() *Plan {
	web, _ := lab.OnPlain(80)
	stats, _ := lab.OnPlain(81)
	return &Plan{
		topology: "lan", web: web.String(), stats: stats.String(),
		picture: `
   client --- switch --- n1, n2, n3
                 \----- gateway

Each box is a network namespace, and none has a routing daemon. srrd runs on n1,
n2 and n3, with a group of a resource (disk), nginx (web, 10.71.1.80) and
statistics (stats, not critical). The client sends an ICMP probe to web's address
every 2 ms and asks nginx every 20 ms.

`,
		steps: slices.Concat([]step{plannedMove, killServer, killDaemon}, lanSteps, []step{powerOff, powerOn}),
	}
}()

var lanSteps = []step{
	{
		title: "the cable of %s is pulled", at: "n1",
		fault: func(s *show, holder string) error { return s.lab.SetLink(holder, "eth0", false) },
		done:  elsewhere,
		mend:  func(s *show, holder string) error { return s.lab.SetLink(holder, "eth0", true) },
		limit: detection,
	},
	{
		title:  "the gateway off",
		fault:  func(s *show, _ string) error { return s.lab.PowerOff("r1") },
		done:   func(ctx context.Context, s *show, _ string) error { return s.cluster.SettledWithFault(ctx) },
		window: 5 * time.Second,
		mend:   func(s *show, _ string) error { return s.lab.PowerOn("r1") },
		limit:  seconds(0.5),
	},
}
