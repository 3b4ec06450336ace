package network

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"testing"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/service"
)

func TestPings(t *testing.T) {
	p := newPings()
	host := func(router routerid.ID, n int) hostRoute {
		return hostRoute{router, netip.AddrFrom4([4]byte{10, 71, byte(n >> 8), byte(n)})}
	}
	web := host(2, 1)
	now := time.Second
	ask := func(announced map[hostRoute]bool, answers func(hostRoute) service.Health) (asked int) {
		p.setTargets(slices.Collect(maps.Keys(announced)))
		for _, h := range p.due(now) {
			p.record(pingResult{h, answers(h)})
			asked++
		}
		now += time.Second
		return asked
	}
	always, never := func(hostRoute) service.Health { return service.Up }, func(hostRoute) service.Health { return service.Down }
	one := map[hostRoute]bool{web: true}

	for range 20 { // a firewall that drops pings
		ask(one, never)
	}
	if s := p.silent(); len(s) > 0 {
		t.Errorf("it has never answered: %v", s)
	}
	for range 10 {
		ask(one, always)
	}
	for range 10 {
		ask(one, never)
	}
	seconds := 0
	for ; len(p.silent()) == 0 && seconds < 60; seconds++ {
		ask(one, never)
	}
	if s := fmt.Sprint(p.silent()); s != "map[0.0.0.2:[10.71.0.1]]" || seconds > 5 {
		t.Errorf("after 10 s and %d more: %s", seconds, s)
	}
	if ask(nil, never); len(p.silent()) > 0 {
		t.Error("it is not announced any more")
	}
	moved := map[hostRoute]bool{host(3, 1): true}
	for range 3 {
		ask(moved, never)
	}
	if s := fmt.Sprint(p.silent()); s != "map[0.0.0.3:[10.71.0.1]]" {
		t.Errorf("it answered where it was before: %s", s)
	}
	for range pingEvery / time.Second {
		ask(moved, always)
	}
	if len(p.silent()) > 0 {
		t.Error("it answers again")
	}

	many := map[hostRoute]bool{}
	for n := range 1000 {
		many[host(2, n)] = true
	}
	seen := map[hostRoute]bool{}
	for range 50 {
		if n := ask(many, func(h hostRoute) service.Health { seen[h] = true; return service.Up }); n > pingsAtOnce {
			t.Fatalf("%d in a second", n)
		}
	}
	if len(seen) != len(many) {
		t.Errorf("%d of %d were asked within 50 s", len(seen), len(many))
	}
}
