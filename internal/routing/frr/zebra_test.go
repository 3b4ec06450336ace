package frr

import (
	"errors"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"syscall"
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
		{head + "ospf6         00:00:03     00:00:02    00:00:03          1/0                   0/0\n", nil, "ospfd has not reconnected yet"},
		{head + "ospf          00:00:03     00:00:02    00:00:03          0/0                   0/0\n", nil, "given it no routes"},
		{"", errors.New("connection refused"), "does not answer"},
		{"", &fs.PathError{Op: "open", Path: "zebra.vty", Err: syscall.ENOENT}, "socket is not there"},
	} {
		if got, _ := zebraFault([]byte(c.clients), c.err); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%q, %v: %q", c.clients, c.err, got)
		}
	}
}

// TestZebraBack: ospfd replays its routes to a restarted zebra, and periodically to one that has none; not to one that
// was only slow, and not after a restart of all of FRR.
func TestZebraBack(t *testing.T) {
	x := newTested(t)
	x.sync.done = true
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
		{zebraDisconnected, 0, true, false},
		{zebraNoRoutes, 0, true, true},
		{"", 9, false, false},
		{"", 2, false, true},
		{"", 11, false, false}, // between two polls, and the topology has changed
		{"ospfd", 0, false, false},
		{"", 3, false, false},
		{"srrd", 0, false, false},
		{zebraNoRoutes, 0, false, false},
		{zebraNoRoutes, 0, true, true},
		{zebraNoRoutes, 0, true, false},
		{"", 9, false, false},
	} {
		switch c.fault {
		case "ospfd": // all of FRR is restarted
			x.sync.done = false
			x.updateZebra(zebraDisconnected, 0)
			x.sync.done = true
			continue
		case "srrd": // was not there when it happened
			x.zebra = zebraState{}
			continue
		}
		if replay := x.updateZebra(c.fault, c.told); replay != c.replay || (x.heard.alarms[1][alarm.Zebra] != "") != c.alarm {
			t.Errorf("look %d, %q: replay %v, alarm %q", i, c.fault, replay, x.heard.alarms[1][alarm.Zebra])
		}
	}
}

// TestNothingStartsWithoutZebra: but a socket that has never been there may only be elsewhere.
func TestNothingStartsWithoutZebra(t *testing.T) {
	const addr = "10.71.100.1"
	x := newTested(t, addr)
	x.begin()
	for i, c := range []struct {
		fault  string
		unable bool
	}{
		{zebraAbsent, false},
		{zebraAbsent, false},
		{zebraSilent, true}, // it has hung since before srrd began
		{"", false},
		{zebraSilent, false},
		{zebraSilent, true},
		{zebraAbsent, true},
		{zebraDisconnected, true},
		{"", false},
	} {
		x.updateZebra(c.fault, 9)
		if s := x.set(prepared(addr)...)[netip.MustParseAddr(addr)]; (s.Unable != nil) != c.unable || s.Lost {
			t.Errorf("look %d, %q: %+v", i, c.fault, s)
		}
	}
}

// A reload triggers a new sync with ospfd. That does not clear the fault of zebra, which stays silent.
func TestZebraStaysLostWhileOspfdIsAskedAnew(t *testing.T) {
	x := newTested(t, moving.String())
	x.begin()
	for _, fault := range []string{"", zebraSilent, zebraSilent} {
		x.updateZebra(fault, 9)
	}
	for i, done := range []bool{true, false, true, true, true} {
		x.sync.done = done // as in ensure and OSPFdStopped
		x.updateZebra(zebraSilent, 0)
		if x.set(prepared(moving.String())...)[moving].Unable == nil {
			t.Errorf("look %d: services may start", i)
		}
	}
}

// Without its subscription ospfd would learn no address, on a node that looks healthy.
func TestResubscribeIsTriedAgain(t *testing.T) {
	x := newTested(t, moving.String())
	x.begin()
	x.server.mu.Lock()
	x.server.client = "Client: ospf\nRedist:v4   0  0  0\n"
	x.server.mu.Unlock()
	look := func() (renewed bool) {
		x.updateZebra("", 9)
		x.resubscribe()
		x.work()
		return x.server.has("no redistribute connected")
	}
	socket := filepath.Join(filepath.Dir(x.server.listener.Addr().String()), "zebra.vty")
	if err := os.Rename(socket, socket+".away"); err != nil {
		t.Fatal(err)
	}
	if look() || x.zebra.subscribed {
		t.Fatal("an attempt that has failed counts")
	}
	if err := os.Rename(socket+".away", socket); err != nil {
		t.Fatal(err)
	}
	if !look() || !x.zebra.subscribed {
		t.Error("it was not tried again")
	}
}

// Only addresses announced after zebra's last response that have no route should fail over.
func TestUnroutedWithoutZebra(t *testing.T) {
	old := routing.Want{Addr: netip.MustParseAddr("10.71.100.2"), Announce: true}
	late := routing.Want{Addr: moving, Announce: true}
	x := newTested(t, old.Addr.String(), moving.String())
	x.set(old, routing.Want{Addr: moving, Prepare: true})
	x.begin()
	x.updateZebra("", 9)
	expect := func(when string, unrouted bool) {
		t.Helper()
		if s := x.set(old, late); s[old.Addr].Unrouted || s[moving].Unrouted != unrouted {
			t.Errorf("%s: %+v", when, s)
		}
	}
	expect("before the loss is noticed", false)
	x.updateZebra(zebraSilent, 0)
	x.updateZebra(zebraSilent, 0)
	expect("afterwards", true)
	if !x.set(old, routing.Want{Addr: moving, Prepare: true})[moving].Unrouted {
		t.Error("withdrawn for another node, it draws its service back")
	}
	x.show(routeToMoving(1, 0))
	expect("with a route", false)
	x.show(routeToMoving(1, 3600))
	x.updateZebra("", 9)
	expect("when zebra is back", false)
}
