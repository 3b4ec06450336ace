package diagnosis_test

import (
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/api/apitest"
	"srr/internal/service"
	"srr/internal/status/diagnosis"
)

// dnsIn returns a snapshot in which the service dns has the given states on n1 and n2.
func dnsIn(states ...service.State) *api.Snapshot {
	s := apitest.Healthy()
	for i, state := range states {
		inst := &s.Services[1].Instances[i]
		inst.State = state.String()
		inst.Hold = api.Released
		if state.Held() {
			inst.Hold = api.Held
		}
	}
	return &s
}

func TestOutcome(t *testing.T) {
	const stopped, starting, started, failed = service.Stopped, service.Starting, service.Started, service.FailedReleased
	type period struct {
		seconds int
		n1, n2  service.State
	}
	for name, c := range map[string]struct {
		periods []period
		knownAt int // second
		outages int
	}{
		"restart":       {[]period{{1, stopped, stopped}, {3, starting, stopped}, {9, started, stopped}}, 6, 0},
		"nobody starts": {[]period{{9, stopped, stopped}}, 6, 1},
		"slow failure, then a failover": {[]period{
			{5, stopped, stopped}, {20, starting, stopped}, {2, failed, stopped}, {1, failed, starting}, {9, failed, started},
		}, 30, 0},
		"retries in turn": {[]period{
			{1, starting, stopped},
			{1, failed, starting},
			{4, failed, failed},
			{1, starting, failed},
			{4, failed, failed},
			{1, failed, starting},
			{4, failed, failed},
		}, 8, 1},
		"a slow retry succeeds": {[]period{
			{1, starting, stopped}, {1, failed, starting}, {4, failed, failed}, {9, starting, failed}, {9, started, failed},
		}, 17, 0},
	} {
		o := diagnosis.NewOutcome([]string{"dns"}, []string{"dns"})
		second, knownAt := 0, -1
		for _, p := range c.periods {
			for range p.seconds {
				if knownAt < 0 && o.Observe(time.Duration(second)*time.Second, dnsIn(p.n1, p.n2)) {
					knownAt = second
				}
				second++
			}
		}
		if knownAt != c.knownAt || len(o.Outages) != c.outages {
			t.Errorf("%s: known after %d s with the outages %q, want %d s and %d", name, knownAt, o.Outages, c.knownAt, c.outages)
		}
	}
}
