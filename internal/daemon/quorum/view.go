package quorum

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"srr/internal/node"

	"srr/internal/api"
	"srr/internal/lease"
	"srr/internal/node/selection"
	"srr/internal/service"
	"srr/internal/status/diagnosis"
	"srr/sim/whatif"
)

// Observe notes the strict units of a new snapshot of the core, for View and for a hung disk. It is called in the loop.
func (q *Quorum) Observe(s *api.Snapshot) {
	if l := q.leases(); l != nil {
		q.strict = strictUnits(s)
		movable := map[string]bool{}
		for i := range q.strict {
			u := &q.strict[i]
			if q.host.Core().CanRunElsewhere(u.unit, selection.ForHungDisk) {
				movable[u.key] = true
			}
		}
		l.movable.Store(&movable)
	}
}

// View returns the voters and leases for a snapshot; nil without voters. It is called in the loop.
func (q *Quorum) View() *api.Quorum {
	if q.idle() {
		return nil
	}
	s, name := q.currentStatus(), q.host.Config().Name
	v := &api.Quorum{
		Node: name, Set: s.set.Version, Reached: s.hasQuorum, LeaseSeconds: q.leases().timing.Length.Seconds(),
		Voters: make([]api.Voter, 0, len(s.voters)), Leases: leaseViews(q.host.Now(), name, q.strict, s.units),
		Differs: q.fileDifferences(&s.set), Alone: s.set.Alone(), OutbidBy: s.pair.outbidBy,
	}
	v.Watchdog = q.watchdogView()
	if s.changing && (s.storage() == nil || s.awaits != "") { // the servers of a storage witness change the set by themselves
		v.Changing = cmp.Or(s.awaits, "the responses of the voters")
	}
	for i := range s.voters {
		v.Voters = append(v.Voters, q.voterView(&s.voters[i], s.voters))
	}
	if s.pair.faultSince > 0 {
		v.Storage().Since = q.host.WallTime(s.pair.faultSince)
	}
	v.Reached = v.Reached && v.Responding() >= v.Needed()
	diagnosis.AssessLoss(v)
	return v
}

// Model returns the current voters for a what-if simulation; nil without voters.
func (q *Quorum) Model() *whatif.Quorum {
	if q.idle() {
		return nil
	}
	s := q.currentStatus()
	m := &whatif.Quorum{Lease: q.leases().timing.Length, StopTime: q.leases().timing.StopTime, Alone: cmp.Or(s.set.Alone(), s.pair.outbidBy)}
	for _, v := range s.voters {
		answers := v.Responding && !v.StorageLost && v.WriteFault == "" && v.Fault == ""
		m.Voters = append(m.Voters, whatif.Voter{Member: v.Member, Answers: answers})
	}
	return m
}

func (q *Quorum) voterView(a *lease.VoterStatus, all []lease.VoterStatus) api.Voter {
	v := api.Voter{Name: a.Node, Address: a.Address.String(), Self: a.Node == q.host.Config().Name, RoundTripSeconds: a.RoundTrip.Seconds()}
	if a.Since > 0 {
		v.Since = q.host.WallTime(a.Since)
	}
	switch {
	case a.IsStorage():
		v.Address, v.Device = "", a.Device
		v.Fault, v.Unconfirmed = storageFault(a), a.Unknown && a.Fault == ""
		if !a.Responding {
			v.RoundTripSeconds = 0
		}
	case !a.Responding:
		v.Fault, v.RoundTripSeconds = "does not answer", 0
		if err := q.leases().client.Fault(a.Node); err != nil {
			v.Fault += ": " + err.Error()
		}
	case a.StorageLost:
		v.Fault = "it has lost its voting state: " + readmitAdvice(a.Node, all)
	case a.Absent && a.WriteFault == "":
		v.Fault, v.Rejoining = "has not rejoined yet", true
	default:
		v.NoteWriteFault(a.WriteFault)
	}
	return v
}

// readmitAdvice says how to readmit a voter that has lost its state. Replacing it takes a majority that has kept
// theirs. New servers with a previously used witness also look like a lost majority.
func readmitAdvice(node string, voters []lease.VoterStatus) string {
	var all, kept []string
	for i := range voters {
		all = append(all, voters[i].Node)
		if !voters[i].StorageLost && !voters[i].IsStorage() {
			kept = append(kept, voters[i].Node)
		}
	}
	if a := readmit(node, voters); a != nil {
		return a.Command()
	}
	if len(kept) > 0 && hasStorage(voters) {
		return kept[0] + " readmits it as soon as it can use the storage witness"
	}
	advice := "srrctl quorum recover " + strings.Join(all, " ")
	if len(kept) > 0 {
		advice += "; or, if the cluster is new, stop srrd on " + strings.Join(kept, ", ") + ", remove the votes directory from paths.state there, and restart srrd on all nodes"
	}
	return advice
}

// readmit is the action for a voter without its state; nil if no majority has kept theirs. The servers of a storage
// witness readmit each other.
func readmit(node string, voters []lease.VoterStatus) *api.Action {
	kept := slices.DeleteFunc(slices.Clone(voters), func(a lease.VoterStatus) bool { return a.StorageLost })
	if len(kept) <= len(voters)/2 || hasStorage(voters) {
		return nil
	}
	return api.ReadmitAction(node)
}

func hasStorage(voters []lease.VoterStatus) bool {
	return slices.ContainsFunc(voters, func(v lease.VoterStatus) bool { return v.IsStorage() })
}

// fileDifferences lists what to correct in quorum.voters. A shared cluster has its voters in the history instead.
func (q *Quorum) fileDifferences(set *lease.Set) []string {
	if q.host.Config().Shared != nil {
		return nil
	}
	return voterDifferences(q.host.Config().Quorum.Members(), set, q.host.ConfigPath)
}

// voterDifferences describes how the configured voters differ from the current ones.
func voterDifferences(file []lease.Member, set *lease.Set, path string) (lines []string) {
	if set.Version == 0 {
		return nil
	}
	list := func(have, lack []lease.Member, text string) {
		for _, m := range have {
			if !slices.ContainsFunc(lack, func(o lease.Member) bool { return o.Node == m.Node && o.Place() == m.Place() }) {
				lines = append(lines, fmt.Sprintf(text, m.Node, m.Place(), path))
			}
		}
	}
	list(file, set.Listed(), "%s at %s is in %s and does not vote")
	list(set.Listed(), file, "%s at %s votes and is not in %s")
	return lines
}

// strictUnit is the lease of a unit according to the records of all nodes.
type strictUnit struct {
	key  string // in the lease manager
	unit service.Unit
	api.Lease
}

// strictUnits lists the strict services and groups.
func strictUnits(s *api.Snapshot) (out []strictUnit) {
	members := make(map[service.Unit][]*api.Service, len(s.Units))
	for i := range s.Services {
		u := s.Services[i].Unit()
		members[u] = append(members[u], &s.Services[i])
	}
	out = make([]strictUnit, 0, len(s.Units))
	for i := range s.Units {
		u := s.Units[i].Key()
		if l, strict := leaseView(s, s.Units[i].Word(), members[u]); strict {
			out = append(out, strictUnit{key: u.String(), unit: u, Lease: l})
		}
	}
	return out
}

// RecordedLeases returns the leases of the strict units according to the records of the nodes alone.
func RecordedLeases(s *api.Snapshot) []api.Lease {
	return leaseViews(node.Now{}, s.Node, strictUnits(s), nil)
}

func leaseView(s *api.Snapshot, unit string, members []*api.Service) (l api.Lease, strict bool) {
	l.Unit = unit
	for _, svc := range members {
		for k := range svc.Instances {
			i := &svc.Instances[k]
			strict = strict || i.Has(api.FlagStrict)
			if i.Epoch > 0 && i.LastKnown.IsZero() {
				l.Holder = i.Title()
			}
			if i.Pending != nil && i.RouterID == s.RouterID && i.State == service.Starting.String() {
				l.Waits = i.Pending.Awaited()
			}
		}
	}
	return l, strict
}

// leaseViews overrides the holder and adds the expiry from the voters' responses, which are more reliable than the
// records.
func leaseViews(at node.Now, self string, units []strictUnit, statuses map[string]lease.Status) []api.Lease {
	now := at.Boot
	boot := at.Wall.Add(-at.Boot).Truncate(time.Millisecond)
	out := make([]api.Lease, len(units))
	for i := range units {
		l := units[i].Lease
		switch known := statuses[units[i].key]; {
		case known.Held:
			l.Holder, l.Until = self, boot.Add(known.Deadlines.End.Truncate(time.Millisecond))
		case known.Holder != "" && known.Free > now:
			l.Holder, l.Until = known.Holder, boot.Add(known.Free.Truncate(time.Millisecond))
		}
		out[i] = l
	}
	return out
}
