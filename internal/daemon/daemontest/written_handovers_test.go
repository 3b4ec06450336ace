package daemontest

import (
	"strings"
	"testing"
	"time"
)

// handovers are schedules about who may take a service, and when.
var handovers = map[string]Schedule{
	"a drain waits until the voters grant a lease": written(
		Features{Voters: WitnessHost, Shared: true, Tolerance: 3 * time.Second},
		"rolling-upgrade @db; wait 4.7s; drain @db; wait 34s"),
	"a drain waits for a voter that has restarted since the last heartbeat": written(
		Features{Voters: WitnessHost, Tolerance: 10 * time.Second},
		"upgrade !db; wait 5s; stop-srrd w; repair stop-srrd; wait 0.6s; drain @db; wait 5s"),
	"the undrain after a reboot also ends an earlier drain": written(
		Features{Preferred: true},
		"drain n1; wait 5s; patch n1; wait 26s"),
	"a drain waits for voters whose disks have just filled up": written(
		Features{Voters: WitnessHost},
		"disk-full w; disk-full @db; drain @db; wait 20s"),
	"a failback waits for the voters also while the holder's srrd restarts": written(
		Features{Voters: WitnessHost, Preferred: true, Tolerance: 10 * time.Second},
		"reboot n1; wait 1s; drain n1; wait 40s; kill w; kill n1; wait 6s; repair drain; wait 6s; upgrade n2; wait 40s"),
	"a drain waits for the voters also while the holder's srrd restarts": written(
		Features{Voters: WitnessHost, Preferred: true, Tolerance: 10 * time.Second},
		"kill w; kill n2; wait 6s; after 3s upgrade n1; drain n1; wait 40s"),
	"an unplugged holder yields its lease while the peer links are down": written(
		Features{Voters: WitnessHost, Redundant: true},
		"block-peers n1; wait 10s; link-down @db; wait 30s"),
	"a reboot of the switch moves no lease while the peer links are down": written(
		Features{Voters: WitnessHost, Redundant: true},
		"block-peers n1; wait 10s; switch-reboot @db; wait 20s"),
	"a holder whose check fails does not yield to an unplugged standby": written(
		Features{Redundant: true},
		"link-down !web; wait 10s; false-alarm @web web; wait 25s"),
	"shutdown is refused while the preflight of the only standby fails": written(
		Features{},
		"preflight-fails !web web; wait 35s; shutdown @web; wait 10s"),
	"shutdown is canceled if the service fails on the standby": written(
		Features{},
		"late-failure !web web; wait 5s; shutdown @web; wait 10s"),
	"a node stays a member if the service fails on the standby": written(
		Features{Shared: true},
		"late-failure !web web; wait 5s; remove-node @web; wait 10s"),
	"the orderly exit of a peer outlasts a reboot": written(
		Features{Groups: true},
		"stop-srrd !web; wait 10s; reboot @web; wait 90s"),
	"a reboot of the switch moves nothing": written(
		Features{Voters: ThreeServers, Redundant: true, ManagementGateway: true},
		"switch-reboot @db; wait 25s"),
	"a change restarts a group on its node": written(
		Features{Shared: true, Groups: true},
		strings.Repeat("edit @web web; wait 5s; ", 5)+"wait 5s"),
	"a program that dies during its start for a failback stays failed": written(
		Features{Voters: WitnessHost, Preferred: true},
		"drain n1; wait 26s; repair drain; wait 400ms; die n1 db; wait 30s"),
	"a service that has moved keeps its node through changes and renames": written(
		Features{Voters: ThreeServers, Shared: true},
		strings.Repeat("drain @web; repair drain; wait 5s; edit @web web; wait 5s; rename !web web; wait 5s; ", 3)+"wait 5s"),
	"a change restarts a strict service on its node after a restart of srrd there": written(
		Features{Voters: WitnessHost, Shared: true},
		"upgrade @db; wait 10s; edit !db db; wait 5s"),
	"a new srrd keeps what it has taken over when the former holder returns": written(
		Features{},
		"dead-port @web; kill !web; wait 8s"),
	"an instance that never had clients yields after a split brain with a second fault": written(
		Features{},
		"partial-partition !web; wait 10s; dead-port !web; wait 10s; repair dead-port; wait 10s"),
	"a change to strict fails while the holder has no lease": written(
		Features{Voters: WitnessHost, Shared: true},
		"maintenance @web; edit-exclusion !web web; wait 10s; partial-partition !web; wait 20s"),
	"a standby that switches its definition takes over at once": written(
		Features{Shared: true},
		"after 0.5s power-off @web; edit !web web; wait 20s"),
	"a drain continues after a restart in place": written(
		Features{Voters: WitnessHost},
		"drain-for-reboot @db; wait 7s; stop-srrd @db; wait 100ms; repair stop-srrd; wait 1s; restart @db db; wait 20s"),
	"a move and its cancellation each take a stop and a start": written(
		Features{Voters: ThreeServers, Routed: true, Preferred: true},
		"move n2 db; wait 10s; repair move; wait 400ms; move n3 db; wait 300ms; repair move; wait 10s"),
	"an unmove cancels no move that drains its connections": written(
		Features{Overlap: true},
		"move !web web; wait 600ms; repair move; wait 12s"),
	"a failback ends after a stall of all servers, in which the address has expired": written(
		Features{Redundant: true, NoGateway: true, Preferred: true, Overlap: true, Groups: true},
		"patch n1; wait 500ms; kill-under-load n2; wait 200ms; kill n2; wait 200ms; stall-all n1; wait 26s"),
	"a patch is refused while the failure on the other server is not cleared": written(
		Features{Preferred: true},
		"wrong @web web; wait 26s; repair wrong; wait 26s; patch @web; wait 11s"),
}

func TestWrittenHandovers(t *testing.T) { playWritten(t, handovers) }
