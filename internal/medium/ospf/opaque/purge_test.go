package opaque

import (
	"maps"
	"slices"
	"testing"
	"time"

	"srr/internal/base/seedtest"
	"srr/internal/medium"
)

// TestPurgedForTenMinutes: an insider purges all of this node's LSAs each second for ten minutes. ospfd notifies that,
// and half of the time re-originates each LSA a moment later. No record is missing for as long as the other nodes'
// timeout (7 s).
func TestPurgedForTenMinutes(t *testing.T) {
	seedtest.Long(t)
	const enough = 2500 * time.Millisecond
	for seed := range uint64(8) {
		o := newRandomOspfd(seed, seed >= 4)
		o.connect()
		if err := o.calm(); err != nil {
			t.Fatal(err)
		}
		given := map[Name]bool{}
		seen, longest, purged := map[medium.Key]time.Time{}, time.Duration(0), 0
		for range 600 {
			var taken []LSA
			for k, l := range o.there {
				if k.Author == self {
					o.purge(k)
					if !given[k] {
						given[k], taken = true, append(taken, l)
					}
					purged++
				}
			}
			for tick := range 100 {
				if tick == 30 && seed%2 == 0 {
					for _, l := range taken {
						o.show(l)
					}
				}
				o.settle()
				for key := range o.flooded() {
					if last, ok := seen[key]; ok {
						longest = max(longest, o.now.Sub(last))
					}
					seen[key] = o.now
				}
				o.now = o.now.Add(10 * time.Millisecond)
			}
		}
		for key, last := range seen {
			if gone := o.now.Sub(last); gone > enough {
				t.Errorf("seed %d: %q is missing for %s at the end", seed, key.Service, gone)
			}
		}
		t.Logf("seed %d: %d LSAs were purged; none was missing for longer than %s", seed, purged, longest)
		if purged < 600 || longest > enough || len(seen) != len(o.wanted) {
			t.Errorf("seed %d: %d LSAs were purged, missing for %s, %d records of %d", seed, purged, longest, len(seen), len(o.wanted))
		}
		o.settle()
		if err := o.calm(); err != nil {
			t.Errorf("seed %d, afterwards: %v", seed, err)
		}
	}
}

// settle runs ospfd and the core until both are idle.
func (o *randomOspfd) settle() {
	o.step()
	for len(o.asked)+len(o.answers)+len(o.notes) > 0 {
		o.serve()
		o.deliver()
		o.step()
	}
}

// flooded are the records of this node that are in the database.
func (o *randomOspfd) flooded() map[medium.Key]bool {
	out := map[medium.Key]bool{}
	for k, l := range o.there {
		if r, err := medium.Decode("lab", self, l.Payload); k.Author == self && err == nil {
			out[r.Key()] = true
		}
	}
	return out
}

// TestRefreshIsNoPurge: ospfd's refresh every half hour causes no re-origination. A second new instance within seconds
// means a purge.
func TestRefreshIsNoPurge(t *testing.T) {
	for _, terse := range []bool{false, true} {
		o := newRandomOspfd(1, terse)
		o.refuse = false
		o.connect()
		pass := func(d time.Duration) {
			for end := o.now.Add(d); o.now.Before(end); o.now = o.now.Add(time.Second) {
				o.settle()
			}
		}
		pass(time.Minute)
		giveOut := func() (originated int) {
			before := maps.Clone(o.there)
			for k, l := range before {
				if k.Author == self {
					o.show(l)
				}
			}
			pass(2 * time.Second)
			for k := range o.there {
				if _, old := before[k]; !old {
					originated++
				}
			}
			return originated
		}
		for range 3 {
			pass(30 * time.Minute)
			if n := giveOut(); n != 0 {
				t.Errorf("%d records are originated again after a refresh", n)
			}
		}
		pass(5 * time.Second)
		if n := giveOut(); n != len(o.wanted) {
			t.Errorf("%d of %d records are originated again after a purge", n, len(o.wanted))
		}
	}
}

// TestPurgedOften: ospfd reports twenty times a second that it re-originated everything, as FRR 10.3 does under purges
// with growing sequence numbers. Each record keeps getting fresh IDs, and an unpurged one soon after the attack ends.
func TestPurgedOften(t *testing.T) {
	for _, terse := range []bool{false, true} {
		o := newRandomOspfd(1, terse)
		o.refuse = false
		o.connect()
		pass := func(d time.Duration) {
			for end := o.now.Add(d); o.now.Before(end); o.now = o.now.Add(10 * time.Millisecond) {
				o.settle()
			}
		}
		pass(time.Minute)
		names := map[medium.Key]map[Name]bool{}
		for range 20 * 30 {
			there := maps.Clone(o.there)
			for _, k := range slices.SortedFunc(maps.Keys(there), Name.compare) {
				l := there[k]
				if r, err := medium.Decode("lab", self, l.Payload); k.Author == self && err == nil {
					if names[r.Key()] == nil {
						names[r.Key()] = map[Name]bool{}
					}
					names[r.Key()][k] = true
					o.show(l)
				}
			}
			pass(50 * time.Millisecond)
		}
		pass(2 * time.Second)
		fresh := map[medium.Key]bool{}
		for k, l := range o.there {
			if r, err := medium.Decode("lab", self, l.Payload); k.Author == self && err == nil && !names[r.Key()][k] {
				fresh[r.Key()] = true
			}
		}
		for key, had := range names {
			if len(had) < 10 || !fresh[key] {
				t.Errorf("%q had %d IDs in 30 s, and afterwards one that nobody had purged: %v", key.Service, len(had), fresh[key])
			}
		}
		if len(names) != len(o.wanted) {
			t.Errorf("%d records of %d", len(names), len(o.wanted))
		}
	}
}
