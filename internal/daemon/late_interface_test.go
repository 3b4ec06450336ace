package daemon

import (
	"errors"
	"net/netip"
	"testing"

	"srr/internal/base/subnet"
	"srr/internal/config"
	"srr/internal/routing"
)

func TestWarningEndsWhenTheInterfaceComes(t *testing.T) {
	service := netip.MustParseAddr("192.0.2.80")
	problems := config.Problems{
		{Message: "a service's", Awaits: service},
		{Message: "has come", Awaits: netip.MustParseAddr("127.0.0.1")},
		{Message: "stays away", Awaits: netip.MustParseAddr("203.0.113.77")},
		{Message: "no interface"},
	}
	states := map[netip.Addr]routing.State{service: {Unable: errors.New("no interface")}}
	if got := stillUnvalidated(problems, states, subnet.Host{}); len(got) != 3 || got[1].Message != "stays away" {
		t.Errorf("before: %v", got)
	}
	states[service] = routing.State{}
	if got := stillUnvalidated(problems, states, subnet.Host{}); len(got) != 2 || got[0].Message != "stays away" {
		t.Errorf("afterwards: %v", got)
	}
}
