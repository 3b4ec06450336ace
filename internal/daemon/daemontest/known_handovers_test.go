package daemontest

import (
	"slices"
	"strings"
	"time"

	"srr/internal/platform/platformtest"
)

// knownInHandovers are the known faults about who may take a service, and when.
var knownInHandovers = []knownFault{
	{
		name:  "a planned move stops a strict service before the voters can grant a lease",
		rules: []Rule{Unserved, NoEffect, Green},
		cause: func(j *judge, o *observed) bool {
			isMove := o.isGivenUpFor("a drain", "a move", "a failback", "a failed check")
			return o.strict && isMove && o.waitedFor(j, restartedVoters)
		},
		shown: drawn(func(f Features) bool { return f.Voters == WitnessHost && f.Tolerance > 0 },
			"rolling-upgrade @db", "drain @db"),
	},
	{
		name:  "a holder whose check fails yields to a standby that no client reaches",
		rules: []Rule{Unserved},
		cause: func(j *judge, o *observed) bool {
			isUnreached := func(m *member) bool { return j.hosts[m].worseOff.heldWithin(time.Since(o.handover.at)) }
			return o.isGivenUpFor("a failed check") && j.anyOther(o.handover.from, isUnreached)
		},
		shown: drawn(func(f Features) bool { return isPair(f) && f.Redundant }, "link-down !web", "false-alarm @web web"),
	},
	{
		name:  "shutdown ignores the failed preflight of the only standby",
		rules: []Rule{Unserved, NoEffect},
		cause: func(j *judge, o *observed) bool {
			return o.isGivenUpFor("a drain") && j.hasAnywhere("shutdown") && j.hadAnywhere(o, "preflight-fails")
		},
		shown: drawn(isPair, "preflight-fails !web web", "shutdown @web"),
	},
	{
		name:  "a new srrd forgets that the srrd of its peer has exited in order",
		rules: []Rule{Unserved},
		cause: func(j *judge, o *observed) bool {
			return !o.strict && j.anyServer(func(m *member) bool {
				return j.anyOther(m, func(peer *member) bool {
					hasRestartedSince := j.hosts[m].down.last.After(j.hosts[peer].down.began)
					return j.isUp(m) && !j.isUp(peer) && j.contact(m, peer).sawExit && hasRestartedSince
				})
			})
		},
		shown: drawn(func(f Features) bool { return isPair(f) && f.Groups }, "stop-srrd !web", "reboot @web"),
	},
	{
		name:  "a server that is no better off displaces the holder, as in a reboot of the switch",
		rules: []Rule{Interrupted},
		cause: func(j *judge, o *observed) bool {
			hadPath := func(m *member) bool {
				return j.isUp(m) && !j.hosts[m].noPath.of(j.site.nearestClient()).hasCounted(j.site.Tolerance)
			}
			isConnected := o.holder != nil && !j.hearsNoPeer(o.holder) && j.site.hasManagement()
			return isConnected && !j.anyServer(hadPath)
		},
		shown: drawn(func(f Features) bool {
			return f.Redundant && f.ManagementGateway
		}, "short-outage @db", "switch-reboot @db"),
	},
	{
		name:  "shutdown and node remove succeed before the service has started elsewhere",
		rules: []Rule{NoEffect},
		cause: func(j *judge, o *observed) bool {
			isLeaving := j.hasAnywhere("shutdown", "remove-node")
			return o.isGivenUpFor("a drain") && isLeaving && !o.isProxy() && j.hadAnywhere(o, illnesses...)
		},
		shown: written(Features{Shared: true}, "late-failure !web web; wait 5s; remove-node @web; wait 10s"),
	},
	{
		name:  "a change moves a group, or a service that has been renamed or has run elsewhere before",
		rules: []Rule{Interrupted},
		cause: func(j *judge, o *observed) bool {
			if !o.isGivenUpFor("a change") {
				return false
			}
			isRenamed := j.anyStep(func(s *step) bool { return s.is("rename") && s.concerns(o) })
			hasMoved := slices.ContainsFunc(o.starts, func(start platformtest.Event) bool {
				return start.Host != o.handover.from.Host && start.At.Before(o.handover.at)
			})
			return o.inGroup || isRenamed || hasMoved
		},
		shown: written(Features{Shared: true, Groups: true}, strings.Repeat("edit @web web; wait 5s; ", 20)+"wait 5s"),
	},
	{
		name:  "a holder that no client reaches keeps its lease while the peer links are down",
		rules: []Rule{Unserved},
		cause: func(j *judge, o *observed) bool {
			isRace := j.site.Voters == StorageWitness && j.contact(j.site.servers[0], j.site.servers[1]).noRoute.holds
			return o.strict && !isRace && j.anyServer(func(m *member) bool {
				isUnseen := func(other *member) bool {
					return j.clientsOf(other) > j.clientsOf(m) && !j.hears(m, other, reconnectTime)
				}
				return o.hasProgramOn(m) && !j.hosts[m].noQuorum.holds && j.anyOther(m, isUnseen)
			})
		},
		shown: written(Features{Voters: WitnessHost, Redundant: true},
			"block-peers n1; wait 10s; link-down @db; wait 20s"),
	},
	{
		name:  "after a split brain with a second fault, the instance that the clients use yields",
		rules: []Rule{Interrupted},
		cause: func(j *judge, o *observed) bool {
			hasReturned := func(m *member) bool {
				c := j.contact(o.holder, m)
				wasContested := o.ran.of(m).holds && o.ran.of(m).began.Before(c.apart.last)
				hasRestarted := j.hosts[o.holder].down.last.After(c.unheard.began)
				wasCutOffToo := j.hosts[o.holder].noPath.of(j.site.nearestClient()).last.After(c.unheard.began)
				hasSecondFault := hasRestarted || wasCutOffToo || j.clientsOf(m) == 0
				return wasContested && !c.apart.holds && c.apart.heldWithin(reconnectTime) && hasSecondFault
			}
			return !j.site.Routed && !o.strict && o.holder != nil && j.anyOther(o.holder, hasReturned)
		},
		shown: written(Features{}, "dead-port @web; kill !web; wait 8s"),
	},
	{
		name:  "a change to strict succeeds before the holder has a lease",
		rules: []Rule{RunsTwice},
		cause: func(j *judge, o *observed) bool {
			return slices.ContainsFunc(o.programs, func(start platformtest.Event) bool {
				holder := j.site.member(start.Host.Name)
				isApart := func(m *member) bool { return j.isUp(m) && j.contact(m, holder).apart.heldWithin(reconnectTime) }
				wasChanged := j.anyStep(func(s *step) bool { return s.is("edit-exclusion") && s.concerns(o) })
				return wasChanged && !start.Guarded && j.anyOther(holder, isApart)
			})
		},
		shown: written(Features{Voters: WitnessHost, Shared: true},
			"maintenance @web; edit-exclusion !web web; wait 10s; partial-partition !web; wait 20s"),
	},
	{
		name:  "a failover waits while the standbys switch to a new definition",
		rules: []Rule{Unserved},
		cause: func(j *judge, o *observed) bool {
			isSwitching := func(s *step) bool {
				return s.isChange() && s.concerns(o) && time.Since(s.beganAt) < 2*comeback(j.site.Features)
			}
			return !o.isGivenUpFor("a change") && j.anyStep(isSwitching)
		},
		shown: written(Features{Shared: true}, "after 0.5s power-off @web; edit !web web; wait 20s"),
	},
}

func isPair(f Features) bool { return f.Voters == NoVoters }

// waitedFor reports whether a wait has applied to another server since the handover began.
func (o *observed) waitedFor(j *judge, w *wait) bool {
	return j.anyOther(o.handover.from, func(m *member) bool {
		return o.waits.of(waitKey{wait: w, server: m}).heldWithin(time.Since(o.handover.at) + w.lingers)
	})
}
