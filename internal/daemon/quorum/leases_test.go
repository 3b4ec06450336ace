package quorum

import (
	"context"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/base/clock"
	"srr/internal/config"
	"srr/internal/daemon/subsystem/subsystemtest"
	"srr/internal/fencing/enforcer"
	"srr/internal/lease"
	"srr/internal/lease/driver"
	"srr/internal/platform"
)

// TestMissingInTheFile: the enforcer keeps covering a service that an earlier srrd started under a lease, even if it is
// no longer configured, or only other members of its group are. The exception is a service that is now configured as
// not strict.
func TestMissingInTheFile(t *testing.T) {
	named := func(names ...string) enforcer.Unit { return enforcer.Unit{Systemd: names} }
	held := driver.Enforced{Epochs: map[string]uint64{"disk": 1, "sql": 2}}
	e := listOf(map[string]enforcer.Unit{"group/db": named("disk")})
	e.left["group/db"], e.left["ledger"] = named("disk", "sql", "mail"), named("ledger")
	e.owned["mail"] = true
	check := func() {
		t.Helper()
		if u := e.unit("group/db", held); !slices.Equal(u.Systemd, []string{"disk", "sql"}) || !strings.Contains(u.Text, `"sql":2`) {
			t.Errorf("%+v", u)
		}
		if u := e.unit("ledger", held); !slices.Equal(u.Systemd, []string{"ledger"}) || u.Name != "ledger" {
			t.Errorf("%+v", u)
		}
	}
	check()
	next := listOf(map[string]enforcer.Unit{"group/db": named("disk")})
	next.inherit(e, map[string]driver.Enforced{"group/db": held, "ledger": held})
	e = next
	check()
}

// TestAnotherGroupInTheFile: srrd restarts with a configuration in which running services have changed groups. Each
// service keeps its lease, whose deadlines are not extended.
func TestAnotherGroupInTheFile(t *testing.T) {
	at := func(s time.Duration) lease.Deadlines {
		s *= time.Second
		return lease.Deadlines{Stop: s + 5*time.Second, Kill: s + 8*time.Second, Reset: s + 9*time.Second, End: s + 10*time.Second}
	}
	named := func(names ...string) enforcer.Unit { return enforcer.Unit{Systemd: names} }
	k := listOf(map[string]enforcer.Unit{"group books": named("disk", "ledger"), "sql": named("sql"), "group post": named("mail")})
	k.unitOf = map[string]string{"disk": "group books", "ledger": "group books", "sql": "sql", "mail": "group post"}
	l, e := startLeases(t, 3*time.Second, k, []enforcer.Unit{
		{Name: "ledger", At: at(2), Systemd: []string{"ledger"}, Text: `{"Epochs":{"ledger":3}}`},
		{Name: "group db", At: at(1), Systemd: []string{"disk", "gone", "sql"}, Text: `{"Epochs":{"disk":4,"gone":5,"sql":6}}`},
		{Name: "sql", Text: `{"Epochs":{"sql":1}}`},
		{Name: "mail", At: at(-6), Done: enforcer.Killed, Systemd: []string{"mail"}, Text: `{"Epochs":{"mail":7}}`},
	})
	l.manager.Set(3*time.Second, map[string]lease.Want{
		"group books": {Services: []string{"disk", "ledger"}}, "sql": {Services: []string{"sql"}},
		"group db": {Services: []string{"gone"}, NoReacquire: true}, "group post": {Services: []string{"mail"}},
	})
	l.manager.Changes(3 * time.Second)
	adopted := at(1)
	adopted.Stop = adopted.Kill // the new srrd has until then to renew
	for name, epochs := range map[string]map[string]uint64{"group books": {"disk": 4, "ledger": 3}, "sql": {"sql": 6}, "group db": {"gone": 5}} {
		if s := l.manager.Statuses()[name]; !s.Held || !maps.Equal(s.Epochs, epochs) || s.Deadlines != adopted {
			t.Errorf("the lease of %s: %+v", name, s)
		}
		for service := range epochs {
			if u := e.units[name]; u.At != adopted || !slices.Contains(u.Systemd, service) {
				t.Errorf("%s is not guarded: %+v", service, u)
			}
		}
	}
	if s := e.units["group post"]; decodeEpochs(s.Text) != nil || s.At != at(-6) {
		t.Errorf("the enforcer does not go on to end mail: %+v", s)
	}
}

// TestAwaitLease: srrd was paused after it decided to start a service. The start waits until the lease is renewed, or
// until srrd notices its loss.
func TestAwaitLease(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	asked := 0
	at := func(first, later time.Duration) func() lease.Deadlines {
		asked = 0
		return func() lease.Deadlines {
			asked++
			if asked < 3 {
				return lease.Deadlines{Stop: first}
			}
			return lease.Deadlines{Stop: later}
		}
	}
	now := clock.SinceBoot()
	if err := awaitLease(ctx, clock.SinceBoot, at(now+time.Hour, 0)); err != nil || asked != 1 {
		t.Errorf("a lease that lasts: %v after %d looks", err, asked)
	}
	if err := awaitLease(ctx, clock.SinceBoot, at(now, now+time.Hour)); err != nil || asked != 3 {
		t.Errorf("a lease that is renewed: %v after %d looks", err, asked)
	}
	cancel()
	if err := awaitLease(ctx, clock.SinceBoot, at(now, now)); err == nil {
		t.Error("a service is started whose lease has ended")
	}
}

func listOf(units map[string]enforcer.Unit) *killList {
	k := newKillList(nil, nil)
	k.units = units
	for _, u := range units {
		k.own(&u)
	}
	return k
}

// listRecorder is an enforcer that keeps the latest list, and never acknowledges it.
type listRecorder struct {
	platform.Enforcer
	units map[string]enforcer.Unit
}

func (r *listRecorder) Set(units []enforcer.Unit) <-chan error {
	r.units = map[string]enforcer.Unit{}
	for _, u := range units {
		r.units[u.Name] = u
	}
	return nil
}

func startLeases(t *testing.T, now time.Duration, k *killList, inherited []enforcer.Unit) (*leases, *listRecorder) {
	host, _ := subsystemtest.New(t, &config.Config{})
	l, e := newLeases(host, &config.Config{Quorum: config.Quorum{Lease: 10 * time.Second}}, nil), &listRecorder{}
	l.manager = lease.NewManager(0, lease.NewProposer("n1", 1, lease.Set{Version: 1, Members: []lease.Member{{Node: "n2"}}}), nil, l.timing)
	l.enforcer, l.inherited = e, inherited
	l.start(now, k)
	return l, e
}

// TestOrphans: a unit has orphans if one of its services has left the configuration.
func TestOrphans(t *testing.T) {
	configured := enforcer.Unit{Systemd: []string{"mail.service"}}
	l := &leases{killList: listOf(map[string]enforcer.Unit{"mail": configured})}
	l.killList.left["mail"], l.killList.left["ledger"] = configured, enforcer.Unit{Systemd: []string{"ledger.service"}}
	if l.HasOrphans("mail") || !l.HasOrphans("ledger") {
		t.Errorf("mail %t, ledger %t", l.HasOrphans("mail"), l.HasOrphans("ledger"))
	}
}

// TestResponsesAtTheEnd count for as long as leases are renewed, which is longer than the loop runs.
func TestResponsesAtTheEnd(t *testing.T) {
	l, _ := startLeases(t, time.Second, listOf(nil), nil)
	ctx, end := context.WithCancel(t.Context())
	go func() { (<-l.requests)(time.Hour) }()
	l.handleResponses(ctx, "n2", []lease.Response{{Verdict: lease.Yes}})
	if !l.manager.HasQuorum(time.Hour) {
		t.Error("a response is lost")
	}
	end()
	l.handleResponses(ctx, "n2", []lease.Response{{Verdict: lease.Yes}}) // must not block
}
