//go:build lab

package cluster

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/lab"
	"srr/lab/labtest"
	"srr/lab/trial"
)

// newAreas starts a service on the hosts of three areas. n2 is alone in the NSSA, which records of AS scope do not
// reach: it must not take part.
func newAreas(t *testing.T) *fixture {
	f := newLab(t, "areas", "hello")
	f.start(Config{Services: []Service{
		{Name: "vip", On: Preferences{"n1": 300, "n2": 200, "n3": 100}, Settings: []string{fmt.Sprintf("addresses: [%s]", lab.ServiceAddr(0))}},
	}})
	f.Must(f.k.WaitOn(f.Ctx, "vip", "n1"))
	return f
}

// TestAreas runs a cluster over the borders of areas, with routers 20 ms apart.
func TestAreas(t *testing.T) {
	f := newAreas(t)
	labtest.Run(f, "nodes of other areas", testOtherAreas)
	labtest.Run(f, "a node in the NSSA", testNSSA)
	labtest.Run(f, "planned move", testAreaMove)
	labtest.Run(f, "power-off", testAreaPower)
	labtest.Run(f, "a router of the path dies", testAreaRouter)
	labtest.Run(f, "area cut off", testAreaPartition)
}

// sees reports how a host sees another.
func (f *fixture) sees(host, other string) (state string) {
	s, err := f.k.Snapshot(f.Ctx, host)
	if err != nil {
		return ""
	}
	for _, n := range s.Nodes {
		if n.Name == other {
			return n.State
		}
	}
	return ""
}

func testOtherAreas(f *fixture) {
	for _, pair := range [][2]string{{"n1", "n3"}, {"n3", "n1"}} {
		f.Eventually(pair[0]+" to see "+pair[1], func() bool { return f.sees(pair[0], pair[1]) == api.NodeUp })
		if out, _ := f.Srrctl(pair[0], "doctor"); !strings.Contains(out, "ospfd and its database agree on") {
			f.Errorf("doctor on %s has no second opinion, or another one:\n%s", pair[0], out)
		}
	}
}

// testNSSA: n2 exchanges no records with other nodes, and reports that instead of starting everything.
func testNSSA(f *fixture) {
	const said = "AS-scope records neither enter nor leave area 0.0.0.2 (NSSA)"
	f.Eventually("n2 to say why it starts nothing", func() bool {
		out, _ := f.Srrctl("n2", "explain", "vip")
		return strings.Contains(out, said)
	})
	if i := f.k.Instance(f.Ctx, "n2", "vip"); i == nil || i.Occupies() {
		f.Errorf("vip on n2: %+v", i)
	}
	f.Eventually("its alarm", func() bool {
		s, err := f.k.Snapshot(f.Ctx, "n2")
		return err == nil && slices.ContainsFunc(s.Alarms, func(a api.Alarm) bool { return strings.Contains(a.Text, said) })
	})
	if out, code := f.Srrctl("n2", "doctor"); code == 0 || !strings.Contains(out, said) {
		f.Errorf("doctor: exit %d:\n%s", code, out)
	}
	check := []string{labtest.Built("srrd"), "check-config", "--config", f.Lab.Path("n2", "srr.yaml")}
	if out, err := f.Lab.Exec(f.Ctx, "n2", check...); err == nil || !strings.Contains(err.Error(), said) {
		f.Errorf("check-config: %v\n%s", err, out)
	}
	if out, err := f.Lab.Exec(f.Ctx, "n1", append(check[:3:3], f.Lab.Path("n1", "srr.yaml"))...); err != nil {
		f.Errorf("check-config on n1: %v\n%s", err, out)
	}
}

// watch runs a trial and bounds its gap, which it returns.
func (f *fixture) watch(what string, limit time.Duration, t trial.Trial) time.Duration {
	f.Helper()
	t.ICMP, t.Grace = []netip.Addr{lab.ServiceAddr(0)}, 500*time.Millisecond // a round trip over four links takes 160 ms
	got, err := t.Run(f.Ctx, f.Lab, time.Minute)
	f.Must(err)
	s := got["icmp"]
	f.Logf("%s: gap %s, %d lost", what, s.Gap, s.Lost)
	if s.Gap > limit {
		f.Errorf("%s: gap %s, want %s at most", what, s.Gap, limit)
	}
	if out, err := f.Lab.Vtysh(f.Ctx, "cl", "show ip route "+lab.ServiceAddr(0).String()); err != nil || !strings.Contains(out, "ospf") {
		f.Errorf("the client has no route: %v\n%s", err, out)
	}
	if state := f.state("n2", "vip"); state != "active/stopped" {
		f.Errorf("n2 has vip %s", state)
	}
	return s.Gap
}

func testAreaMove(f *fixture) {
	const most = 10 * time.Second // allows for a busy machine
	for _, to := range []string{"n3", "n1"} {
		f.watch("move to "+to, most, trial.Trial{
			Fault: func(ctx context.Context) error { return f.k.Move(ctx, "vip", to) },
			Done:  func(ctx context.Context) error { return f.k.WaitOn(ctx, "vip", to) },
		})
	}
}

func testAreaPower(f *fixture) {
	// n3 sees n1 only as an AS border router in another router's summary.
	if w := f.predict("n1", "n3"); len(w.Units) != 1 || !slices.Equal(w.Units[0].After, []string{"n3"}) {
		f.Errorf("n3 foresees %+v", w.Units)
	}
	f.watch("power-off", 15*time.Second, trial.Trial{
		Fault: func(context.Context) error { return f.Lab.PowerOff("n1") },
		Done:  func(ctx context.Context) error { return f.k.WaitOn(ctx, "vip", "n3") },
	})
	f.Must(f.Lab.PowerOn("n1"))
	f.Must(f.k.WaitOn(f.Ctx, "vip", "n1"))
}

// testAreaRouter: m2 is between the client and n1; the way over m1 is left.
func testAreaRouter(f *fixture) {
	f.watch("router off", 15*time.Second, trial.Trial{
		Fault:  func(context.Context) error { return f.Lab.PowerOff("m2") },
		Window: 2 * time.Second,
	})
	f.Must(f.Lab.PowerOn("m2"))
	f.Must(f.Lab.WaitReady(f.Ctx))
	if on := f.k.Holder(f.Ctx, "vip"); on != "n1" {
		f.Errorf("vip is on %q", on)
	}
}

// testAreaPartition: area 1 loses both its border routers. Each part has
// routers, so each runs the service, and one is left when it heals.
func testAreaPartition(f *fixture) {
	border := map[string]string{"m1": "b1m1", "m2": "b2m2"}
	cut := func(heal bool) {
		for node, lan := range border {
			f.Must(f.Lab.Partition(lan, heal, node))
		}
	}
	cut(false)
	f.Eventually("both parts to run it", func() bool {
		return f.state("n1", "vip") == "active/started" && f.state("n3", "vip") == "active/started"
	})
	for _, host := range []string{"n1", "n3"} {
		other := map[string]string{"n1": "n3", "n3": "n1"}[host]
		if got := f.sees(host, other); got != api.NodeDown {
			f.Errorf("%s sees %s %s", host, other, got)
		}
	}
	cut(true)
	f.Eventually("one to be left", func() bool {
		return f.state("n1", "vip") == "active/started" && f.state("n3", "vip") == "active/stopped" &&
			f.sees("n3", "n1") == api.NodeUp && f.sees("n1", "n3") == api.NodeUp
	})
}
