package daemon_test

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"
	"time"

	"srr/internal/base/seedtest"
	"srr/internal/platform/platformtest"
)

// balancers is a site whose virtual IP has a ranking check. That connects to a program which srrd does not manage.
type balancers struct {
	*site
	service  siteService
	required bool
	healthy  map[string]*platformtest.Process // the program, by server
}

// TestHealthyHolder: at rest one node announces the address, and it is healthy if any is. With a required check no node
// need have it while all checks fail.
func TestHealthyHolder(t *testing.T) {
	checks := []struct {
		target   string
		required bool
	}{
		{target: "127.0.0.1"},
		{target: vip.address().String()},
		{target: "127.0.0.1", required: true},
	}
	for seed := range seedtest.Count(*seeds) {
		runVirtual(t, fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			check := checks[seed%3]
			b := &balancers{service: vip, required: check.required, healthy: map[string]*platformtest.Process{}}
			b.service.keys = fmt.Sprintf("check: {tcp: '%s:80', interval: 1s, required: %t}", check.target, check.required)
			b.site = startSite(t, layout{servers: 2 + int(seed%2), services: []siteService{b.service}, equal: random.IntN(2) == 0})
			for range 3 {
				for range 5 {
					b.disturb(random)
					time.Sleep(time.Duration(random.IntN(1<<random.IntN(12))) * time.Millisecond)
				}
				time.Sleep(settleTime)
				b.checkHolder()
			}
		})
	}
}

// disturb switches a server or its program on or off. One server always has power.
func (b *balancers) disturb(random *rand.Rand) {
	v := b.servers[random.IntN(len(b.servers))]
	anotherRuns := slices.ContainsFunc(b.servers, func(other *server) bool { return other != v && other.Running() })
	switch {
	case !v.Host.On():
		b.T.Logf("%s boots", v.name)
		b.boot(v)
	case random.IntN(5) == 0 && anotherRuns:
		b.T.Logf("%s loses power", v.name)
		v.Host.PowerOff()
		delete(b.healthy, v.name)
		time.Sleep(time.Second) // A host that is back before its peers have missed it is taken for a clone.
	case b.healthy[v.name] != nil:
		b.T.Logf("%s becomes unhealthy", v.name)
		b.healthy[v.name].Kill()
		delete(b.healthy, v.name)
	default:
		b.T.Logf("%s becomes healthy", v.name)
		b.healthy[v.name] = v.Host.Spawn()
		_, err := b.healthy[v.name].Listen(netip.MustParseAddrPort("0.0.0.0:80"))
		b.must(err)
	}
}

func (b *balancers) checkHolder() {
	holders := b.holders(b.service)
	someHealthy := len(b.healthy) > 0
	mayBeVacant := b.required && !someHealthy
	if mayBeVacant && len(holders) == 0 {
		return
	}
	if len(holders) != 1 {
		b.T.Fatalf("the holders are %v, want one", holders)
	}
	if someHealthy && b.healthy[holders[0]] == nil {
		b.T.Fatalf("the holder is %s, want a healthy server", holders[0])
	}
}
