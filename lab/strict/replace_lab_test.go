//go:build lab

package strict

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"srr/lab"
)

// spareAddress is where the spare host votes.
const spareAddress = "10.71.9.10"

// startSpare runs a witness on the spare host, with the file that an operator would write there.
func (f *fixture) startSpare() lab.Daemon {
	f.Helper()
	like, err := f.Lab.Daemon(witness)
	f.Must(err)
	path := f.Lab.Path(spare, "srr.yaml")
	f.Must(os.WriteFile(path, fmt.Appendf(nil,
		"cluster: lab\nnode: {name: %[1]s}\nquorum: {voters: {n1: 10.0.0.1, n2: 10.0.0.2, %[1]s: %s}}\npaths: {state: %s, run: /run/srr, pki: %s}\n",
		spare, spareAddress, f.Lab.Path(spare, "state"), f.Lab.Path(spare, "pki")), 0o600))
	d := lab.Daemon{Argv: []string{like.Argv[0], "--config", path}}
	f.Must(f.Lab.StartDaemon(spare, d))
	f.Eventually("the spare witness runs", func() bool { return f.quorum(spare).Witness })
	return d
}

// TestReplace: a witness without power is replaced. Switched on again, it and a server are a
// majority of the former voters, and get no lease.
func TestReplace(t *testing.T) {
	f := newFixture(t, Options{Lease: lease})
	began := time.Now()
	daemon := f.startSpare()
	f.Eventually("all voters answer", func() bool { q := f.quorum(first); return q.Healthy() == 3 })
	f.Must(f.Lab.PowerOff(witness))
	f.ExpectSrrctl(first, 5, "with pi gone", "quorum")
	asked := time.Now()
	f.ExpectSrrctl(first, 0, "the voters are now: cl, n1, n2", "quorum", "replace", "pi", spare+"="+spareAddress)
	f.Logf("replaced after %s", time.Since(asked).Round(time.Millisecond))
	f.ExpectSrrctl(first, 0, "3 of 3 voters answer n1", "quorum")

	f.Must(f.Lab.PowerOn(witness))
	f.Eventually("pi says that it does not vote", func() bool {
		out, code := f.Srrctl(witness, "quorum")
		return code == 5 && strings.Contains(out, "pi does not vote")
	})
	f.Must(errors.Join(f.Lab.KillDaemon(spare), f.Lab.PowerOff(first)))
	time.Sleep(2 * lease) // by then the lease of n1 has ended, and so has the start-up wait of pi
	f.ExpectSrrctl(second, 5, "1 of 3 voters answer n2", "quorum")
	h, err := f.History(Strict)
	f.Must(err)
	if h.Last().Node != first {
		f.Fatalf("it has started with the vote of pi: %s", h)
	}

	f.Must(f.Lab.StartDaemon(spare, daemon)) // this vote is all that n2 has lacked
	f.Eventually("n2 runs it", func() bool { return f.Holder(f.Ctx, Strict) == second })
	h, err = f.Elsewhere(f.Ctx, Strict, first)
	f.Must(err)
	if h.Overlaps() > 0 {
		f.Errorf("it ran twice: %s", h)
	}
	f.Logf("all of this took %s", time.Since(began).Round(time.Second))
}
