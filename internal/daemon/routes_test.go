package daemon

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"srr/internal/agent"
	"srr/internal/checking"
	"srr/internal/config"
	"srr/internal/discovery"
	"srr/internal/journal"
	"srr/internal/node"
	"srr/internal/node/apply"
	"srr/internal/ospf/lsdb"
	"srr/internal/routing"
	"srr/internal/routing/address"
	"srr/internal/service"
)

var vip = netip.MustParseAddr("192.0.2.1")

// fakeKernel has the one address, and can refuse to withdraw it.
type fakeKernel struct {
	clock          time.Duration
	owned, ours    bool
	foreign        string // an interface where somebody else configured it
	changed        bool   // by somebody else
	refuseWithdraw error
	life           time.Duration // of the last announcement, if it was not the usual one
	closed         bool
}

func (k *fakeKernel) Dump() (address.Snapshot, error) {
	s := address.Snapshot{Routes: map[netip.Addr]bool{}, Addresses: map[netip.Addr]address.Assigned{}}
	if k.owned {
		s.Routes[vip] = true
	}
	if k.ours || k.foreign != "" {
		s.Addresses[vip] = address.Assigned{Ours: k.ours, Foreign: k.foreign}
	}
	return s, nil
}

func (k *fakeKernel) Apply(ops []address.Op) []error {
	errs := make([]error, len(ops))
	for i, op := range ops {
		switch op.Action {
		case address.Withdraw:
			if errs[i] = k.refuseWithdraw; errs[i] == nil {
				k.ours = false
			}
		case address.Disown:
			k.owned = false
		case address.Own:
			k.owned = true
		case address.Announce:
			k.ours, k.life = true, op.Life
		}
	}
	return errs
}

func (k *fakeKernel) Changed() bool {
	was := k.changed
	k.changed = false
	return was
}

func (k *fakeKernel) Close() error {
	k.closed = true
	return nil
}

// keep has the addresses in a kernel that nobody redistributes.
func (d *Daemon) keep(k *fakeKernel) {
	driver := address.New(k, address.Options{Now: func() time.Duration { return k.clock }})
	d.routes, d.present = driver, driver.Present
}

// routed is a daemon with one service and a real driver on a fake kernel.
type routed struct {
	*Daemon
	kernel *fakeKernel
	output node.Output
}

func newRouted(t *testing.T) *routed {
	t.Helper()
	log := slog.New(slog.NewTextHandler(t.Output(), nil))
	c := &config.Config{Cluster: "c", Services: []config.Service{{Spec: service.Spec{Name: "web", Addresses: []netip.Addr{vip}}}}}
	k := &fakeKernel{}
	d := &Daemon{log: log}
	d.use(c)
	d.newCore(node.Options{Cluster: "c", Name: "n1", RouterID: 1, Services: specs(c)})
	d.keep(k)
	d.lsdb = newBrowser(c, nil, nil, log)
	var err error
	if d.store, _, err = journal.Open(t.TempDir(), log); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = d.store.Close(context.Background()) })
	r := &routed{Daemon: d, kernel: k}
	d.applier = apply.New(d.core, r)
	return r
}

// Of the world of the applier only the addresses are there, and as the test wants them.
func (r *routed) Route(_ *node.Output, again bool) bool { return r.applyRoutes(&r.output, again) }

func (*routed) Save(map[string]node.Saved) func() bool { return nil }
func (*routed) Wake(time.Duration)                     {}
func (*routed) Lease(map[service.Unit]node.WantLease)  {}
func (*routed) Flood([]discovery.Record)               {}
func (*routed) Call(map[string]node.Call)              {}
func (*routed) Check(*node.Output)                     {}

// want is what the core wants from now on.
func (r *routed) want(announce bool) {
	r.output = node.Output{Shown: r.output.Shown + 1, Routes: map[string]node.WantRoute{}}
	if announce {
		r.output.Routes["web"] = node.WantRoute{Addresses: []netip.Addr{vip}, Announce: true}
	}
	r.applyRoutes(&r.output, false)
	r.lookAround(bootTime()) // so that only the renewal has news
	r.applier.Apply(r.kernel.clock)
}

// second is what the loop does in a second without facts.
func (r *routed) second() {
	r.kernel.clock += heartbeat
	r.beat(&guard{id: -1}, bootTime())
	r.applier.Apply(r.kernel.clock)
}

func (r *routed) expect(t *testing.T, announced, alarm bool) {
	t.Helper()
	f := r.applied.facts["web"]
	if f.Announced != announced || (f.Err != "") != alarm || (len(r.core.Alarms()) > 0) != alarm || r.kernel.ours != announced {
		t.Errorf("the core was told %+v, alarms %v, the kernel has it: %v; want announced %v, alarm %v", f, r.core.Alarms(), r.kernel.ours, announced, alarm)
	}
}

// TestRenewalIsTold: what a renewal mends or finds lost, the core hears of.
func TestRenewalIsTold(t *testing.T) {
	t.Run("withdrawal that failed once", func(t *testing.T) {
		r := newRouted(t)
		r.want(true)
		r.kernel.refuseWithdraw = errors.New("no buffer space available")
		r.want(false)
		r.expect(t, true, true)
		r.kernel.refuseWithdraw = nil
		r.second()
		r.expect(t, false, false)
	})
	t.Run("removed by somebody", func(t *testing.T) {
		r := newRouted(t)
		r.want(true)
		r.kernel.ours, r.kernel.changed = false, true
		r.second()
		r.expect(t, false, true)
		r.second()
		r.second()
		r.expect(t, true, false)
	})
	t.Run("removed by somebody, without a hold", func(t *testing.T) {
		r := newRouted(t)
		r.routes.(*address.Driver).SetHold(0)
		r.want(true)
		r.kernel.ours, r.kernel.changed = false, true
		r.second()
		r.expect(t, true, true)
		r.second()
		r.expect(t, true, false)
	})
	t.Run("configured by somebody for a while", func(t *testing.T) {
		r := newRouted(t)
		r.want(true)
		r.kernel.foreign, r.kernel.changed = "eth0", true
		r.second()
		r.expect(t, true, true)
		r.kernel.foreign, r.kernel.changed = "", true
		r.second()
		r.expect(t, true, false)
	})
}

// TestAroundIsKept until something changes that it follows from.
func TestAroundIsKept(t *testing.T) {
	r := newRouted(t)
	now := bootTime()
	for what, c := range map[string]struct {
		change func()
		anew   bool
	}{
		"nothing":    {func() { now += heartbeat }, false},
		"a minute":   {func() { now += aroundEvery }, true},
		"the core":   {func() { r.core.Step(r.now(), node.Paused{For: time.Minute}) }, true},
		"the medium": {func() { r.around.heard++ }, true},
		"an LSA":     {func() { r.lsdb.Update(lsdb.Where{}, routerLSA(t)) }, true},
	} {
		r.lookAround(now)
		was := r.around.others
		c.change()
		if r.lookAround(now); (r.around.others != was) != c.anew {
			t.Errorf("%s has changed; worked out anew: %t", what, !c.anew)
		}
	}
}

// bystander is an agent whose call ends when it is cancelled, and looks at the kernel then.
type bystander struct {
	agent.Agent
	kernel *fakeKernel
	began  chan struct{}
	saw    *fakeKernel
}

func (w *bystander) Call(ctx context.Context, _ agent.Request) service.Result {
	close(w.began)
	<-ctx.Done()
	saw := *w.kernel
	w.saw = &saw
	return service.Result{}
}

// TestNewToAdopted: an address that the file has got while srrd was away is not missed by the
// service that is adopted.
func TestNewToAdopted(t *testing.T) {
	r := newRouted(t)
	r.output = node.Output{Shown: 1, Routes: map[string]node.WantRoute{
		"web": {Addresses: []netip.Addr{vip}, Withheld: []netip.Addr{vip}, Announce: true, Inherited: true},
	}}
	r.applyRoutes(&r.output, true)
	r.expect(t, false, false)
}

// TestRelease: a call that is broken off ends before the addresses go; that of a service that
// stays is left alone, and its address lives on.
func TestRelease(t *testing.T) {
	for _, detach := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			k := &fakeKernel{}
			w := &bystander{kernel: k, began: make(chan struct{})}
			d := &Daemon{
				log: slog.New(slog.NewTextHandler(t.Output(), nil)), detaching: detach, cfg: &config.Config{DetachFor: time.Minute},
				routes: address.New(k, address.Options{Now: func() time.Duration { return k.clock }}),
				runner: agent.NewRunner(func(string) agent.Agent { return w }, func(agent.Event) {}),
				checks: checking.NewScheduler(1, func(checking.Report) {}),
			}
			d.weighing.scheduler = checking.NewScheduler(1, func(checking.Report) {})
			d.routes.Set([]routing.Want{{Addr: vip, Announce: true}})
			d.runner.Set(map[string]agent.Request{"web": {ID: 1, Service: "web", Primitive: service.Stop}})
			<-w.began
			d.release()
			if broken := w.saw != nil; broken == detach || broken && !w.saw.ours {
				t.Errorf("detach %v: the call was broken off: %v, with the address %+v", detach, broken, w.saw)
			}
			if k.ours != detach || !k.closed || detach && k.life != time.Minute {
				t.Errorf("detach %v, at the end: announced %v for %v, closed %v", detach, k.ours, k.life, k.closed)
			}
			d.runner.Close()
		})
	}
}

// TestLastingFaultIsOneLine: that an address is on another interface is an alarm, and no line of
// the log each second.
func TestLastingFaultIsOneLine(t *testing.T) {
	r := newRouted(t)
	var log bytes.Buffer
	r.log = slog.New(slog.NewTextHandler(&log, nil))
	r.kernel.foreign = "eth0"
	r.want(true)
	for range 10 {
		r.second()
	}
	if n := strings.Count(log.String(), "not renewed"); n != 1 {
		t.Errorf("%d lines in 10 s:\n%s", n, &log)
	}
}

// TestRouteFaultIsOneLine: an alarm with two causes shows no escaped line break.
func TestRouteFaultIsOneLine(t *testing.T) {
	states := map[netip.Addr]routing.State{vip: {Err: errors.Join(errors.New("ospfd had withdrawn it"), errors.New("lo is down"))}}
	if got, want := routeOf([]netip.Addr{vip}, states).Err, "ospfd had withdrawn it; lo is down"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestUnreached: a service whose address bgpd cannot announce is better off elsewhere, but what is
// announced only when that lasts. For ospfd the node as a whole answers.
func TestUnreached(t *testing.T) {
	why := errors.New("no BGP session is established")
	for s, want := range map[routing.State]bool{
		{By: routing.BGP}:                                           false,
		{By: routing.BGP, Unable: why}:                              true,
		{By: routing.BGP, Unable: why, Announced: true}:             false,
		{By: routing.BGP, Unable: why, Announced: true, Lost: true}: true,
		{By: routing.OSPF, Unable: why, Lost: true}:                 false,
	} {
		if got := routeOf([]netip.Addr{vip}, map[netip.Addr]routing.State{vip: s}).Unreached; got != want {
			t.Errorf("%+v: %v", s, got)
		}
	}
}

// TestReadiness: what ospfd cannot announce one address for is said once, and nothing starts. While the
// network is asked nothing does either, and that is no fault.
func TestReadiness(t *testing.T) {
	r := newRouted(t)
	other := netip.MustParseAddr("10.71.100.9")
	refused := errors.New("not permitted")
	for _, c := range []struct {
		web, other routing.State
		news       bool
		alarm      string
	}{
		{routing.State{}, routing.State{}, false, ""},
		{routing.State{Asking: true}, routing.State{}, true, ""},
		{routing.State{Asking: true}, routing.State{Unable: refused}, false, ""},
		{routing.State{}, routing.State{Unable: refused}, true, "not permitted"},
		{routing.State{Unable: refused}, routing.State{Unable: refused}, false, "not permitted"},
		{routing.State{Asking: true}, routing.State{Unable: refused}, true, "not permitted"},
		{routing.State{}, routing.State{}, true, ""},
	} {
		c.web.By, c.other.By = routing.OSPF, routing.OSPF
		if news := r.tellReady(map[netip.Addr]routing.State{vip: c.web, other: c.other}); news != c.news {
			t.Errorf("%+v, %+v: news %t", c.web, c.other, news)
		}
		r.core.Step(r.now(), node.Tick{})
		text := ""
		for _, a := range r.core.Alarms() {
			text += a.Text
		}
		if text != c.alarm {
			t.Errorf("%+v, %+v: alarm %q", c.web, c.other, text)
		}
	}
}
