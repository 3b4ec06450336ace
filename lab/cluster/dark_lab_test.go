//go:build lab

package cluster

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"srr/internal/api"
	"srr/lab"
	"srr/lab/labtest"
	"srr/lab/trial"
)

// layer is one prerequisite for packets to reach a service.
type layer struct {
	name       string
	take, mend func(f *fixture)  // without mend, srrd repairs it
	said       map[string]string // by host: the text of an event, and of the status during the fault
}

func onNode(node string, argv ...string) func(f *fixture) {
	return func(f *fixture) {
		f.Helper()
		_, err := f.Lab.Exec(f.Ctx, node, argv...)
		f.Must(err)
	}
}

func inVtysh(node string, lines ...string) func(f *fixture) {
	return func(f *fixture) {
		f.Helper()
		_, err := f.Lab.Vtysh(f.Ctx, node, append([]string{"configure terminal"}, lines...)...)
		f.Must(err)
	}
}

func toZebra(sig syscall.Signal) func(f *fixture) {
	return func(f *fixture) { f.Must(f.Lab.Signal("n1", "zebra", sig)) }
}

// newDark starts an address on n1, which n3 may take over, after a change of the network.
func newDark(t *testing.T, before func(f *fixture)) (f *fixture, vip string) {
	f = newLab(t, "two", "hello")
	before(f)
	vip = lab.ServiceAddr(0).String()
	f.start(Config{Services: []Service{
		{Name: "vip", On: Preferences{"n1": 300, "n3": 100}, Settings: []string{fmt.Sprintf("addresses: [%s]", vip)}},
	}})
	f.Must(f.k.Settled(f.Ctx))
	return f, vip
}

// TestDark removes, one after the other, each prerequisite for reaching a service on n1, and expects the alarm there
// and on n3, which is behind a router.
func TestDark(t *testing.T) {
	f, vip := newDark(t, func(*fixture) {})
	f.awaitHealthy(vip)
	const noWay = "no router has a route to 10.71.100.1, which n1 runs"
	filter := func(rules string) func(f *fixture) {
		return func(f *fixture) {
			for _, router := range []string{"r1", "r2"} {
				onNode(router, "nft", rules)(f)
			}
		}
	}
	for _, l := range []layer{
		{
			"address", onNode("n1", "ip", "addr", "del", vip+"/32", "dev", "lo"), nil,
			map[string]string{"n1": "address was removed by another program"},
		},
		{
			"local route", onNode("n1", "ip", "route", "del", "local", vip, "dev", "lo", "table", "local", "proto", "222"), nil,
			map[string]string{"n1": "its local route was removed by another program"},
		},
		{
			"lo", onNode("n1", "ip", "link", "set", "lo", "down"), nil,
			map[string]string{"n1": "the interface lo is down"},
		},
		{
			"redistribution", inVtysh("n1", "router ospf", "no redistribute connected", "exit", "no route-map SRR"), nil,
			map[string]string{"n1": "srrd's lines were removed"},
		},
		{
			"announcement", inVtysh("n1", "access-list none seq 5 deny any", "router ospf", "distribute-list none out connected"),
			inVtysh("n1", "router ospf", "no distribute-list none out connected"),
			map[string]string{"n1": "ospfd announces no host route for 10.71.100.1", "n3": noWay},
		},
		{"zebra", toZebra(syscall.SIGSTOP), toZebra(syscall.SIGCONT), map[string]string{"n1": "zebra does not answer"}},
		{
			"filter on the routers", filter("table ip dark { chain f { type filter hook forward priority 0; ip daddr " + vip + " drop; }; }"),
			filter("delete table ip dark"),
			map[string]string{"n3": "n1 announces 10.71.100.1, which no longer responds to probes from this node"},
		},
		{
			"ospfd", func(f *fixture) { f.Must(f.Lab.Signal("n1", "ospfd", syscall.SIGKILL)) },
			func(f *fixture) { f.Must(f.Lab.Restart("n1", "ospfd")) },
			map[string]string{"n1": "no connection to ospfd", "n3": "cannot be reached any more"},
		},
	} {
		if !labtest.Run(f, l.name, func(f *fixture) { f.dark(l); f.awaitHealthy(vip) }) {
			return // the fault may persist, and would fail the other subtests
		}
	}
}

func (f *fixture) dark(l layer) {
	since := time.Now()
	l.take(f)
	for host, text := range l.said {
		f.Eventually("an event on "+host, func() bool {
			events := f.events(host, "", since)
			at := slices.IndexFunc(events, func(e api.Event) bool { return strings.Contains(e.Detail, text) })
			if at >= 0 {
				f.Logf("said on %s after %s", host, events[at].Time.Sub(since).Round(10*time.Millisecond))
			}
			return at >= 0
		})
		if l.mend != nil {
			f.Eventually("status on "+host+" to say it", func() bool {
				out, _ := f.Srrctl(host, "status")
				return strings.Contains(strings.Join(strings.Fields(out), " "), text) || l.name == "ospfd" && host != "n1"
			})
		}
	}
	if l.mend != nil {
		l.mend(f)
	}
}

// awaitHealthy waits until n1 alone serves the address, and no node has an alarm. A fault may have moved it to n3,
// which keeps serving until the route of n1 is back, and would hide the next fault.
func (f *fixture) awaitHealthy(vip string) {
	f.Eventually("all to be well", func() bool {
		if f.state("n1", "vip") != "active/started" || f.state("n3", "vip") != "active/stopped" {
			return false
		}
		// Routes are compared once a second. After answers for so long, no alarm is still on its way.
		if _, err := f.Lab.Exec(f.Ctx, "n3", "ping", "-c", "3", "-i", "0.5", "-w", "2", vip); err != nil {
			return false
		}
		for _, host := range []string{"n1", "n3"} {
			s, err := f.k.Snapshot(f.Ctx, host)
			if err != nil || slices.ContainsFunc(s.Alarms, func(a api.Alarm) bool { return a.Code != "redistribution" }) {
				return false
			}
		}
		return f.k.Holder(f.Ctx, "vip") == "n1"
	})
}

// TestWithdrawnForAMoment: with FRR's default min-arrival, routers drop an LSA that ospfd announces within a second of
// its withdrawal, and get it again 5 s later.
func TestWithdrawnForAMoment(t *testing.T) {
	f, _ := newDark(t, func(f *fixture) {
		for _, n := range f.Lab.Topology().Nodes {
			lines := []string{"router ospf", "timers lsa min-arrival 1000", "exit"}
			for _, l := range n.Links {
				lines = append(lines, "interface "+l.Name, "ip ospf retransmit-interval 5", "exit")
			}
			inVtysh(n.Name, lines...)(f)
		}
	})
	for name, fault := range map[string]func(f *fixture){
		"lo":             onNode("n1", "sh", "-c", "ip link set lo down; ip link set lo up"),
		"redistribution": inVtysh("n1", "router ospf", "no redistribute connected", "exit", "no route-map SRR"),
	} {
		shortest := time.Minute
		for range 4 { // allows for a busy machine
			got, err := (&trial.Trial{
				ICMP: []netip.Addr{lab.ServiceAddr(0)}, Fault: func(context.Context) error { fault(f); return nil }, Window: 2 * time.Second,
			}).Run(f.Ctx, f.Lab, time.Minute)
			f.Must(err)
			f.Logf("%s: dark for %s", name, got["icmp"].Gap)
			shortest = min(shortest, got["icmp"].Gap)
			if shortest < 1500*time.Millisecond {
				break
			}
		}
		if shortest > 4*time.Second {
			f.Errorf("%s: dark for %s at least", name, shortest)
		}
	}
}
