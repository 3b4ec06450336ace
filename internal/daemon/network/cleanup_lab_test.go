//go:build lab

package network

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"srr/internal/routing"
	"srr/internal/routing/address"
	"srr/internal/routing/announcetest"
)

// TestLabCleanUp: the route of a withdrawn address is removed at once. That of an announced address stays for the next
// daemon, or until the address expires if none follows.
func TestLabCleanUp(t *testing.T) {
	announcetest.Namespace(t)
	ip := func(args ...string) string { return announcetest.IP(t, args...) }
	withdrawn, announced := netip.MustParseAddr("10.71.100.1"), netip.MustParseAddr("10.71.100.2")
	dead, err := address.Open(address.Options{})
	if err != nil {
		t.Fatal(err)
	}
	dead.Set([]routing.Want{{Addr: withdrawn}, {Addr: announced, Announce: true}})
	if err := dead.Close(2 * time.Second); err != nil {
		t.Fatal(err)
	}
	routes := func() string {
		return strings.Join(strings.Fields(ip("route", "show", "table", "local", "proto", "222")), " ")
	}
	if got := routes(); strings.Count(got, "local") != 2 {
		t.Fatalf("before: %s", got)
	}
	if err := CleanUp(false); err != nil {
		t.Error(err)
	}
	if got := routes(); strings.Count(got, "local") != 1 || !strings.Contains(got, announced.String()) {
		t.Errorf("with a successor: %s", got)
	}
	if err := CleanUp(true); err != nil {
		t.Error(err)
	}
	if got := routes() + ip("addr", "show", "to", announced.String()); got != "" {
		t.Errorf("without one: %s", got)
	}
}
