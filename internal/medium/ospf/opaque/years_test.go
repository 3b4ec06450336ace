package opaque

import (
	"testing"
	"time"

	"srr/internal/base/seedtest"
	"srr/internal/medium"
)

// TestRunsForYears: a node originates more versions than there are opaque IDs. The IDs are reused, and no state of old
// versions remains, whichever notifications ospfd sends.
func TestRunsForYears(t *testing.T) {
	seedtest.Long(t)
	for _, terse := range []bool{false, true} {
		o := newRandomOspfd(1, terse)
		o.refuse = false
		o.connect()
		o.settle()
		var early, late int
		for n := range 1<<16 + 1<<12 {
			o.counter++
			r := record(self, o.incarnation, o.counter)
			r.Instance, r.Node = nil, &medium.Node{Name: "n"}
			o.wanted = []medium.Record{r}
			o.c.Set(o.now, o.wanted)
			o.settle()
			o.now = o.now.Add(400 * time.Millisecond)
			late = max(late, o.remembered())
			if n == 1<<12 {
				early, late = late, 0
			}
		}
		if o.refused != nil {
			t.Errorf("terse %v: %v", terse, o.refused)
		}
		if late > early+early/10 {
			t.Errorf("terse %v: it remembers %d things, and %d at first", terse, late, early)
		}
		o.settle()
		if err := o.calm(); err != nil {
			t.Errorf("terse %v: %v", terse, err)
		}
		t.Logf("terse %v: it remembers %d things at most", terse, late)
	}
}

// remembered counts what the core keeps about LSAs.
func (o *randomOspfd) remembered() int {
	r, b, d := o.c.ring, o.c.outbox, o.c.db
	return len(r.held) + len(r.copies) + len(r.freed) +
		len(b.sent) + len(b.current) + len(b.asked) + len(b.flushes) + b.again.Len() + b.leaving.Len() +
		len(d.lsas) + len(d.leaving) + len(d.leaves) + len(d.newest) + len(d.absent)
}
