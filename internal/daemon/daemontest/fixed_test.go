package daemontest

import (
	"slices"
	"testing"
	"time"
)

// TestFixedFaults plays the schedules of faults that have been fixed, and that the seeds of CI may not draw.
func TestFixedFaults(t *testing.T) {
	playFixed(t, map[string]Schedule{
		"no hook runs for an address that returns after a stall": {
			Features: Features{Hooks: true},
			Steps:    []string{"stall-all n1", "wait 26s"},
		},
		"leases are renewed while a new srrd probes its services": {
			Features: Features{Voters: WitnessHost, ShortLease: true},
			Steps:    []string{"kill-under-load @db", "wait 10s"},
		},
		"a command knows a service directly after the reload that adds it": {
			Steps: []string{"add-service n1"},
		},
		"config apply reports a service that its nodes retry in turn": {
			Features: Features{Voters: ThreeServers, Shared: true},
			Steps:    []string{"bad-edit n1 web"},
		},
		"a standby on which a service has failed relieves a server without its uplink": {
			Features: Features{Redundant: true},
			Steps:    []string{"break @web web", "wait 30s", "repair break", "dead-port @web", "wait 40s"},
		},
		"no standby starts the former definition after two changes in quick succession": {
			Features: Features{Voters: WitnessHost, Routed: true, Shared: true},
			Steps:    slices.Repeat([]string{"edit !web web", "wait 1.7s", "edit !web web", "wait 26s"}, 6), // the servers race
		},
		"with connected routes and a second link, a lost uplink fails over": {
			Features: Features{Voters: WitnessHost, Routed: true, Redundant: true},
			Steps:    []string{"link-down @db", "wait 26s", "repair link-down", "wait 10s", "dead-port @db", "wait 26s"},
		},
		"without a gateway, a standby that was isolated takes nothing when it returns": {
			Features: Features{Voters: WitnessHost, NoGateway: true, Tolerance: 3 * time.Second},
			Steps:    []string{"dead-port !web", "wait 18s", "repair dead-port", "wait 20s"},
		},
		"a lost routing session fails over": {
			Features: Features{Voters: WitnessHost, Routed: true, RoutingCheck: true},
			Steps:    []string{"session-down @db", "wait 26s"},
		},
		"a service that falls silent for an unknown reason tries another node": {
			Features: Features{Routed: true},
			Steps:    []string{"session-down @web", "wait 26s"},
		},
		"a lost default route fails over, and is still missed after a reboot": {
			Features: Features{Preferred: true},
			Steps:    []string{"no-default-route n1", "wait 26s", "reboot n1", "wait 40s"},
		},
		"an isolated server without its default route withdraws its host routes": {
			Features: Features{Routed: true, Preferred: true},
			Steps:    []string{"no-default-route n1", "wait 26s", "power-off n1"},
		},
		"a service that is renamed and made strict waits for its former name to stop": {
			Features: Features{Voters: WitnessHost, Shared: true},
			Steps:    []string{"maintenance @web", "rename !web web", "edit-exclusion !web web", "wait 10s"},
		},
		"a survivor starts from its last revision": {
			Features: Features{Shared: true},
			Steps:    []string{"power-off n2", "wait 5s", "reboot n1", "wait 40s"},
		},
		"after a split brain, the instance that clients reach stays": {
			Steps: []string{"block-peers n1", "wait 25s", "repair block-peers", "wait 10s"},
		},
		"a standby in maintenance mode takes a change of exclusion": {
			Features: Features{Voters: ThreeServers, Shared: true},
			Steps:    []string{"maintenance !web", "wait 5s", "edit-exclusion @web web", "wait 70s"},
		},
		"a change leaves a service on the preferred server": {
			Features: Features{Shared: true, Preferred: true},
			Steps:    []string{"edit @web web", "wait 26s", "rename !web web", "wait 26s"},
		},
		"renumbering a server keeps a short lease": {
			Features: Features{Voters: ThreeServers, Shared: true, ShortLease: true},
			Steps:    []string{"renumber @db", "wait 10s"},
		},
		"a group returns after its server has rebooted within the tolerance": {
			Features: Features{Groups: true, Tolerance: 5 * time.Second},
			Steps:    []string{"reboot @web", "wait 60s"},
		},
		"a standby that a filter separates from the server moves nothing": {
			Features: Features{Voters: ThreeServers, Routed: true, Redundant: true},
			Steps:    []string{"move n2 web", "wait 26s", "repair move", "dead-port n1", "wait 26s", "partial-partition n2", "wait 26s"},
		},
		"a short lease outlasts a link that fails between a renewal and its response": {
			Features: Features{Voters: WitnessHost, Redundant: true, ShortLease: true, Shared: true, Hooks: true},
			Steps:    []string{"stop-srrd @web", "wait 25.9999s", "dead-port w", "wait 5s"},
		},
		"a server whose gateway has just fallen silent fences nobody": {
			Features: Features{Voters: WitnessHost, Preferred: true, StopTime: true, Fencing: true, Tolerance: 5 * time.Second},
			Steps:    []string{"move n2 web", "wait 46s", "rack-uplink-down n2", "wait 20s"},
		},
		"a standby in maintenance mode that has never had the address yields after a split brain": {
			Steps: []string{"maintenance !web", "wait 5s", "block-peers @web", "wait 20s", "repair block-peers", "wait 10s"},
		},
		"maintenance mode protects no instance that has started behind a dead port": {
			Steps: []string{"dead-port n1", "wait 1.7s", "maintenance n1", "wait 10.2s", "repair dead-port", "wait 10s"},
		},
		"a server without its uplink does not outbid the one that clients reach": {
			Features: Features{Voters: ThreeServers, Redundant: true, Tolerance: 5 * time.Second},
			Steps:    []string{"move n2 web", "wait 26s", "repair move", "block-peers n2", "wait 46s", "rack-uplink-down n2", "wait 46s", "repair block-peers", "wait 10s"},
		},
		"a node that has seen srrd exit ignores the doubt of one that has rebooted": {
			Features: Features{Voters: ThreeServers, Groups: true, Tolerance: 5 * time.Second},
			Steps:    []string{"move n2 web", "wait 26s", "repair move", "stop-srrd n2", "wait 46s", "drain n1", "wait 10s", "repair drain", "reboot n3", "wait 70s"},
		},
		"a server that exits right after a rename holds nothing under the former name": {
			Features: Features{Voters: ThreeServers, Groups: true, Shared: true},
			Steps:    []string{"move n2 db", "wait 26s", "repair move", "after 2.5s stop-srrd n2", "rename n1 db", "wait 40s"},
		},
		"no hook runs after a stall while the other srrd is stopped": {
			Features: Features{Hooks: true, Tolerance: 5 * time.Second},
			Steps:    []string{"stop-srrd !web", "wait 46s", "stall-all @web", "wait 46s"},
		},
		"a reboot within the tolerance leaves nothing unknown": {
			Features: Features{Voters: ThreeServers, Preferred: true, Tolerance: 5 * time.Second},
			Steps:    []string{"reboot @db", "wait 60s"},
		},
		"a server without a carrier yields to one that only doubts its gateway": {
			Features: Features{Voters: WitnessHost, Routed: true, Redundant: true},
			Steps:    []string{"gateway-down @db", "wait 31s", "link-down @db", "wait 25s"},
		},
		"a new srrd without a carrier takes nothing when that returns": {
			Features: Features{Voters: ThreeServers, ManagementGateway: true},
			Steps:    []string{"move n2 web", "wait 26s", "repair move", "move n3 web", "wait 26s", "repair move", "link-down n2", "wait 300ms", "kill n2", "wait 25s"},
		},
		"a new srrd joins before it restarts a service for a change": {
			Features: Features{Routed: true, RoutingCheck: true, Preferred: true, Shared: true},
			Steps:    []string{"after 1.5s kill-under-load @web", "edit !web web", "wait 26s"},
		},
		"the timeline keeps an outage that a failback follows": {
			Features: Features{Voters: StorageWitness, Routed: true, Preferred: true, StopTime: true, Shared: true},
			Steps:    []string{"link-down @db", "wait 31s", "reboot @db", "wait 25s"},
		},
		"the timeline of a server without quorum has only an upper bound": {
			Features: Features{Voters: StorageWitness, Preferred: true, Shared: true, Tolerance: 3 * time.Second},
			Steps:    []string{"partial-partition @db", "wait 35s", "reboot @db", "wait 34s"},
		},
		"the timeline ignores the last probe of a standby without a route": {
			Features: Features{Routed: true, Redundant: true},
			Steps:    []string{"no-default-route !web", "wait 31s", "break @web web", "wait 25s"},
		},
		"the timeline keeps an upper bound when maintenance mode ends": {
			Features: Features{Preferred: true},
			Steps:    []string{"maintenance @web", "wait 6.9s", "kill-all n1", "die @web web", "wait 34s"},
		},
		"the timeline of a new srrd without a carrier has only an upper bound": {
			Features: Features{Voters: ThreeServers, ManagementGateway: true, Preferred: true, Proxy: true},
			Steps:    []string{"link-down n1", "wait 300ms", "kill-all n1", "wait 25s"},
		},
		"the timeline has no outage when a standby loses its default route": {
			Features: Features{Routed: true, Redundant: true, Tolerance: 3 * time.Second},
			Steps:    []string{"no-default-route !web", "wait 35s"},
		},
		"the loss of the holder is an outage although a standby is unknown": {
			Features: Features{Voters: ThreeServers, Preferred: true},
			Steps:    []string{"reboot n1", "wait 200ms", "stop-srrd n1", "wait 26s", "power-off @web", "wait 26s"},
		},
		"the timeline prefers the upper bound of a standby to that of an isolated holder": {
			Features: Features{Voters: StorageWitness, StopTime: true, Tolerance: 5 * time.Second},
			Steps:    []string{"link-down @db", "wait 200ms", "short-outage !db", "wait 40s"},
		},
		"a reboot is noticed although the stream from that host is new": {
			Features: Features{Voters: StorageWitness, Groups: true},
			Steps:    []string{"kill @web", "wait 500ms", "power-off @web", "wait 100ms", "repair power-off", "wait 26s"},
		},
		"the timeline includes the pause of a server that continues alone": {
			Features: Features{Voters: StorageWitness, Preferred: true, ShortLease: true},
			Steps:    []string{"power-off n1", "wait 8.9s", "repair power-off", "wait 100ms", "pause n2", "wait 26s"},
		},
		"the timeline includes the tolerance for a lost carrier": {
			Features: Features{Voters: WitnessHost, Redundant: true, Preferred: true, Tolerance: 5 * time.Second},
			Steps:    []string{"link-down @db", "wait 400ms", "short-outage !db", "wait 40s"},
		},
		"the timeline of a new srrd counts from its first failed probe": {
			Features: Features{Voters: WitnessHost, Redundant: true, Preferred: true, StopTime: true, Tolerance: 3 * time.Second},
			Steps:    []string{"dead-port @db", "wait 800ms", "kill-all !db", "wait 34s"},
		},
		"a new srrd resolves the failure that its predecessor has sent in a partition": {
			Features: Features{Voters: ThreeServers, StopTime: true},
			Steps:    []string{"block-peers @db", "wait 25s", "rolling-upgrade !db", "wait 25s", "repair block-peers", "wait 40s"},
		},
		"a new srrd reports the expired address of a silent holder": {
			Features: Features{Routed: true},
			Steps:    []string{"srrd-dead @web", "wait 800ms", "kill-all !web", "wait 40s"},
		},
		"a standby hurries its change while the holder has no carrier": {
			Features: Features{Redundant: true, Preferred: true, Groups: true, Shared: true},
			Steps:    []string{"link-down @web", "wait 500ms", "edit @web web", "wait 26s"},
		},
		"a holder notices its carrier before a standby that took over without one returns": {
			Features: Features{ManagementGateway: true, Preferred: true},
			Steps:    []string{"switch-reboot @web", "wait 25s"},
		},
		"a new srrd that was isolated does not outbid the holder": {
			Features: Features{Voters: ThreeServers, NoGateway: true, Groups: true, Hooks: true, Tolerance: 3 * time.Second},
			Steps:    []string{"dead-port !web", "wait 600ms", "kill-all @web", "wait 34s", "repair dead-port", "wait 10s"},
		},
		"the timeline may miss a lost route of a holder in a split brain": {
			Features: Features{
				Voters: StorageWitness, Routed: true, RoutingCheck: true, Preferred: true, Fencing: true, Tolerance: 5 * time.Second,
			},
			Steps: []string{"block-peers @db", "wait 41s", "no-default-route @db", "wait 41s"},
		},
		"stalled servers need not agree on the severity": {
			Features: Features{Proxy: true, Tolerance: 5 * time.Second},
			Steps:    []string{"wait 5s", "short-outage @proxy", "wait 4.9s", "stall-all @proxy", "wait 20s"},
		},
		"probes count although a former holder without its management network serves": {
			Features: Features{
				Voters: ThreeServers, Routed: true, RoutingCheck: true, ManagementGateway: true, ManagementPeers: true, Preferred: true,
			},
			Steps: []string{"management-down @web", "wait 50s", "srrd-dead @db", "wait 15s"},
		},
	})
}

// playFixed plays named schedules, in which no rule may be violated.
func playFixed(t *testing.T, schedules map[string]Schedule) {
	for name, s := range schedules {
		runCase(t, name, func(t *testing.T) { expectOnly(t, nil, s) })
	}
}
