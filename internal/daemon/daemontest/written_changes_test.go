package daemontest

import (
	"strings"
	"testing"
	"time"
)

// changeSchedules change a definition or a member, often while something else happens.
var changeSchedules = map[string]Schedule{
	"a change takes effect although its server has exited before the response": written(
		Features{Preferred: true, Shared: true, Tolerance: 3 * time.Second},
		"after 1s stop-srrd n1; edit n1 web; wait 500ms; repair stop-srrd; wait 35s; rename n1 web; wait 35s"),
	"a command knows a service directly after the reload that adds it": written(
		Features{},
		"add-service n1"),
	"config apply reports a service that its nodes retry in turn": written(
		Features{Voters: ThreeServers, Shared: true},
		"bad-edit n1 web"),
	"no standby starts the former definition after two changes in quick succession": written(
		Features{Voters: WitnessHost, Routed: true, Shared: true},
		strings.Repeat("edit !web web; wait 1.7s; edit !web web; wait 26s; ", 6)+"wait 1s"), // the servers race
	"a service that is renamed and made strict waits for its former name to stop": written(
		Features{Voters: WitnessHost, Shared: true},
		"maintenance @web; rename !web web; edit-exclusion !web web; wait 10s"),
	"a standby in maintenance mode takes a change of exclusion": written(
		Features{Voters: ThreeServers, Shared: true},
		"maintenance !web; wait 5s; edit-exclusion @web web; wait 70s"),
	"a change leaves a service on the preferred server": written(
		Features{Shared: true, Preferred: true},
		"edit @web web; wait 26s; rename !web web; wait 26s"),
	"a rename in the middle of a move does not delay it": written(
		Features{Preferred: true, Groups: true, Shared: true},
		"drain n1; wait 26s; repair drain; wait 100ms; rename n1 web; wait 10s"),
	"a rename in the middle of a strict service's move does not delay it": written(
		Features{Voters: ThreeServers, Routed: true, Shared: true},
		"after 100ms rename n1 db; move !db db; wait 20s"),
	"a rename keeps a move in force": written(
		Features{Shared: true, Preferred: true},
		"move n2 web; wait 26s; rename n1 web; wait 26s"),
	"renumbering a server keeps a short lease": written(
		Features{Voters: ThreeServers, Shared: true, ShortLease: true},
		"renumber @db; wait 10s"),
	"a server that exits right after a rename holds nothing under the former name": written(
		Features{Voters: ThreeServers, Groups: true, Shared: true},
		"move n2 db; wait 26s; repair move; after 2.5s stop-srrd n2; rename n1 db; wait 40s"),
	"a new srrd joins before it restarts a service for a change": written(
		Features{Routed: true, RoutingCheck: true, Preferred: true, Shared: true},
		"after 1.5s kill-under-load @web; edit !web web; wait 26s"),
	"a standby hurries its change while the holder has no default route": written(
		Features{Voters: NoVoters, Shared: true},
		"no-default-route @web; wait 3.5s; edit @web web; wait 26s"),
	"a standby hurries its change while the holder's gateway is silent": written(
		Features{Voters: NoVoters, Redundant: true, Shared: true},
		"rack-uplink-down @web; wait 1s; edit @web web; wait 26s"),
	"a standby hurries its change while the holder has no carrier": written(
		Features{Redundant: true, Preferred: true, Groups: true, Shared: true},
		"link-down @web; wait 500ms; edit @web web; wait 26s"),
	"a restart in the course of a change does not replace the restart for that change": written(
		Features{Voters: ThreeServers, Shared: true, Tolerance: 5 * time.Second},
		"after 2.35s restart @web web; edit !web web; wait 20s"),
	"a service that is no longer strict starts at once in a partition": written(
		Features{Voters: WitnessHost, Preferred: true, StopTime: true, Groups: true, Shared: true},
		"after 350ms dead-port @db; edit-exclusion !db db; wait 26s"),
	"a standby without a lease waits for a silent server on which the service is still strict": written(
		Features{Voters: WitnessHost, Preferred: true, ShortLease: true, Shared: true},
		"after 100ms srrd-dead @db; edit-exclusion !db db; wait 26s"),
	"a standby takes over during a rename if the holder's srrd stops": written(
		Features{Routed: true, Shared: true},
		"after 100ms stop-srrd @web; rename !web web; wait 20s"),
	"a standby takes over during a rename if the holder has lost its route": written(
		Features{Routed: true, RoutingCheck: true, Redundant: true, Preferred: true, Shared: true},
		"no-default-route @web; wait 200ms; rename @web web; wait 20s"),
	"a service leaves a server that has lost its route during a rename": written(
		Features{Voters: ThreeServers, Preferred: true, Shared: true},
		"after 500ms no-default-route @web; rename !web web; wait 26s"),
}

func TestWrittenChanges(t *testing.T) { playWritten(t, changeSchedules) }
