package frr

import (
	"errors"
	"net/netip"
	"strings"
	"testing"

	"srr/internal/alarm"
	"srr/internal/routing"
)

func TestZebraFault(t *testing.T) {
	const head = "Name      Connect Time    Last Read  Last Write      IPv4 Routes           IPv6 Routes\n" +
		"------------------------------------------------------------------------------------------\n"
	for _, c := range []struct {
		clients string
		err     error
		want    string
	}{
		{head + "bfd           00:00:03     00:00:02    00:00:03          0/0                   0/0\n" +
			"ospf          00:00:03     00:00:02    00:00:03          1/0                   0/0\nRoutes column shows (added+updated)/deleted\n", nil, ""},
		{head + "ospf6         00:00:03     00:00:02    00:00:03          1/0                   0/0\n", nil, "ospfd has not found it yet"},
		{head + "ospf          00:00:03     00:00:02    00:00:03          0/0                   0/0\n", nil, "given it no routes"},
		{"", errors.New("connection refused"), "does not answer"},
	} {
		if got, _ := zebraFault([]byte(c.clients), c.err); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%q, %v: %q", c.clients, c.err, got)
		}
	}
}

// TestZebraBack: ospfd tells a zebra that was started anew all routes again, and one that has
// none now and then; not one that was only slow, and not after a restart of all of FRR.
func TestZebraBack(t *testing.T) {
	x := newTested(t)
	x.asking.done = true
	for i, c := range []struct {
		fault         string
		told          int
		alarm, replay bool
	}{
		{"", 9, false, false},
		{zebraSilent, 0, false, false},
		{"", 9, false, false}, // slow
		{zebraSilent, 0, false, false},
		{zebraSilent, 0, true, false},
		{zebraAlone, 0, true, false},
		{zebraUntold, 0, true, true},
		{"", 9, false, false},
		{"", 2, false, true},
		{"", 11, false, false}, // between two looks, and the topology has changed
		{"ospfd", 0, false, false},
		{"", 3, false, false},
		{"srrd", 0, false, false},
		{zebraUntold, 0, false, false},
		{zebraUntold, 0, true, true},
		{zebraUntold, 0, true, false},
		{"", 9, false, false},
	} {
		switch c.fault {
		case "ospfd": // all of FRR is restarted
			x.asking.done = false
			x.zebraIs(zebraAlone, 0)
			x.asking.done = true
			continue
		case "srrd": // was not there when it happened
			x.zebra = zebraLooks{}
			continue
		}
		if replay := x.zebraIs(c.fault, c.told); replay != c.replay || (x.heard.alarms[1][alarm.Zebra] != "") != c.alarm {
			t.Errorf("look %d, %q: replay %v, alarm %q", i, c.fault, replay, x.heard.alarms[1][alarm.Zebra])
		}
	}
}

// TestNothingStartsWithoutZebra: but a zebra that has never answered may only have its socket elsewhere.
func TestNothingStartsWithoutZebra(t *testing.T) {
	const addr = "10.71.100.1"
	x := newTested(t, addr)
	x.begin()
	for i, c := range []struct {
		fault  string
		unable bool
	}{
		{zebraSilent, false},
		{zebraSilent, false},
		{"", false},
		{zebraSilent, false},
		{zebraSilent, true},
		{zebraAlone, true},
		{"", false},
	} {
		x.zebraIs(c.fault, 9)
		if s := x.set(prepared(addr)...)[netip.MustParseAddr(addr)]; (s.Unable != nil) != c.unable || s.Lost {
			t.Errorf("look %d, %q: %+v", i, c.fault, s)
		}
	}
}

// A zebra that has answered once has its socket where it is looked for, whatever becomes of ospfd.
func TestZebraStaysLostWhileOspfdIsAskedAnew(t *testing.T) {
	const addr = "10.71.100.1"
	x := newTested(t, addr)
	x.begin()
	for _, fault := range []string{"", zebraSilent, zebraSilent} {
		x.zebraIs(fault, 9)
	}
	unable := func() error { return x.set(prepared(addr)...)[netip.MustParseAddr(addr)].Unable }
	if unable() == nil {
		t.Fatal("the loss is not noticed")
	}
	x.asking.done = false // as in ensure and Ended
	x.zebraIs(zebraSilent, 0)
	x.asking.done = true
	for range 60 {
		x.zebraIs(zebraSilent, 0)
	}
	if unable() == nil {
		t.Error("zebra has been silent for a minute, and services may start")
	}
}

// Only what came after zebra's last answer, and has no route, is better off elsewhere.
func TestUnroutedWithoutZebra(t *testing.T) {
	old := routing.Want{Addr: netip.MustParseAddr("10.71.100.2"), Announce: true}
	late := routing.Want{Addr: moving, Announce: true}
	x := newTested(t, old.Addr.String(), moving.String())
	x.set(old, routing.Want{Addr: moving, Prepare: true})
	x.begin()
	x.zebraIs("", 9)
	expect := func(when string, unrouted bool) {
		t.Helper()
		if s := x.set(old, late); s[old.Addr].Unrouted || s[moving].Unrouted != unrouted {
			t.Errorf("%s: %+v", when, s)
		}
	}
	expect("before the loss is noticed", false)
	x.zebraIs(zebraSilent, 0)
	x.zebraIs(zebraSilent, 0)
	expect("afterwards", true)
	x.show(routeToMoving(1, 0))
	expect("with a route", false)
	x.show(routeToMoving(1, 3600))
	x.zebraIs("", 9)
	expect("when zebra is back", false)
}
