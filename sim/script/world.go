package script

import (
	"fmt"
	"iter"
	"math/rand/v2"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/base/tolerance"
	"srr/internal/lease"
	"srr/internal/medium"
	"srr/internal/ospf/lsdb"
	"srr/internal/ospf/packet"
	"srr/internal/service"
	"srr/sim/event"
	"srr/sim/host"
	"srr/sim/network"
)

// World is one simulated cluster and its network. Commands build it and inject faults.
type World struct {
	Queue   event.Queue
	Net     *network.Network
	Hosts   []*host.Host
	Broken  Assumptions // by the commands so far
	Timers  network.Timers
	Replies func(line, reply string) // of operators' commands; may be nil
	// Resumed is called at the end of a pause, which need not have any effect; it may be nil.
	Resumed func()
	Steps   func(Step) // called before each step; may be nil

	env      *host.Env
	random   *rand.Rand
	byName   map[string]*host.Host
	pending  map[string]*host.Config // hosts that are being defined
	order    []string
	services []*definition
	anycast  anycastHistory

	disturbed time.Duration
	stepped   time.Duration
	badDisk   map[*host.Host]bool // its disk has lost or failed writes
	setBack   map[*host.Host]bool // its wall clock was set back
	forgetful map[*host.Host]bool // its state file was taken away or damaged, or is on a disk that lies
	lied      map[place]bool      // a stop may have falsely reported success
	confirmed map[place]time.Duration
}

// anycastHistory records which services are anycast on some host or have been, and the reloads that set their mode.
type anycastHistory struct {
	services map[string]bool
	switched map[place]time.Duration
}

// Anycast reports whether a service is anycast on some host, or has been.
func (w *World) Anycast(name string) bool { return w.anycast.services[name] }

// Switched returns when a reload last set the anycast minimum of a service on a machine; 0: never.
func (w *World) Switched(h *host.Host, name string) time.Duration {
	return w.anycast.switched[place{h, name}]
}

// place is a service on a machine.
type place struct {
	host    *host.Host
	service string
}

// New returns an empty world. observe receives every effect.
func New(seed uint64, observe func(*host.Effect)) *World {
	w := &World{
		badDisk: map[*host.Host]bool{}, setBack: map[*host.Host]bool{}, lied: map[place]bool{}, forgetful: map[*host.Host]bool{}, confirmed: map[place]time.Duration{},
		byName: map[string]*host.Host{}, pending: map[string]*host.Config{},
		anycast: anycastHistory{map[string]bool{}, map[place]time.Duration{}},
		random:  Stream(seed, "network"), Broken: Assumptions{},
		Timers: network.Timers{
			Hello: time.Second, Dead: 4 * time.Second, Retransmit: 5 * time.Second,
			BFD: 350 * time.Millisecond, LSInterval: 5 * time.Second,
		},
	}
	w.env = &host.Env{Queue: &w.Queue, Random: Stream(seed, "machines"), Cluster: "sim", Observe: observe}
	return w
}

// Stream returns an independent random stream, so that the draws of one part of a run do not affect another.
func Stream(seed uint64, name string) *rand.Rand {
	h := uint64(14695981039346656037) // FNV-1a
	for _, c := range []byte(name) {
		h = (h ^ uint64(c)) * 1099511628211
	}
	return rand.New(rand.NewPCG(seed, h))
}

// Host finds a machine by its name, nil if there is none.
func (w *World) Host(name string) *host.Host { return w.byName[name] }

// Lease returns the lease length; 0: no service is strict.
func (w *World) Lease() time.Duration { return w.env.Lease() }

// Tolerance returns the setting of all hosts.
func (w *World) Tolerance() time.Duration { return w.env.Tolerance }

// SetTolerance sets it. No host may exist yet.
func (w *World) SetTolerance(d time.Duration) { w.env.Tolerance = d }

// SetAudit sets whether the cores that start from now on check themselves; see node.Options.
func (w *World) SetAudit(on bool) { w.env.Audit = on }

// DeadAfter returns the effective dead-after of a service.
func (w *World) DeadAfter(s *service.Spec) time.Duration {
	return tolerance.DeadAfter(w.env.Tolerance, s.DeadAfter)
}

// Voters are the machines that vote.
func (w *World) Voters() (hosts []*host.Host) {
	if w.env.Quorum != nil {
		for _, m := range lease.NewSet(w.env.Quorum.Voters).Members {
			hosts = append(hosts, w.byName[m.Node])
		}
	}
	return hosts
}

// ByID finds a machine by its router ID, nil if there is none.
func (w *World) ByID(id routerid.ID) *host.Host {
	for _, h := range w.Hosts {
		if h.ID == id {
			return h
		}
	}
	return nil
}

// Heard is a record that a router's database holds, and since when.
type Heard struct {
	Record *medium.Record
	Since  time.Duration
}

// Heard returns an author's newest record of a service in the ospfd of a machine; false if there is none or it was
// flushed. A record that has been superseded never counts, even if the newer one is gone.
func (w *World) Heard(at *host.Host, author routerid.ID, name string) (newest Heard, ok bool) {
	var incarnation uint64
	for e, r := range w.Records(at, author) {
		incarnation = max(incarnation, r.Version.Incarnation)
		if r.Instance != nil && r.Instance.Service == name && (newest.Record == nil || newest.Record.Version.Less(r.Version)) {
			newest, ok = Heard{r, e.Installed}, !e.MaxAge(w.Queue.Now())
		}
	}
	return newest, ok && newest.Record.Version.Incarnation == incarnation
}

// Records yields every record of an author that the database of a machine's ospfd
// holds, each LSA by itself, also those that were flushed and are still there.
func (w *World) Records(at *host.Host, author routerid.ID) iter.Seq2[*lsdb.Entry, *medium.Record] {
	return func(yield func(*lsdb.Entry, *medium.Record) bool) {
		if !at.Router.Running() {
			return
		}
		for e := range at.Router.Database().Of(lsdb.Where{}, packet.TypeOpaqueArea) {
			if e.Key.AdvRouter != author {
				continue
			}
			r, err := w.env.Decode(author, e.LSA.Body.(*packet.Opaque).Data)
			if err == nil && !yield(e, r) {
				return
			}
		}
	}
}

// Disturbed returns when a command last changed the network.
func (w *World) Disturbed() time.Duration { return max(w.disturbed, w.Net.Wrapped()) }

// PostponeReports lets no srrd confirm its evidence before that time.
func (w *World) PostponeReports(until time.Duration) { w.env.NoReportsUntil = until }

// Stepped is when a command was carried out last.
func (w *World) Stepped() time.Duration { return w.stepped }

// Run executes the steps, each at its time, and continues until end or until stop reports true. A livelock is an error.
func (w *World) Run(steps []Step, end time.Duration, stop func() bool) error {
	for _, s := range steps {
		if !w.Queue.Run(max(s.At, w.Queue.Now()), stop) {
			return errStandstill
		}
		if stop() {
			return nil
		}
		w.stepped = w.Queue.Now()
		if w.Steps != nil {
			w.Steps(s)
		}
		if err := w.Do(s.Text); err != nil {
			return fmt.Errorf("%s: %w", s, err)
		}
	}
	if !w.Queue.Run(end, stop) {
		return errStandstill
	}
	return nil
}

var errStandstill = fmt.Errorf("time stands still")

// Assumptions maps each assumption that a run has broken to how it was broken.
type Assumptions map[Assumption]string

// Assumption is a condition on which srrd's guarantees rest.
type Assumption string

// The assumptions that a command can break.
const (
	// HonestStop: a stop that is reported as verified left nothing.
	HonestStop Assumption = "a verified stop leaves nothing"
	// ClocksRun: a machine's clocks keep running while it is paused.
	ClocksRun Assumption = "clocks go on while a machine stands still"
	// DurableDisk: writes survive a power failure, and the state file is neither deleted nor damaged.
	DurableDisk Assumption = "what was written is durable"
	// GoodClocks: the boot-time clock is at most MaxDrift wrong.
	GoodClocks Assumption = "boot-time clocks are good to 2 %"
	// KnownPast: a machine has its state file, or a wall clock that was not set back. Otherwise its incarnation may be
	// an outdated one (docs/internals/decisions/holds.md), which the others ignore.
	KnownPast Assumption = "a machine has its state file, or a wall clock that was not set back"
	// HonestOperator: a service that is confirmed as stopped does not run.
	HonestOperator Assumption = "what an operator confirms as stopped does not run"
)

// MaxDrift is how wrong a boot-time clock may be, in ppm (D35).
const MaxDrift = 20_000

// Shortest returns the true time after which the fastest allowed clock has measured d.
func Shortest(d time.Duration) time.Duration { return d - d*MaxDrift/1_000_000 }

// LostPast reports whether a machine may reuse an old incarnation.
func (w *World) LostPast(h *host.Host) bool { return w.badDisk[h] && w.setBack[h] }

// Lied reports whether the stop of a service on a machine may have left it running
// and said that it did not (HonestStop).
func (w *World) Lied(h *host.Host, name string) bool { return w.lied[place{h, name}] }

// Confirmed returns when an operator last confirmed that a service does not run on a machine; negative: never.
func (w *World) Confirmed(h *host.Host, name string) time.Duration {
	if at, ok := w.confirmed[place{h, name}]; ok {
		return at
	}
	return -1
}

// Forgetful reports whether a machine may have lost writes (DurableDisk).
func (w *World) Forgetful(h *host.Host) bool { return w.forgetful[h] }

// losesPast records a fault that can make a machine forget its incarnation.
func (w *World) losesPast(h *host.Host, how map[*host.Host]bool) {
	how[h] = true
	if w.LostPast(h) {
		w.breaks(KnownPast, h.Name)
	}
}

func (w *World) breaks(a Assumption, how string) {
	if _, known := w.Broken[a]; !known {
		w.Broken[a] = how
	}
}

// boot powers everything on.
func (w *World) boot() {
	for _, r := range w.Net.Routers() {
		if h := w.byName[r.Name]; h != nil {
			h.PowerOn()
		} else {
			r.Start()
		}
	}
}

// specs are the services of one machine, sorted by name.
func (w *World) specs(name string) []service.Spec {
	var out []service.Spec
	for _, d := range w.services {
		if s, ok := d.on(name); ok {
			out = append(out, s)
		}
	}
	return out
}
