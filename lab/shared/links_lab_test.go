//go:build lab

package shared

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"srr/lab/poll"
)

// TestRedundantLinks: a shared cluster gets a second and third network while it runs, and then loses each one in turn.
func TestRedundantLinks(t *testing.T) {
	b := newSharedBed(t, "vlans")
	b.blank(replicas...)
	definitions := func(preference int) string {
		return b.file(b.diskService(), b.ledgerService("ledger", fmt.Sprint("preference: ", preference), "exclusion: strict", preferN1))
	}
	b.change(n1, "config", "apply", definitions(100))
	b.createMirror()
	b.settle(n1, "ledger")
	w := b.startWriter()

	b.ExpectSrrctl(n2, refused, "both have the address 10.71.1.2", "node", "links", n1, "10.71.1.2", "--yes")
	for k, host := range servers {
		b.change(n2, "node", "links", host, fmt.Sprint("10.71.2.", k+1), fmt.Sprint("10.71.3.", k+1))
	}
	b.awaitCurrent(servers...)
	b.Must(poll.Sleep(b.Ctx, 2*time.Second)) // each process binds its new addresses within a second
	losses := func() int { return strings.Count(b.run(n2, "events", "--all"), "cannot be reached") }
	before := losses()

	for network := range 3 {
		drop := func(dropped bool) {
			for _, host := range servers {
				b.Must(b.Lab.Drop(host, fmt.Sprint("eth", network), dropped))
			}
		}
		when := fmt.Sprint("without network ", network+1)
		drop(true)
		b.AwaitSrrctl(n2, fmt.Sprintf("n1 is unreachable at 10.71.%d.1, and has 2 of 3 links left", network+1), "status")
		if r := b.change(n3, "config", "apply", definitions(101+network)); len(r.Absent) > 0 {
			t.Errorf("%s, a change has missed %v", when, r.Absent)
		}
		b.AwaitSrrctl(n1, "[UU]", "show", "disk")
		w.requireUninterrupted(when)
		b.requireOneRun(when, "ledger")
		drop(false)
		b.Eventually("the end of the warning", func() bool { return !strings.Contains(b.run(n2, "status"), "links left") })
	}
	if losses() != before {
		t.Errorf("a node was lost:\n%s", b.run(n2, "events", "--all"))
	}
	w.stop()
	w.requireAllWrites()
}
