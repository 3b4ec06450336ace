package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"srr/internal/api"
	"srr/internal/enforcer"
	"srr/internal/journal"
	"srr/internal/lease"
	"srr/internal/lease/votes"
	"srr/internal/lease/witness"
	"srr/internal/mirror/server"
	"srr/internal/node"
	"srr/internal/service"
)

// leases asks the voters for what the core wants to run strictly, and tells it what came of
// that. Nothing is started before the fence knows when it has to end. One goroutine owns it, so
// that a thousand leases cost the loop nothing.
type leases struct {
	log    *slog.Logger
	send   func(node.Input)
	length time.Duration
	*toEnd

	holdings *lease.Manager
	voter    *witness.Voter // nil: this node does not vote
	abstains string         // why it does not, although it is a voter
	carrier  *votes.Client
	fence    *enforcer.Client
	wants    chan map[string]lease.Want // capacity 1: the last one counts
	changes  chan func()                // of toEnd
	disk     func() journal.Status

	mirrors    *server.Client
	mirrored   []string        // services that are mirrored disks
	mirrorNews <-chan struct{} // of the process that serves them
	node       string
	fast       map[string]bool   // units whose lease others may overtake; the loop owns it
	lacks      map[string]string // what the core has heard of the copies of this node
	resyncs    *resyncs

	guarded map[string]lease.Status // what the fence has, or is being told
	arming  <-chan error            // its answer; nil: it has everything
	waiting []lease.Change          // what the core hears when it has
	lost    bool

	file    []lease.Member
	council *council
	began   time.Duration
	alarms  map[string]api.Alarm // about voters and leases; the loop owns them

	reported node.Voters // what the core was told last; the loop owns it
}

// fencing is the fence, with what the last srrd has left under a lease.
type fencing struct {
	fence   *enforcer.Client // nil: there are no voters
	left    []enforcer.Unit
	council *council
}

// openFence precedes the probes, which can take longer than a lease has left.
func (d *Daemon) openFence() (f fencing, err error) {
	if len(d.cfg.Quorum.Voters) == 0 {
		enforcer.Dismiss(d.cfg.Paths.Run, d.log)
		return f, nil
	}
	f.council = newCouncil()
	f.fence, f.left, err = enforcer.Open(enforcer.Options{
		Dir: d.cfg.Paths.Run, Boot: d.boot, Group: d.cfg.Paths.Cgroup, Bus: d.agents.unit.existing(), Software: d.opt.Software, Flags: d.opt.HelperFlags,
		Log: d.log, Acted: d.fenceActed, Trouble: f.council.fenceless.Store,
	})
	if err != nil {
		return f, err
	}
	d.closers.add("fence", f.fence.Close)
	f.fence.Revive()
	return f, nil
}

// openLeases goes on with what the last srrd has left under a lease.
func (d *Daemon) openLeases(f fencing) error {
	if f.fence == nil {
		return nil
	}
	abstains, err := d.openVoter()
	if err != nil {
		return err
	}
	l := &leases{
		log: d.log, send: d.send, voter: d.voter, abstains: abstains, length: d.cfg.Quorum.Lease, guarded: map[string]lease.Status{},
		wants: make(chan map[string]lease.Want, 1), changes: make(chan func(), 1),
		fast: fastUnits(d.cfg.Services), node: d.cfg.Name, lacks: map[string]string{}, mirrors: d.mirrors, mirrored: mirroredBy(d.cfg.Services), mirrorNews: d.mirroring.news,
		disk: d.store.Status, fence: f.fence, council: f.council, file: d.cfg.Quorum.Members(), began: bootTime(),
	}
	l.toEnd = toEndOf(d)
	set := lease.Set{Members: d.cfg.Quorum.Members()}
	var voter votes.Voter
	if d.voter != nil {
		voter = d.voter
		if known := d.voter.Set(); known.Version > 0 {
			set = known
		}
	}
	l.carrier = votes.NewClient(d.cfg.Name, voter, d.identity, l.heard, d.log)
	d.closers.add("connection to the voters", func() error { l.carrier.Close(); return nil })
	now := bootTime()
	// No two lives of srrd may begin with close numbers.
	l.holdings = lease.NewManager(now, lease.NewProposer(d.cfg.Name, rand.Uint64()>>1, set), d.cfg.Quorum.Members(), l.length)
	for _, u := range l.regrouped(f.left) {
		l.adopt(now, &u)
	}
	l.holdings.Watch(now, l.mirrored)
	l.resyncs = &resyncs{holdings: l.holdings, mirrors: d.mirrors, snapshot: d.snapshot.Load, log: d.log, of: map[string]*resync{}}
	l.arm()
	l.show(now)
	d.leases = l
	d.tellAgents()
	return nil
}

// openVoter opens the voter of this node, if it is one. With votes of a later format the node runs
// without its voter, and abstains says why.
func (d *Daemon) openVoter() (abstains string, err error) {
	if _, votesHere := d.cfg.Quorum.Voter(d.cfg.Name); !votesHere {
		return "", nil
	}
	v, err := witness.OpenVoter(d.cfg, d.identity, d.log)
	if errors.Is(err, votes.ErrLaterFormat) {
		d.log.Error("this node does not vote", "err", err)
		return err.Error(), nil
	}
	if err != nil {
		return "", err
	}
	d.closers.addContext("votes", v.Close)
	d.voter = v
	return "", nil
}

// left is what is written beside a unit in the fence, for the next srrd.
type left struct{ Epochs map[string]uint64 }

func (l *leases) adopt(now time.Duration, u *enforcer.Unit) {
	var was left
	l.left[u.Name] = *u // the core knows what of it still runs
	// What does not go on the fence ends, until the core says that nothing of it runs.
	l.guarded[u.Name] = lease.Status{Deadlines: u.At}
	if u.Done >= enforcer.Killed || u.At.Kill <= now || json.Unmarshal([]byte(u.Text), &was) != nil || len(was.Epochs) == 0 {
		return
	}
	if u.Done == enforcer.Nothing {
		u.At.Stop = u.At.Kill // this srrd has not asked the voters yet, and has until then to renew
	}
	l.guarded[u.Name] = lease.Status{Held: true, Epochs: was.Epochs, Deadlines: u.At}
	services := make([]string, 0, len(was.Epochs))
	for name := range was.Epochs {
		services = append(services, name)
	}
	slices.Sort(services)
	l.holdings.Adopt(now, u.Name, services, lease.Held{Epochs: was.Epochs, At: u.At})
}

// want takes what the core wants. It does not wait, and only the last word counts.
func (l *leases) want(wants map[service.Unit]node.WantLease) {
	if l == nil {
		return
	}
	next := make(map[string]lease.Want, len(wants))
	for u, w := range wants {
		next[u.String()] = lease.Want{Services: w.Services, Free: w.Free, Fast: l.fast[u.String()], NoReacquire: w.Kept}
	}
	select {
	case <-l.wants:
	default:
	}
	l.wants <- next
}

// heard is a votes.ResponseHandler. What has come together costs one step, and one look at the clock.
func (l *leases) heard(ctx context.Context, from string, answers []lease.Response) {
	_ = l.do(ctx, func(now time.Duration) { // It fails only when srrd ends, and nobody needs them then.
		for i := range answers {
			l.holdings.HandleResponse(now, from, &answers[i])
		}
	})
}

// run works until the context ends.
func (l *leases) run(ctx context.Context) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case w := <-l.wants:
			l.holdings.Set(bootTime(), w)
			l.unguard()
		case change := <-l.changes:
			change()
		case err := <-l.arming:
			l.armed(err)
		case <-l.mirrorNews:
		case do := <-l.council.asked:
			do(bootTime())
		case <-timer.C:
		}
		if l.diskHangs() {
			timer.Reset(l.length / 20)
			l.news(bootTime())
			continue
		}
		l.step()
		timer.Reset(max(l.holdings.Deadline()-bootTime(), 0))
	}
}

// diskHangs: a node whose disk does not answer is no good place for a database. Its leases are
// not renewed, so that another node may have them. One that is full answers, and may be so on all nodes.
func (l *leases) diskHangs() bool {
	s := l.disk()
	return s.Err == nil && !s.PendingSince.IsZero() && time.Since(s.PendingSince) > l.length/4
}

// reconfigureLeases takes what the present configuration says of strict units. What runs keeps its
// lease.
func (d *Daemon) reconfigureLeases() {
	l := d.leases
	if l == nil {
		return
	}
	d.tellAgents()
	d.orderMirrors(d.cfg)
	next := toEndOf(d)
	l.fast = fastUnits(d.cfg.Services)
	mirrored := mirroredBy(d.cfg.Services)
	change := func() {
		l.mirrored = mirrored
		clear(l.lacks) // the core may have forgotten the service meanwhile
		l.holdings.Watch(bootTime(), mirrored)
		next.follow(l.toEnd, l.guarded)
		l.toEnd = next
		held := l.holdings.Statuses()
		for name := range next.units {
			if s := held[name]; s.Held { // the core may have forgotten the unit meanwhile
				l.tellGuarded(lease.Change{Unit: name, Status: s})
			}
		}
		l.arm()
	}
	select {
	case <-l.changes: // it has not come to the last one yet, which said the same or less
	default:
	}
	l.changes <- change
}

func (l *leases) step() {
	now := bootTime()
	for _, name := range l.holdings.Overtaken() {
		l.send(node.Superseded{Unit: l.keys[name]})
		if l.expireOrphans(now, name) {
			l.arm()
		}
	}
	l.holdings.Tick(now)
	if l.voter != nil {
		l.voter.ObserveSet(l.holdings.Voters())
	}
	l.tendMirrors(now)
	l.resyncs.tend(now, l.mirrored, len(l.council.errands) > 0)
	l.council.runErrands(now)
	l.carrier.Send(l.holdings.Envelopes())
	l.news(now)
}

// expireOrphans moves the fence's deadline of an overtaken unit to now, if that has services which are not
// configured any more: the core has no agent to kill them. It reports whether it has.
func (l *leases) expireOrphans(now time.Duration, name string) bool {
	s, guarded := l.guarded[name]
	if o := l.orphaned(name); !guarded || len(o.Addresses)+len(o.Systemd)+len(o.Groups) == 0 {
		return false
	}
	s.Deadlines.Stop, s.Deadlines.Kill = min(s.Deadlines.Stop, now), min(s.Deadlines.Kill, now)
	l.guarded[name] = s
	return true
}

// news tells the fence and the core what has changed.
func (l *leases) news(now time.Duration) {
	taken := false
	for _, c := range l.holdings.Changes(now) {
		was := l.guarded[c.Unit]
		switch known := was.Held; {
		case c.Status.Held && known && maps.Equal(was.Epochs, c.Status.Epochs):
			l.fence.Renew(c.Unit, fenceAt(&c.Status))
			l.guarded[c.Unit] = c.Status
			if !c.Renewed {
				l.tellGuarded(c)
			}
		case c.Status.Held:
			l.guard(c)
			taken = true
		default:
			l.release(c)
		}
	}
	if taken { // one list for all: after the loss of a node they are hundreds
		l.arm()
	}
	if lost := !l.holdings.HasQuorum(now); lost != l.lost {
		l.lost = lost
		l.send(node.Quorum{Lost: lost})
	}
	l.show(now)
}

// guard notes a new lease for the fence. The core hears of it when the fence has it.
func (l *leases) guard(c lease.Change) {
	l.guarded[c.Unit] = c.Status
	l.waiting = append(slices.DeleteFunc(l.waiting, func(w lease.Change) bool { return w.Unit == c.Unit }), c)
}

// release: what is held no more the core hears at once.
func (l *leases) release(c lease.Change) {
	l.waiting = slices.DeleteFunc(l.waiting, func(w lease.Change) bool { return w.Unit == c.Unit })
	l.tell(c)
}

// unguard has the fence forget units of which nothing runs any more, as the core says by not
// wanting them. Others it goes on to end, whatever has become of their leases.
func (l *leases) unguard() {
	before := len(l.guarded)
	maps.DeleteFunc(l.guarded, func(name string, _ lease.Status) bool { return !l.holdings.Wants(name) })
	maps.DeleteFunc(l.left, func(name string, _ enforcer.Unit) bool { return !l.holdings.Wants(name) })
	if len(l.guarded) < before {
		l.arm()
	}
}

// fenceAt is when the fence has to act. What srrd is stopping, in order, it leaves alone until then.
func fenceAt(s *lease.Status) lease.Deadlines {
	at := s.Deadlines
	if s.Ending {
		at.Stop = at.Kill
	}
	return at
}

// arm gives the fence the list as it is now.
func (l *leases) arm() {
	var all []enforcer.Unit
	for name, s := range l.guarded {
		all = append(all, l.of(name, &s))
	}
	l.arming = l.fence.Set(all)
}

func (l *leases) armed(err error) {
	l.arming, l.council.unfenced = nil, ""
	if err != nil {
		l.council.unfenced = err.Error()
		if !errors.Is(err, enforcer.ErrClosed) {
			l.log.Error("strict services are not started: without the fence process, nothing would stop them if srrd failed", "err", err)
		}
		return
	}
	for _, c := range l.waiting {
		l.tell(c)
	}
	l.waiting = nil
}

// tellGuarded tells the core how a lease is now; of one that the fence does not have yet, when it has.
func (l *leases) tellGuarded(c lease.Change) {
	if i := slices.IndexFunc(l.waiting, func(w lease.Change) bool { return w.Unit == c.Unit }); i >= 0 {
		l.waiting[i] = c
		return
	}
	l.tell(c)
}

func (l *leases) tell(c lease.Change) {
	l.council.dated = 0 // people see it with what the core makes of it
	s := &c.Status
	l.send(node.Leased{Unit: l.keys[c.Unit], Lease: node.Lease{
		Held: s.Held, Ending: s.Ending, Epochs: s.Epochs, Holder: s.Holder, Free: s.Free,
	}})
}

// fenceActed: the fence has done what srrd should have. The core hears of the ends of processes as
// always.
func (d *Daemon) fenceActed(unit string, done enforcer.Step) {
	d.log.Warn("a lease was not renewed in time", "service", unit, "ended", done >= enforcer.Killed)
}
