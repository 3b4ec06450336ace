package lease

import (
	"testing"
	"time"
)

// TestLiar: a voter that reports impossible numbers does not exhaust the counters. The others keep granting leases, and
// as many numbers remain afterwards as before.
func TestLiar(t *testing.T) {
	for name, lie := range map[string]func(a *Response){
		"a ballot":     func(a *Response) { a.Verdict, a.Ballot = Preempted, Ballot{maxNumber - 1, "n1"} },
		"a higher one": func(a *Response) { a.Ballot.Counter += 1 << 50 },
		"a record": func(a *Response) {
			for i := range a.Entries {
				a.Entries[i].Record = Record{Ballot: Ballot{maxNumber - 2, "n1"}, Revision: maxNumber, Epoch: maxNumber - 1, Holder: "n1"}
			}
		},
		"an epoch": func(a *Response) {
			for i := range a.Entries {
				a.Entries[i].Record.Epoch = maxNumber - 1
			}
		},
		"a revision": func(a *Response) {
			for i := range a.Entries {
				a.Entries[i].Record.Revision = maxNumber
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := newTestCluster(t)
			b.pass(time.Second)
			b.corrupt = lie
			for i := range 20 {
				next := []string{"n2", "pi"}[i%2]
				b.want(next, true)
				b.pass(3 * time.Second)
				if !b.status[next]["db"].Held {
					t.Errorf("%s does not get it: %+v", next, b.status[next]["db"])
				}
				b.drop(next)
				b.pass(time.Second)
			}
			for _, s := range b.voters["n2"].Entries() {
				if s.Promised.Counter > 1<<40 || s.Record.Epoch > 1<<40 || s.Record.Revision > 1<<40 {
					t.Errorf("%+v", s)
				}
			}
		})
	}
}
