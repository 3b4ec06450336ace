package node_test

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/alarm"
	"srr/internal/medium"
	"srr/internal/node"
)

// TestAnnouncedBy: a reload asks whether an address that it would give to a running service is
// announced by another one.
func TestAnnouncedBy(t *testing.T) {
	at := node.Now{Boot: time.Hour, Wall: wallStart}
	n := node.New(at, node.Options{Cluster: "test", Name: "n1", RouterID: 0x0a000001, Boot: medium.BootID{1}})
	n.Step(at, node.Medium{Event: medium.Up{}})
	n.Step(at, node.Medium{Event: medium.Reachable{Routers: reach(0x0a000002)}})
	n.Step(at, seen(nodeOf(0x0a000002, 1)))
	a, free := netip.MustParseAddr("10.71.9.3"), netip.MustParseAddr("10.71.9.4")
	db := stranger(0x0a000002, 1, "db")
	db.Instance.Addresses = []netip.Addr{a}
	n.Step(at, seen(db))
	if by := n.Others().AnnouncedBy("web", a); by != "" {
		t.Errorf("it has the address and does not announce it: %s", by)
	}
	announced := *db.Instance // copy, since the core keeps the record
	announced.Flags |= medium.Announced
	db.Version.Counter, db.Instance = 2, &announced
	n.Step(at, seen(db))
	if by := n.Others().AnnouncedBy("web", a); !strings.Contains(by, "db on 10.0.0.2 announces 10.71.9.3") {
		t.Errorf("%q", by)
	}
	if own, other := n.Others().AnnouncedBy("db", a), n.Others().AnnouncedBy("web", free); own != "" || other != "" {
		t.Errorf("the service itself: %q; another address: %q", own, other)
	}
}

// TestClashIsAState: the alarm follows the known conflict, not the actions taken on it.
func TestClashIsAState(t *testing.T) {
	var out strings.Builder
	w := newWorld(&out)
	for _, line := range []string{"hosts n1 n2", "service aa on=n1", "service ab on=n2", "boot", "run 10s"} {
		w.command(line)
	}
	h := w.hosts["n2"]
	clash := func() bool {
		return slices.ContainsFunc(h.core.Alarms(), func(a node.Alarm) bool { return a.Code == alarm.Clash })
	}
	r := h.lsdb[medium.Key{Author: w.hosts["n1"].id, Service: "aa"}]
	for _, flags := range []medium.InstanceFlags{medium.Announced, 0, medium.Announced} {
		b := *r.Instance
		b.Flags = flags
		r.Instance = &b
		r.Version.Counter++
		h.core.Step(w.time(), seen(r))
		if clash() != (flags != 0) {
			t.Errorf("the other one announces: %v, alarm: %v\n%s", flags != 0, clash(), out.String())
		}
	}
	h.core.Step(w.time(), node.Medium{Event: medium.Reachable{Routers: reach()}})
	if clash() {
		t.Error("the other one cannot be reached, and the alarm goes on")
	}
}
