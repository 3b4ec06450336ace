package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/api/diagnosis"
	"srr/internal/lease"
	"srr/internal/service"
	"srr/sim/whatif"
)

// quorum is what people see of the voters and the leases, as far as this node knows; nil: its
// file names no voters. It runs in the loop.
func (d *Daemon) quorum(s *api.Snapshot) *api.Quorum {
	if d.leases == nil {
		return nil
	}
	seen := d.leases.council.seen.Load()
	q := &api.Quorum{
		Node: s.Node, Set: seen.set.Version, Reached: seen.reached, LeaseSeconds: d.leases.length.Seconds(),
		Voters: make([]api.Voter, 0, len(seen.voters)), Leases: leaseViews(s.Node, d.view.strict, seen.units), Differs: otherVoters(d.cfg.Quorum.Members(), &seen.set, d.opt.Config),
	}
	if seen.changing {
		q.Changing = cmp.Or(seen.problem, "the responses of the voters")
	}
	for i := range seen.voters {
		q.Voters = append(q.Voters, d.voterView(&seen.voters[i], seen.voters))
	}
	q.Reached = q.Reached && q.Responding() > len(q.Voters)/2
	diagnosis.AssessLoss(q)
	return q
}

// callPatience bounds a roll call, which takes a second unless this node has stopped asking.
const callPatience = 5 * time.Second

// CallVoters implements apiserver.VoterProber.
func (e electorate) CallVoters(ctx context.Context) error {
	l := e.d.leases
	if l == nil {
		return nil
	}
	done := make(chan struct{})
	err := l.do(ctx, func(now time.Duration) {
		l.holdings.Probe(now)
		l.council.errands = append(l.council.errands, func(now time.Duration) bool {
			if l.holdings.Probing() {
				return false
			}
			l.council.dated = 0
			l.show(now)
			close(done)
			return true
		})
	})
	if err != nil {
		return err
	}
	select {
	case <-done:
		return e.d.inLoop(ctx, e.d.publish)
	case <-time.After(callPatience):
		return errors.New("this node is not querying the voters, for example because the disk of paths.state hangs: see srrctl status, or query another node")
	case <-ctx.Done():
		return ctx.Err()
	}
}

// voters are those in force, for what-if.
func (l *leases) voters() *whatif.Quorum {
	if l == nil {
		return nil
	}
	q := &whatif.Quorum{Lease: l.length}
	for _, a := range l.council.seen.Load().voters {
		q.Voters = append(q.Voters, whatif.Voter{Member: a.Member, Answers: a.Responding && !a.StorageLost && a.WriteFault == ""})
	}
	return q
}

func (d *Daemon) voterView(a *lease.VoterStatus, all []lease.VoterStatus) api.Voter {
	v := api.Voter{Name: a.Node, Address: a.Address.String(), Self: a.Node == d.cfg.Name, RoundTripSeconds: a.RoundTrip.Seconds()}
	if a.Since > 0 {
		v.Since = wall(a.Since)
	}
	switch {
	case !a.Responding:
		v.Fault, v.RoundTripSeconds = "does not answer", 0
		if err := d.leases.carrier.Fault(a.Node); err != nil {
			v.Fault += ": " + err.Error()
		}
	case a.StorageLost:
		v.Fault = "it has lost its voting state: " + letIn(a.Node, all)
	default:
		v.NoteWriteFault(a.WriteFault)
	}
	return v
}

// letIn says how a voter without its state comes to count again. Only a majority that has its state
// can replace it. New servers that meet a witness with a used disk look like a lost majority, too.
func letIn(node string, voters []lease.VoterStatus) string {
	var all, kept []string
	for i := range voters {
		if all = append(all, voters[i].Node); !voters[i].StorageLost {
			kept = append(kept, voters[i].Node)
		}
	}
	if a := readmit(node, voters); a != nil {
		return a.Command()
	}
	advice := "srrctl quorum recover " + strings.Join(all, " ")
	if len(kept) > 0 {
		advice += "; or, if the cluster is new, stop srrd on " + strings.Join(kept, ", ") + ", remove the votes directory from paths.state there, and restart srrd on all nodes"
	}
	return advice
}

// readmit is the action for a voter without its state; nil if no majority has kept theirs.
func readmit(node string, voters []lease.VoterStatus) *api.Action {
	kept := slices.DeleteFunc(slices.Clone(voters), func(a lease.VoterStatus) bool { return a.StorageLost })
	if len(kept) <= len(voters)/2 {
		return nil
	}
	return api.ReadmitAction(node)
}

// otherVoters says where a file and the voters in force differ.
func otherVoters(file []lease.Member, set *lease.Set, path string) (lines []string) {
	if set.Version == 0 {
		return nil
	}
	list := func(have, lack []lease.Member, text string) {
		for _, m := range have {
			if !slices.ContainsFunc(lack, func(o lease.Member) bool { return o.Node == m.Node && o.Address == m.Address }) {
				lines = append(lines, fmt.Sprintf(text, m.Node, m.Address, path))
			}
		}
	}
	list(file, set.Members, "%s at %s is in %s and does not vote")
	list(set.Members, file, "%s at %s votes and is not in %s")
	return lines
}

// strictUnit is what the records of all nodes say of the lease of a unit.
type strictUnit struct {
	key string // by which the holdings know it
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
			out = append(out, strictUnit{u.String(), l})
		}
	}
	return out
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
				l.Waits = i.Pending.Action
			}
		}
	}
	return l, strict
}

// leaseViews adds what the voters have told this node, which knows better who has a lease, and until when.
func leaseViews(node string, units []strictUnit, told map[string]lease.Status) []api.Lease {
	now, boot := bootTime(), wall(0) // once for all: to read the clock is a system call
	out := make([]api.Lease, len(units))
	for i := range units {
		l := units[i].Lease
		switch known := told[units[i].key]; {
		case known.Held:
			l.Holder, l.Until = node, boot.Add(known.Deadlines.End.Truncate(time.Millisecond))
		case known.Holder != "" && known.Free > now:
			l.Holder, l.Until = known.Holder, boot.Add(known.Free.Truncate(time.Millisecond))
		}
		out[i] = l
	}
	return out
}

// silentFor is how long a voter may be silent before that is an alarm: srrd was restarted there,
// or the host.
const silentFor = 15 * time.Second

// lookAtQuorum makes alarms of what is wrong with voters and leases.
func (d *Daemon) lookAtQuorum() {
	if d.leases == nil {
		return
	}
	seen, now := d.leases.council.seen.Load(), bootTime()
	d.reportVoters(seen, now)
	found := map[string]api.Alarm{}
	note := func(code alarm.Code, about, text string) {
		a, key := api.Alarm{Text: text}, string(code)
		if about != "" {
			key += " " + about
		}
		if code == alarm.Lease {
			a.Service = about
		}
		found[key] = api.NewAlarm(code, a)
	}
	if !seen.reached && now > d.leases.began+d.leases.length/2 {
		text := "no quorum: this node cannot reach a majority of the voters, so strict services cannot run here"
		if seen.unfounded != "" {
			text = "the voters have not formed a quorum, so strict services cannot run: " + seen.unfounded
		}
		note(alarm.Quorum, "", text)
	}
	for i := range seen.voters {
		a := &seen.voters[i]
		switch since := max(a.Since, d.leases.began); {
		case a.Node == d.cfg.Name && d.leases.abstains != "":
			note(alarm.Voter, a.Node, "voter "+a.Node+" does not vote: "+d.leases.abstains)
		case a.WriteFault != "" && !a.StorageLost && (a.Responding || now < since+silentFor):
			note(alarm.Voter, a.Node, "voter "+a.Node+" cannot write: "+a.WriteFault)
		case now < since+silentFor:
		case !a.Responding: // the reason may change with each try
			note(alarm.Voter, a.Node, "voter "+a.Node+" does not answer this node")
		case a.StorageLost:
			text := "voter " + a.Node + " has lost its voting state: " + letIn(a.Node, seen.voters)
			found[string(alarm.Voter)+" "+a.Node] = api.NewAlarm(alarm.Voter, api.Alarm{Text: text, Action: readmit(a.Node, seen.voters)})
		}
	}
	if lines := otherVoters(d.cfg.Quorum.Members(), &seen.set, d.opt.Config); lines != nil {
		note(alarm.Voters, "", "quorum.voters differs from the current voters: "+lines[0])
	}
	for _, s := range seen.units {
		if s.Ending {
			for service := range s.Epochs {
				note(alarm.Lease, service, "its lease is expiring: no majority of the voters has responded for half of the lease time")
			}
		}
	}
	if seen.unfenced != "" {
		note(alarm.Fence, "", "strict services are not started here: "+seen.unfenced)
	}
	d.leases.alarms = d.replace(d.leases.alarms, found)
}
