package leases

import (
	"fmt"
	"slices"
	"time"

	"srr/internal/lease"
)

// job is one unit on one host: it acquires the lease, runs the unit for a while, and releases it.
type job struct {
	host   *host
	unit   *unit
	claims []*lease.Claim // one, or one for each service after these were put into other groups
	runs   bool
	began  time.Duration // when it began to claim
	keeps  []*operation  // not yet committed
}

func newJob(h *host, u *unit) *job {
	j := &job{host: h, unit: u}
	if r := u.runs[h.index]; u.active(h) {
		j.start(lease.ClaimSpec{Running: r.epochs, Until: r.until})
	} else {
		j.later(2 * length)
	}
	return j
}

// later schedules the job's next action at a random time.
func (j *job) later(within time.Duration) {
	w := j.host.world
	if w.calm {
		within /= 4
	}
	w.at(w.now()+w.between(0, within), func() { j.host.process(j.host.life, j.act) })
}

func (j *job) start(w lease.ClaimSpec) {
	w.Services, w.Length = j.unit.services, length
	if world := j.host.world; !world.calm {
		w.Length += world.between(0, world.longest-length) // the configured length may have changed
	}
	j.began = j.host.world.now()
	j.claims = []*lease.Claim{j.host.proposer.Claim(j.host.clock(), w)}
}

func (j *job) act() {
	w, now := j.host.world, j.host.clock()
	if !slices.Contains(j.host.jobs, j) {
		return
	}
	switch {
	case j.claims == nil:
		wish := lease.ClaimSpec{}
		if j.unit.last.stopped() && w.random.IntN(3) == 0 {
			wish.Stopped = j.unit.last.epochs
		}
		j.start(wish)
		return
	case !j.held(now):
		return
	case !w.calm && w.random.IntN(4) == 0:
		j.unit.runs[j.host.index] = running{}
		w.logf("%s stops %v", j.host.name, j.unit.services)
		j.runs = false
		for _, c := range j.claims {
			c.Release(now)
		}
		return
	case len(j.claims) < len(j.unit.services) && w.random.IntN(5) == 0:
		w.logf("%s puts %v into groups of their own", j.host.name, j.unit.services)
		j.claims = append(j.claims, j.claims[0].Split(now, j.unit.services[1:]))
	case len(j.claims) > 1 && w.random.IntN(3) == 0:
		w.logf("%s puts %v into one group", j.host.name, j.unit.services)
		j.claims[0].Join(now, j.claims[1])
		j.claims = j.claims[:1]
	default:
		j.setValue(now)
	}
	j.later(length)
}

// setValue stores a new value with one of the services.
func (j *job) setValue(now time.Duration) {
	w := j.host.world
	i := w.random.IntN(len(j.unit.services))
	s := j.unit.services[i]
	w.serial++
	data := fmt.Sprint(w.serial)
	j.keeps = append(j.keeps, j.unit.history.call(w.now(), operation{kind: keep, service: i, epoch: j.record(s).Epoch, data: data}))
	for _, c := range j.claims {
		c.SetValue(now, s, data)
	}
}

// held, until, record and recorded combine all claims of the unit.
func (j *job) held(now time.Duration) bool {
	return j.claims != nil && !slices.ContainsFunc(j.claims, func(c *lease.Claim) bool { return !c.Held(now) })
}

func (j *job) until() time.Duration {
	return slices.MinFunc(j.claims, func(a, b *lease.Claim) int { return int(a.Deadlines().End - b.Deadlines().End) }).Deadlines().End
}

// length is that of the shortest of the leases.
func (j *job) length() time.Duration {
	l := lease.MaxLength
	for _, s := range j.unit.services {
		l = min(l, j.record(s).Length)
	}
	return l
}

func (j *job) recorded() bool {
	return !slices.ContainsFunc(j.claims, func(c *lease.Claim) bool { return !c.Committed() })
}

func (j *job) record(service string) lease.Record {
	for _, c := range j.claims {
		for _, e := range c.Entries() {
			if e.Service == service {
				return e.Record
			}
		}
	}
	panic("no claim for " + service)
}

// afterStep is called after each step of the host.
func (j *job) afterStep() {
	w, now := j.host.world, j.host.clock()
	if i := slices.IndexFunc(j.claims, func(c *lease.Claim) bool { return c.End() != lease.NotOver }); i >= 0 {
		j.over(now, j.claims[i].End())
		return
	}
	if !j.held(now) {
		return
	}
	resumed := !j.unit.held(j.host, j)
	if !j.runs && !j.recorded() {
		return // the last write of a former srrd may not be committed
	}
	if !j.runs {
		j.runs = true
		what := take
		if resumed {
			what = resume
		}
		for i, s := range j.unit.services {
			r := j.record(s)
			j.unit.history.call(j.began, operation{kind: what, service: i, epoch: r.Epoch, data: r.Data}).back(w.now())
		}
		j.later(length)
	}
	if j.recorded() {
		for _, o := range j.keeps {
			o.back(w.now())
		}
		j.keeps = nil
	}
}

// over releases all claims, since one has ended.
func (j *job) over(now time.Duration, why lease.End) {
	w := j.host.world
	w.logf("%s, %v: %s", j.host.name, j.unit.services, why)
	if why == lease.Overtaken && j.runs && j.unit.active(j.host) {
		w.fail("disturbed", "%s gives up %v, which nobody else can have", j.host.name, j.unit.services)
	}
	for _, c := range j.claims {
		c.Release(now)
	}
	j.claims, j.runs, j.keeps = nil, false, nil
	j.later(length)
}
