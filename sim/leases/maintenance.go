package leases

import (
	"slices"
	"time"

	"srr/internal/mirror"
)

// reached counts the situations that the mirror schedules have reached, for the test of their coverage.
type reached struct {
	checkpointClears, zeros, compares, growths, verifications, corruptions, quickRestores, remoteReads, outsideChanges int
}

// planUpkeep draws operator actions on a mirror: limiting its resyncs, verifying it, and growing it.
func (w *world) planUpkeep() {
	if w.seldom && w.random.IntN(2) == 0 { // A resync then lasts for several sweeps.
		for _, h := range w.hosts {
			if h.replica != nil {
				h.replica.budget.SetRate(300 + w.random.Int64N(1000))
				w.at(w.mended, func() { h.replica.budget.SetRate(0) })
			}
		}
	}
	for range w.random.IntN(4) {
		w.at(w.between(0, w.mended), func() { w.edit("verify the disk", func(r *mirror.Record) { _ = r.StartVerify(w.wall(), "") }) })
	}
	for size := w.size + perRegion; w.size < blocks; size += 1 + w.random.IntN(blocks) {
		to := int64(min(size, blocks)) * mirror.BlockSize
		w.at(w.between(0, w.mended), func() { w.edit("grow the disk", func(r *mirror.Record) { _ = r.Grow(to) }) })
		if size >= blocks {
			break
		}
	}
	corrupt := w.corrupt
	if w.follower != nil && w.random.IntN(2) == 0 {
		corrupt = w.follower.corruptImage
	}
	w.at(w.ends-4*length+time.Second, corrupt)
}

func (w *world) wall() time.Time { return time.Unix(1e9, 0).Add(w.now()) }

// primary is the user that serves the current epoch; nil: none does.
func (w *world) primary() *user {
	for _, h := range w.hosts {
		if h.replica != nil && h.replica.user.primary != nil && h.replica.user.hello.Epoch == w.contents.epoch {
			return h.replica.user
		}
	}
	return nil
}

// edit models an operator who retries a change until there is a primary.
func (w *world) edit(what string, change func(*mirror.Record)) {
	if u := w.primary(); u != nil {
		w.logf("%s is to %s", u.storage.host.name, what)
		u.edit(change)
	} else if !w.calm {
		w.at(w.now()+length/4, func() { w.edit(what, change) })
	}
}

// edit changes the record when the machine runs. The clock of one that stands still must not be read.
func (u *user) edit(change func(*mirror.Record)) {
	h, host := u.primary, u.storage.host
	if host.world.now() < host.asleep {
		host.world.at(host.asleep, func() { host.world.edit("make a delayed change", change) })
		return
	}
	u.step(h, func(now time.Duration) { h.Edit(now, change) })
}

// corrupt silently changes a block of one replica, after the programs have stopped. A verification has to restore it
// from the majority, or else report it and keep the side that the operator names.
func (w *world) corrupt() {
	u := w.primary()
	if u == nil {
		return
	}
	r := u.primary.Record()
	if len(r.Copies) < 2 || r.Fresh != 0 || slices.ContainsFunc(r.Copies, func(c mirror.Replica) bool { return !c.Good }) {
		return
	}
	i := w.random.IntN(len(r.Copies))
	victim, healthy := w.replica(r.Copies[i].Node), r.Copies[(i+1)%len(r.Copies)].Node
	b := w.random.IntN(victim.size())
	want, wrong := victim.cache[b].id, block{1 << 40, victim.cache[b].n}
	w.logf("block %d of %s is corrupted", b, victim.host.name)
	w.corrupted, victim.cache[b], victim.data[b] = true, wrong, wrong
	w.reached.corruptions++
	w.edit("verify the disk", func(r *mirror.Record) { _ = r.StartVerify(w.wall(), "") })
	w.at(w.now()+length, func() {
		if u.primary == nil {
			return // checkReplicas reports that
		}
		v, off := u.primary.Record().Verify, int64(b)*mirror.BlockSize
		switch {
		case len(r.Copies) > 2 && v.Repaired == 1 && v.Differing == 0:
		case len(r.Copies) == 2 && v.Repaired == 0 && v.Differing == 1 && v.First == off && victim.cache[b] == wrong:
			w.edit("keep the data of "+healthy, func(r *mirror.Record) { _ = r.StartVerify(w.wall(), healthy) })
		default:
			w.fail("verify", "block %d differs on one of %d replicas, and the result is %+v", b, len(r.Copies), v)
		}
	})
	w.at(w.now()+2*length, func() {
		if got := victim.cache[b].id; got != want {
			w.fail("verify", "block %d of %s has %d after the repair, and had %d", b, victim.host.name, got, want)
		}
	})
}

func (w *world) replica(node string) *storage {
	return w.hosts[slices.IndexFunc(w.hosts, func(h *host) bool { return h.name == node })].replica
}

// checkVerify checks that concurrent writes, crashes and resyncs are never reported as differences.
func (u *user) checkVerify(r *mirror.Record) {
	w := u.storage.host.world
	if r.Verify.Ended != 0 {
		w.reached.verifications++
	}
	if v := r.Verify; v.Differing+v.Repaired > 0 && !w.corrupted && !w.badSectors {
		w.fail("false-difference", "%s reports %+v", u.storage.host.name, v)
	}
}
