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
	f.must(err)
	path := f.Lab.Path(spare, "srr.yaml")
	f.must(os.WriteFile(path, fmt.Appendf(nil,
		"cluster: lab\nnode: {name: %[1]s}\nquorum: {voters: {n1: 10.0.0.1, n2: 10.0.0.2, %[1]s: %s}}\npaths: {state: %s, run: /run/srr, pki: %s}\n",
		spare, spareAddress, f.Lab.Path(spare, "state"), f.Lab.Path(spare, "pki")), 0o600))
	d := lab.Daemon{Argv: []string{like.Argv[0], "--config", path}}
	f.must(f.Lab.StartDaemon(spare, d))
	f.eventually("the spare witness runs", func() bool { return f.quorum(spare).Witness })
	return d
}

// says demands an exit code and some words of a command.
func (f *fixture) says(host, command string, code int, words string) {
	f.Helper()
	if out, got := f.srrctl(host, strings.Fields(command)...); got != code || !strings.Contains(out, words) {
		f.Fatalf("%s on %s: exit %d, want %d and %q:\n%s", command, host, got, code, words, out)
	}
}

// TestReplace: a witness without power is replaced. Switched on again, it and a server are a
// majority of the former voters, and get no lease.
func TestReplace(t *testing.T) {
	f := newFixture(t, Options{Lease: lease})
	began := time.Now()
	daemon := f.startSpare()
	f.eventually("all voters answer", func() bool { q := f.quorum(first); return q.Healthy() == 3 })
	f.must(f.Lab.PowerOff(witness))
	f.says(first, "quorum", 5, "with pi gone")
	asked := time.Now()
	f.says(first, "quorum replace pi "+spare+"="+spareAddress, 0, "the voters are now: cl, n1, n2")
	f.Logf("replaced after %s", time.Since(asked).Round(time.Millisecond))
	f.says(first, "quorum", 0, "3 of 3 voters answer n1")

	f.must(f.Lab.PowerOn(witness))
	f.eventually("pi says that it does not vote", func() bool {
		out, code := f.srrctl(witness, "quorum")
		return code == 5 && strings.Contains(out, "pi does not vote")
	})
	f.must(errors.Join(f.Lab.KillDaemon(spare), f.Lab.PowerOff(first)))
	time.Sleep(2 * lease) // by then the lease of n1 has ended, and all that pi waits for after its start
	f.says(second, "quorum", 5, "1 of 3 voters answer n2")
	h, err := f.History(Strict)
	f.must(err)
	if h.Last().Node != first {
		f.Fatalf("it has started with the vote of pi: %s", h)
	}

	f.must(f.Lab.StartDaemon(spare, daemon)) // this vote is all that n2 has lacked
	f.eventually("n2 runs it", func() bool { return f.Holder(f.ctx, Strict) == second })
	h, err = f.Elsewhere(f.ctx, Strict, first)
	f.must(err)
	if h.Twice() > 0 {
		f.Errorf("it ran twice: %s", h)
	}
	f.Logf("all of this took %s", time.Since(began).Round(time.Second))
}
