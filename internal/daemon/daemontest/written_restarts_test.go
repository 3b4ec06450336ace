package daemontest

import (
	"testing"
	"time"
)

// restartSchedules restart srrd, or reboot or pause its host.
var restartSchedules = map[string]Schedule{
	"a new srrd continues the detection of a hung program": written(
		Features{Tolerance: 3 * time.Second},
		"hang @web web; wait 7.2s; kill-all @web; wait 35s"),
	"a new srrd fences a silent holder before its probes have failed": written(
		Features{Voters: StorageWitness, RequiresFencing: true, Fencing: true, Tolerance: 5 * time.Second},
		"srrd-dead @db; wait 900ms; kill-all !db; wait 40s"),
	"the restart of a program that cannot start any more fails over": written(
		Features{},
		"preflight-fails @web web; wait 26s; restart @web web; wait 26s"),
	"a shared service whose address has expired starts again without the grace for leaving": written(
		Features{Shared: true, Groups: true},
		"remove-node !web; wait 26s; srrd-dead @web; wait 26s"),
	"a survivor starts from its last revision": written(
		Features{Shared: true},
		"power-off n2; wait 5s; reboot n1; wait 40s"),
	"a group returns after its server has rebooted within the tolerance": written(
		Features{Groups: true, Tolerance: 5 * time.Second},
		"reboot @web; wait 60s"),
	"a node that has seen srrd exit ignores the doubt of one that has rebooted": written(
		Features{Voters: ThreeServers, Groups: true, Tolerance: 5 * time.Second},
		"move n2 web; wait 26s; repair move; stop-srrd n2; wait 46s; drain n1; wait 10s; repair drain; reboot n3; "+
			"wait 70s"),
	"a reboot within the tolerance leaves nothing unknown": written(
		Features{Voters: ThreeServers, Preferred: true, Tolerance: 5 * time.Second},
		"reboot @db; wait 60s"),
	"a host that reboots while a member is unreachable probes its services late": written(
		Features{Voters: ThreeServers, Routed: true, Preferred: true, Shared: true, Tolerance: 5 * time.Second},
		"dead-port !db; wait 41s; reboot @db; wait 40s"),
	"a reboot is noticed although the stream from that host is new": written(
		Features{Voters: StorageWitness, Groups: true},
		"kill @web; wait 500ms; power-off @web; wait 100ms; repair power-off; wait 26s"),
	"a pause of the only server fails no check": written(
		Features{},
		"power-off !web; wait 26s; pause @web; wait 26s"),
	"a new srrd does not adopt a service whose address has long been withdrawn": written(
		Features{Voters: ThreeServers, NoGateway: true, Tolerance: 3 * time.Second},
		"block-peers @web; wait 300ms; switch-reboot !web; wait 4.9s; repair block-peers; wait 700ms; kill @web; "+
			"wait 35s"),
	"a standby that has just restarted takes over from a dead srrd after dead-after": written(
		Features{Preferred: true},
		"upgrade n2; wait 3s; srrd-dead n1; wait 26s"),
	"a standby that has waited for a third server takes over after dead-after": written(
		Features{Voters: ThreeServers, Preferred: true},
		"power-off n3; wait 30s; upgrade n2; wait 3s; srrd-dead n1; wait 26s"),
	"a full state disk does not delay the takeover after a quick reboot": written(
		Features{Tolerance: 3 * time.Second},
		"disk-full @web; wait 10s; power-off @web; wait 200ms; repair power-off; wait 20s"),
	"a drain just after a quick reboot does not wait for the earlier boot": written(
		Features{Preferred: true, Tolerance: 5 * time.Second},
		"reboot n1; wait 4s; drain n1; wait 20s"),
	"a new srrd adopts a service that was started while the state disk was full": written(
		Features{Preferred: true},
		"disk-full n2; power-off n1; wait 26s; kill n2; wait 26s; upgrade n2; wait 26s"),
	"the retry of a service that has failed everywhere counts from its last failure": written(
		Features{Routed: true, Preferred: true},
		"stop-fails @web web; pause @web; wait 10s; repair stop-fails; wait 10s; break @web web; wait 26s"),
	"a preferred server that has rebooted within the tolerance does not wait for a stopped srrd": written(
		Features{Voters: ThreeServers, Preferred: true, Groups: true, Tolerance: 5 * time.Second},
		"stop-srrd n2; wait 20s; reboot n1; wait 80s"),
	"a server on which the service has failed is not retried while the other one keeps it": written(
		Features{Preferred: true},
		"wrong n1 web; wait 30s; repair wrong; wait 10s; wrong n2 web; wait 120s"),
	"an earlier upgrade of a silent server does not prolong the join after a stall": written(
		Features{Voters: ThreeServers},
		"upgrade n3; wait 26s; srrd-dead n3; wait 26s; stall-all n1; wait 26s"),
	"a restart that cannot stop the program is repeated": written(
		Features{Voters: ThreeServers},
		"stop-fails @web web; wait 26s; restart @web web; wait 26s"),
	"a server on which the stop of a hung program took too long waits for its retry": written(
		Features{Tolerance: 3 * time.Second},
		"slow-stop @web web; wait 6s; hang @web web; wait 45s; repair slow-stop; wait 35s; power-off @web; wait 30s"),
	"a new srrd stalls before it has reached a peer": written(
		Features{Voters: StorageWitness, Shared: true, Tolerance: 3 * time.Second},
		"power-off n1; wait 60s; kill-all n2; wait 200ms; short-pause n2; wait 20s"),
	"a server stalls during the start of a strict service": written(
		Features{Voters: ThreeServers, Preferred: true, StopTime: true, Shared: true, Tolerance: 3 * time.Second},
		"srrd-dead !web; wait 300ms; kill-all @web; wait 13.8s; repair srrd-dead; wait 800ms; reboot @web; wait 10.1s; "+
			"short-pause @web; wait 10s"),
}

func TestWrittenRestarts(t *testing.T) { playWritten(t, restartSchedules) }
