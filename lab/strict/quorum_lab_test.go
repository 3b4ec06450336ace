//go:build lab

package strict

import (
	"encoding/json"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/lab/labtest"
)

func (f *fixture) quorum(host string) (q api.Quorum) {
	f.Helper()
	if out, code := f.Srrctl(host, "quorum", "-o", "json"); json.Unmarshal([]byte(out), &q) != nil {
		f.Logf("%s: exit %d: %s", host, code, out)
	}
	return q
}

// TestQuorum: an operator sees the voters and the lease holder, ends the lease of a powered-off holder, and readmits a
// voter that has lost its state.
func TestQuorum(t *testing.T) {
	f := newFixture(t, Options{})
	for _, host := range []string{first, second, witness} {
		f.Eventually("all voters answer "+host, func() bool { q := f.quorum(host); return q.Reached && q.Healthy() == 3 })
	}
	if q := f.quorum(second); q.Loss != "any one may fail" || len(q.Leases) != 1 || q.Leases[0].Holder != first || q.Voters[2].RoundTripSeconds < 0.1 {
		t.Errorf("%+v", q)
	}
	if q := f.quorum(first); time.Until(q.Leases[0].Until) < 5*time.Second {
		t.Errorf("%+v", q)
	}
	for _, c := range [][2]string{
		{"quorum set n1 n2", "two voters"}, {"quorum replace n9 n1", "n9 is not a voter"}, {"quorum replace pi x", "x=ADDRESS"},
	} {
		if out, code := f.Srrctl(second, strings.Fields(c[0])...); code != 4 || !strings.Contains(out, c[1]) {
			t.Errorf("%s: exit %d: %s", c[0], code, out)
		}
	}
	labtest.Run(f, "holder without power", testConfirmed)
	labtest.Run(f, "voter without its state", testLostVoter) // afterwards voters keep their promises for a while
	labtest.Run(f, "most voters lost", testRecover)
	labtest.Run(f, "witness that cannot write", testUnwritable)
}

// testUnwritable: the servers learn of it although no lease changes hands, and the service keeps running.
func testUnwritable(f *fixture) {
	protection := func() api.Verdict {
		var status struct{ Snapshot api.Snapshot }
		out, _ := f.Srrctl(first, "status", "-o", "json")
		f.Must(json.Unmarshal([]byte(out), &status))
		svc, err := status.Snapshot.FindService(Strict)
		f.Must(err)
		return *svc.Protected
	}
	f.Eventually("it is protected", func() bool { return protection().Answer == api.AnswerYes })
	f.Must(f.Lab.PowerOff(witness)) // its first test write is at the start
	blocked := f.Lab.Path(witness, "state/votes/write-test")
	f.Must(errors.Join(os.RemoveAll(blocked), os.Mkdir(blocked, 0o700), f.Lab.PowerOn(witness)))
	for _, c := range [][3]string{
		{second, "status", "voter pi cannot write"},
		{first, "quorum", "while pi cannot write, the loss of n1 or n2 stops " + Strict},
		{witness, "quorum", "Alarm voter: voter pi cannot write"},
		{second, "survives", Strict + ": n1: it reaches no majority"},
	} {
		f.Eventually(c[1]+" on "+c[0]+" says so", func() bool { out, _ := f.Srrctl(c[0], c[1]); return strings.Contains(out, c[2]) })
	}
	f.Eventually("it runs unprotected", func() bool { return protection().Cause == api.CauseQuorum })
}

// testRecover: two of three machines are presumed lost. The third continues alone once an operator has said so; then
// the two return after all.
func testRecover(f *fixture) {
	f.Must(errors.Join(f.Lab.PowerOff(second), f.Lab.PowerOff(witness)))
	const lost = "n2, pi are lost for ever"
	recovery := []string{"quorum", "recover", "--longest-lease", "10s"}
	f.Eventually("it is asked back", func() bool {
		out, code := f.Srrctl(first, recovery...)
		return code == 4 && strings.Contains(out, "start after 11s") && strings.Contains(out, `"`+lost)
	})
	began := time.Now()
	out, code := f.Srrctl(first, append(recovery, "--confirm", lost)...)
	f.Logf("%sexit %d after %s", out, code, time.Since(began).Round(time.Millisecond))
	if code != 0 {
		f.Fatal("it is not done")
	}
	f.Eventually("the service runs", func() bool { return f.Holder(f.Ctx, Strict) == first })
	f.Logf("it runs after %s", time.Since(began).Round(time.Millisecond))

	f.Must(errors.Join(f.Lab.PowerOn(second), f.Lab.PowerOn(witness)))
	f.Eventually("they know that they do not vote", func() bool {
		return len(f.quorum(second).Voters) == 1 && len(f.quorum(witness).Voters) == 1
	})
	if out, code := f.Srrctl(second, "quorum", "set", first, second, witness); code != 0 {
		f.Errorf("exit %d: %s", code, out)
	}
	f.Eventually("three vote again", func() bool { q := f.quorum(first); return q.Healthy() == 3 })
	h, err := f.History(Strict)
	f.Must(err)
	if h.Overlaps() > 0 || h.Last().Node != first {
		f.Errorf("it ran twice, or was interrupted: %s", h)
	}
}

func testLostVoter(f *fixture) {
	f.Must(f.Lab.PowerOff(witness))
	f.Must(os.RemoveAll(f.Lab.Path(witness, "state")))
	f.Eventually("the loss is seen", func() bool {
		return strings.Contains(f.quorum(first).Loss, "with pi gone, the loss of n1 or n2 stops ledger")
	})
	f.Eventually("the alarm", func() bool {
		out, _ := f.Srrctl(first, "status")
		return strings.Contains(out, "voter pi does not answer this node")
	})
	f.Must(f.Lab.PowerOn(witness))
	f.Eventually("it is a stranger", func() bool {
		return strings.Contains(f.quorum(second).Voters[2].Fault, "srrctl quorum replace pi pi")
	})
	began := time.Now()
	out, code := f.Srrctl(second, "quorum", "replace", "pi", "pi")
	f.Logf("%sexit %d after %s", out, code, time.Since(began).Round(time.Millisecond))
	if code != 0 || time.Since(began) > 2*time.Second {
		f.Error("it is not let in soon")
	}
	f.Eventually("it votes again", func() bool { q := f.quorum(first); return q.Set == 2 && q.Healthy() == 3 })
}

func testConfirmed(f *fixture) {
	holder := f.Holder(f.Ctx, Strict)
	next := other(holder)
	f.Must(f.Lab.PowerOff(holder))
	waits := holder + "'s lease, "
	f.Eventually("the next node waits", func() bool {
		out, _ := f.Srrctl(next, "status")
		return strings.Contains(out, waits) && strings.Contains(out, "srrctl confirm-stopped "+holder+" "+Strict)
	})
	for _, command := range []string{"explain " + Strict, "quorum", "services"} {
		if out, _ := f.Srrctl(next, strings.Fields(command)...); !strings.Contains(out, waits) {
			f.Errorf("%s does not say what it waits for:\n%s", command, out)
		}
	}
	began := time.Now()
	out, code := f.Srrctl(next, "confirm-stopped", holder, Strict, "--yes")
	if code != 0 || !strings.Contains(out, waits[:len(waits)-2]+" of "+Strict+" has ended") {
		f.Errorf("exit %d: %s", code, out)
	}
	_, err := f.Elsewhere(f.Ctx, Strict, holder)
	f.Must(err)
	f.Logf("%staken over after %s", out, time.Since(began).Round(time.Millisecond))
	if time.Since(began) > 2*time.Second {
		f.Error("it was not taken over at once")
	}
	f.Must(f.Lab.PowerOn(holder))
	f.Eventually("all voters answer again", func() bool { q := f.quorum(next); return q.Healthy() == 3 })
}
