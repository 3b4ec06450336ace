package daemon

import (
	"context"
	"maps"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"srr/internal/enforcer"
	"srr/internal/journal"
	"srr/internal/lease"
	"srr/internal/node"
	"srr/internal/service"
)

// TestTooLateToAdopt: srrd is there again when the fence is ending a service already. It must not be
// told to stop that, since another node may start the service now.
func TestTooLateToAdopt(t *testing.T) {
	l := &leases{toEnd: ending(map[string]enforcer.Unit{"ledger": {}}), guarded: map[string]lease.Status{}}
	over := lease.Deadlines{Stop: time.Second, Kill: 2 * time.Second, Reset: 3 * time.Second, End: 4 * time.Second}
	l.adopt(time.Minute, &enforcer.Unit{Name: "ledger", At: over, Done: enforcer.Killed, Text: `{"Epochs":{"ledger":3}}`})
	l.adopt(time.Minute, &enforcer.Unit{Name: "gone", At: over, Systemd: []string{"gone.service"}})
	for _, name := range []string{"ledger", "gone"} {
		if s := l.guarded[name]; s.Held || s.Deadlines != over {
			t.Errorf("%s: %+v", name, s)
		}
	}
}

func ending(units map[string]enforcer.Unit) *toEnd {
	e := &toEnd{units: units, keys: map[string]service.Unit{}, left: map[string]enforcer.Unit{}, has: map[string]bool{}}
	for _, u := range units {
		e.note(&u)
	}
	return e
}

// TestMissingInTheFile: what a former srrd has started under a lease the fence goes on to guard, also if the
// file names it no more, or only others of its group; unless it is now a service of another kind.
func TestMissingInTheFile(t *testing.T) {
	named := func(names ...string) enforcer.Unit { return enforcer.Unit{Systemd: names} }
	held := lease.Status{Held: true, Epochs: map[string]uint64{"disk": 1, "sql": 2}}
	e := ending(map[string]enforcer.Unit{"group/db": named("disk")})
	e.left["group/db"], e.left["ledger"] = named("disk", "sql", "mail"), named("ledger")
	e.has["mail"] = true
	check := func() {
		t.Helper()
		if u := e.of("group/db", &held); !slices.Equal(u.Systemd, []string{"disk", "sql"}) || !strings.Contains(u.Text, `"sql":2`) {
			t.Errorf("%+v", u)
		}
		if u := e.of("ledger", &held); !slices.Equal(u.Systemd, []string{"ledger"}) || u.Name != "ledger" {
			t.Errorf("%+v", u)
		}
	}
	check()
	next := ending(map[string]enforcer.Unit{"group/db": named("disk")})
	next.follow(e, map[string]lease.Status{"group/db": held, "ledger": held})
	e = next
	check()
}

// TestOvertakenOrphan: only the fence can end a service that has left the file, and does so at once.
func TestOvertakenOrphan(t *testing.T) {
	held := lease.Status{Held: true, Deadlines: lease.Deadlines{Stop: time.Minute, Kill: 2 * time.Minute}}
	configured := enforcer.Unit{Systemd: []string{"mail.service"}}
	l := &leases{toEnd: ending(map[string]enforcer.Unit{"mail": configured}), guarded: map[string]lease.Status{"mail": held, "ledger": held}}
	l.left["mail"], l.left["ledger"] = configured, enforcer.Unit{Systemd: []string{"ledger.service"}}
	for name, kill := range map[string]time.Duration{"mail": held.Deadlines.Kill, "ledger": time.Second} {
		changed := l.expireOrphans(time.Second, name)
		s := l.guarded[name]
		if at := l.of(name, &s).At; at.Kill != kill || changed != (name == "ledger") {
			t.Errorf("%s: %+v, changed %v", name, at, changed)
		}
	}
}

// TestAnotherGroupInTheFile: srrd is started again with a file in which what runs belongs to other groups.
// Each service goes on under its lease, which ends no later than it was to.
func TestAnotherGroupInTheFile(t *testing.T) {
	at := func(s time.Duration) lease.Deadlines {
		s *= time.Second
		return lease.Deadlines{Stop: s + 5*time.Second, Kill: s + 8*time.Second, Reset: s + 9*time.Second, End: s + 10*time.Second}
	}
	named := func(names ...string) enforcer.Unit { return enforcer.Unit{Systemd: names} }
	l := &leases{
		toEnd:   ending(map[string]enforcer.Unit{"group books": named("disk", "ledger"), "sql": named("sql"), "group post": named("mail")}),
		guarded: map[string]lease.Status{}, holdings: lease.NewManager(0, lease.NewProposer("n1", 1, lease.Set{}), nil, 10*time.Second),
	}
	l.named = map[string]string{"disk": "group books", "ledger": "group books", "sql": "sql", "mail": "group post"}
	for _, u := range l.regrouped([]enforcer.Unit{
		{Name: "ledger", At: at(2), Systemd: []string{"ledger"}, Text: `{"Epochs":{"ledger":3}}`},
		{Name: "group db", At: at(1), Systemd: []string{"disk", "gone", "sql"}, Text: `{"Epochs":{"disk":4,"gone":5,"sql":6}}`},
		{Name: "sql", Text: `{"Epochs":{"sql":1}}`},
		{Name: "mail", At: at(-6), Done: enforcer.Killed, Systemd: []string{"mail"}, Text: `{"Epochs":{"mail":7}}`},
	}) {
		l.adopt(3*time.Second, &u)
	}
	l.holdings.Set(3*time.Second, map[string]lease.Want{
		"group books": {Services: []string{"disk", "ledger"}}, "sql": {Services: []string{"sql"}},
		"group db": {Services: []string{"gone"}, NoReacquire: true}, "group post": {Services: []string{"mail"}},
	})
	l.holdings.Changes(3 * time.Second)
	adopted := at(1)
	adopted.Stop = adopted.Kill // the new srrd has until then to renew
	for name, epochs := range map[string]map[string]uint64{"group books": {"disk": 4, "ledger": 3}, "sql": {"sql": 6}, "group db": {"gone": 5}} {
		if s := l.holdings.Statuses()[name]; !s.Held || !maps.Equal(s.Epochs, epochs) || s.Deadlines != adopted {
			t.Errorf("the lease of %s: %+v", name, s)
		}
		s := l.guarded[name]
		for service := range epochs {
			if u := l.of(name, &s); u.At != adopted || !slices.Contains(u.Systemd, service) {
				t.Errorf("%s is not guarded: %+v", service, u)
			}
		}
	}
	if s := l.guarded["group post"]; s.Held || s.Deadlines != at(-6) {
		t.Errorf("the fence does not go on to end mail: %+v", s)
	}
}

// TestFenceIsLate: what happens to a lease before the fence has it, the core hears after that. It would
// start the service unguarded, and take an old word for the last one.
func TestFenceIsLate(t *testing.T) {
	var told []node.Lease
	l := &leases{toEnd: ending(nil), council: newCouncil(), send: func(in node.Input) { told = append(told, in.(node.Leased).Lease) }}
	l.waiting = []lease.Change{{Unit: "ledger", Status: lease.Status{Held: true}}}
	l.tellGuarded(lease.Change{Unit: "ledger", Status: lease.Status{Held: true, Ending: true}})
	if told != nil {
		t.Errorf("too early: %+v", told)
	}
	l.armed(nil)
	if len(told) != 1 || !told[0].Ending {
		t.Errorf("%+v", told)
	}
}

// TestFenceAt: what srrd is stopping in order, the fence leaves alone until it has to be killed.
func TestFenceAt(t *testing.T) {
	s := lease.Status{Held: true, Deadlines: lease.Deadlines{Stop: 5, Kill: 8, End: 10}}
	if at := fenceAt(&s); at != s.Deadlines {
		t.Error(at)
	}
	if s.Ending = true; fenceAt(&s).Stop != s.Deadlines.Kill {
		t.Error(fenceAt(&s))
	}
}

// TestAnswersAtTheEnd count for as long as leases are renewed, which is longer than srrd decides anything.
func TestAnswersAtTheEnd(t *testing.T) {
	voters := []lease.Member{{Node: "n2"}}
	l := &leases{council: newCouncil(), holdings: lease.NewManager(0, lease.NewProposer("n1", 1, lease.Set{Version: 1, Members: voters}), voters, time.Minute)}
	ctx, end := context.WithCancel(t.Context())
	go func() { (<-l.council.asked)(time.Hour) }()
	l.heard(ctx, "n2", []lease.Response{{Verdict: lease.Yes}})
	if !l.holdings.HasQuorum(time.Hour) {
		t.Error("an answer is lost")
	}
	end()
	l.heard(ctx, "n2", []lease.Response{{Verdict: lease.Yes}}) // and nobody hangs
}

// TestDiskHangs: what runs is not ended because the state cannot be saved, only if the disk is silent.
func TestDiskHangs(t *testing.T) {
	for _, c := range []struct {
		disk journal.Status
		want bool
	}{
		{journal.Status{}, false},
		{journal.Status{PendingSince: time.Now()}, false},
		{journal.Status{PendingSince: time.Now().Add(-time.Minute)}, true},
		{journal.Status{PendingSince: time.Now().Add(-time.Minute), Err: syscall.ENOSPC}, false},
	} {
		l := &leases{length: 10 * time.Second, disk: func() journal.Status { return c.disk }}
		if l.diskHangs() != c.want {
			t.Errorf("%+v: want %t", c.disk, c.want)
		}
	}
}

// TestAwaitLease: srrd has slept since it decided to start a service. That waits until the lease is renewed,
// or until srrd has noticed that it was not.
func TestAwaitLease(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	asked := 0
	at := func(first, later time.Duration) func() lease.Deadlines {
		asked = 0
		return func() lease.Deadlines {
			if asked++; asked < 3 {
				return lease.Deadlines{Stop: first}
			}
			return lease.Deadlines{Stop: later}
		}
	}
	now := bootTime()
	if err := awaitLease(ctx, at(now+time.Hour, 0)); err != nil || asked != 1 {
		t.Errorf("a lease that lasts: %v after %d looks", err, asked)
	}
	if err := awaitLease(ctx, at(now, now+time.Hour)); err != nil || asked != 3 {
		t.Errorf("a lease that is renewed: %v after %d looks", err, asked)
	}
	cancel()
	if err := awaitLease(ctx, at(now, now)); err == nil {
		t.Error("a service is started whose lease has ended")
	}
}
