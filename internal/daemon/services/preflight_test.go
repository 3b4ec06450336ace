package services

import (
	"net/netip"
	"strings"
	"testing"

	"srr/internal/routing"
	"srr/internal/routing/lan"
)

func TestLANInterfaceIsANeed(t *testing.T) {
	links := &lanInterfaces{kernel: lan.Linux{}, index: map[string]int{}}
	need := links.need(routing.Want{Addr: netip.MustParseAddr("10.1.0.1"), LAN: routing.LAN{Bits: 32, Interface: "absent0"}})
	if err := need.Validate(t.Context(), []string{need.Item})[0]; err == nil || !strings.Contains(err.Error(), "absent0") {
		t.Errorf("got %v, want the missing interface", err)
	}
}
