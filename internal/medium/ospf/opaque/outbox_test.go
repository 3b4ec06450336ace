package opaque

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"srr/internal/medium"
	"srr/internal/service"
)

// BenchmarkTakeOver1000 measures the flooding of a node that takes over 1,000 services, with an instant ospfd: each
// record is changed, acknowledged and echoed, and its predecessor is flushed two seconds later.
func BenchmarkTakeOver1000(b *testing.B) {
	o := newRandomOspfd(1, false)
	o.refuse = false
	o.connect()
	if err := o.calm(); err != nil {
		b.Fatal(err)
	}
	node := o.wanted[slices.IndexFunc(o.wanted, func(r medium.Record) bool { return r.Node != nil })]
	for b.Loop() {
		o.wanted = []medium.Record{node}
		for i := range 1000 {
			o.counter++
			r := record(self, o.incarnation, o.counter)
			r.Instance.Service, r.Instance.State = fmt.Sprintf("service-%d", i), service.Starting
			o.wanted = append(o.wanted, r)
		}
		o.c.Set(o.now, o.wanted)
		for end := o.now.Add(10 * time.Second); o.now.Before(end); o.now = o.c.Deadline(o.now) {
			for o.step(); len(o.asked)+len(o.answers)+len(o.notes) > 0; o.step() {
				o.serve()
				o.deliver()
			}
		}
	}
	if err := o.floodsAll(); err != nil {
		b.Fatal(err)
	}
}
