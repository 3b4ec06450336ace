package apply

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/service"
)

// journal is a World that logs each call and completes it immediately.
type journal struct {
	core    *node.Node
	now     time.Duration
	lines   []string // of this turn
	turns   []string
	hangs   bool // disk writes do not complete
	route   node.Route
	calls   map[string]node.Call
	records []medium.Record
	wakes   []time.Duration
	checked bool
	web     service.Spec
}

func (j *journal) note(format string, args ...any) {
	j.lines = append(j.lines, fmt.Sprintf(format, args...))
}

func (j *journal) time() node.Now { return node.Now{Boot: j.now, Wall: time.Unix(0, 0).Add(j.now)} }

func (j *journal) Save(saves map[string]node.Saved) func() bool {
	if len(saves) == 0 {
		return nil
	}
	j.note("save %s", strings.Join(slices.Sorted(maps.Keys(saves)), " "))
	return func() bool { return !j.hangs }
}

func (j *journal) Wake(after time.Duration) { j.wakes = append(j.wakes, after) }

func (j *journal) Route(o *node.Output, _ bool) bool {
	w, own := o.Routes["web"]
	if next := (node.Route{Owned: own, Announced: w.Announce}); next != j.route {
		j.route = next
		j.note("route: owned %t, announced %t", own, w.Announce)
		j.core.Step(j.time(), node.Routed{Service: "web", Route: next})
		return true
	}
	return false
}

func (j *journal) Lease(wanted map[service.Unit]node.WantLease) { j.note("lease %d", len(wanted)) }

func (j *journal) Flood(records []medium.Record) {
	for _, r := range records {
		if r.Instance != nil {
			j.note("flood %s", r.Instance.State)
		}
	}
	j.records = records
}

func (j *journal) Call(calls map[string]node.Call) {
	j.calls = calls
	for name, c := range calls {
		j.note("call %s %s", name, c.Primitive)
	}
}

func (j *journal) Check(o *node.Output) {
	if checks := len(o.Checks) > 0; checks != j.checked {
		j.checked = checks
		j.note("check: %t", checks)
	}
}

// alone is a node without neighbors that may run one service.
func alone() (*journal, *Applier) {
	j := &journal{now: time.Hour}
	web := service.Spec{
		Name: "web", Addresses: []netip.Addr{netip.MustParseAddr("10.1.0.1")}, Critical: true, DeadAfter: 7 * time.Second,
		Checking: service.Checking{HasCheck: true, CheckInterval: time.Minute},
		Recovery: service.Recovery{FailureTimeout: time.Minute, FailureMax: time.Hour},
	}
	for p := range service.NumOfAgent {
		web.Primitives[p], web.Timeout[p] = true, time.Minute
	}
	j.web = web
	j.core = node.New(j.time(), node.Options{
		Cluster: "c", Name: "n1", RouterID: 1, Services: []service.Spec{web}, StartCutOff: true, AloneAfter: time.Second,
	})
	return j, New(j.core, j)
}

// turn applies, and lets everything that was asked for succeed within a second.
func (j *journal) turn(t *testing.T, a *Applier) {
	t.Helper()
	if _, ok := a.Apply(j.now); !ok {
		t.Fatal("it does not settle")
	}
	facts := []node.Input{node.Tick{}}
	for _, r := range j.records {
		facts = append(facts, node.Medium{Event: medium.Seen{Record: r}})
	}
	for name, c := range j.calls {
		facts = append(facts, node.Done{Service: name, ID: c.ID, Result: service.Result{Verified: true}})
	}
	if j.checked {
		facts = append(facts, node.Checked{Service: "web", Health: service.Up})
	}
	j.now += time.Second
	j.core.Step(j.time(), facts...)
	j.turns, j.lines = append(j.turns, strings.Join(j.lines, "; ")), nil
}

// TestOrder follows a service's lifecycle, one line per turn. The empty lease set is applied once, since the previous
// srrd may have left a lease.
func TestOrder(t *testing.T) {
	j, a := alone()
	j.core.Step(j.time(), node.Medium{Event: medium.Up{}})
	for range 8 {
		j.turn(t, a)
	}
	if _, err := j.core.Command(j.time(), node.Command{Verb: node.Stop, Unit: j.web.Unit(), Author: "test"}); err != nil {
		t.Fatal(err)
	}
	for range 5 {
		j.turn(t, a)
	}
	want := `save node; lease 0; call web activate
save instance/web; flood active/stopped
save instance/web
save instance/web unit/service/web; flood active/starting
route: owned true, announced false; call web start
save instance/web; flood active/started; check: true
save instance/web; route: owned true, announced true; flood active/started

save instance/web unit/service/web; route: owned true, announced false; flood active/stopping; check: false
call web stop
route: owned false, announced false; save instance/web; flood active/stopped
`
	if diff := cmp.Diff(want, strings.Join(j.turns[:12], "\n")); diff != "" {
		t.Error(diff)
	}
}

// TestSlowDisk: actions that depend on persistent state wait for the disk, with a timeout; others do not wait.
func TestSlowDisk(t *testing.T) {
	j, a := alone()
	j.hangs = true
	j.core.Step(j.time(), node.Medium{Event: medium.Up{}})
	for range 2 {
		j.turn(t, a)
	}
	if len(j.records) > 0 || !slices.Equal(j.wakes, []time.Duration{incarnationWait}) {
		t.Errorf("flooded %d records, to be woken after %s", len(j.records), j.wakes)
	}
	for range 3 { // two seconds have passed
		j.turn(t, a)
	}
	if len(j.records) == 0 || a.Due(j.now) {
		t.Error("the records wait for longer than they may")
	}
	for range 9 {
		if _, ok := a.Apply(j.now); !ok || len(a.starts) > 0 {
			break
		}
		j.turn(t, a)
	}
	if len(a.starts) != 1 || len(j.calls) > 0 || !j.route.Owned || j.wakes[len(j.wakes)-1] != startWait {
		t.Fatalf("start does not wait: %v, or more than that: %+v", j.calls, j.route)
	}
	if a.Due(j.now + startWait - 1) {
		t.Error("it is due too early")
	}
	if !a.Due(j.now + startWait) {
		t.Error("it waits for longer than it may")
	}
	j.hangs = false
	if !a.Due(j.now) {
		t.Error("it waits although the disk has answered")
	}
	if _, ok := a.Apply(j.now); !ok || j.calls["web"].Primitive != service.Start || a.Due(j.now) {
		t.Errorf("it was not called: %v", j.calls)
	}
}

// TestForgottenStart: a cancelled start no longer waits for the disk.
func TestForgottenStart(t *testing.T) {
	j, a := alone()
	j.core.Step(j.time(), node.Medium{Event: medium.Up{}})
	for range 4 {
		j.turn(t, a)
	}
	j.hangs = true
	a.isSettled = func() bool { return !j.hangs }
	a.Apply(j.now)
	if len(a.starts) != 1 {
		t.Fatalf("%d starts wait", len(a.starts))
	}
	if _, err := j.core.Command(j.time(), node.Command{Verb: node.Stop, Unit: j.web.Unit(), Author: "test"}); err != nil {
		t.Fatal(err)
	}
	a.Apply(j.now)
	if len(a.starts) != 0 {
		t.Errorf("%d starts wait", len(a.starts))
	}
}
