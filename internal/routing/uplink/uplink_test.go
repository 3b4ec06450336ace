package uplink

import (
	"math/rand/v2"
	"net/netip"
	"testing"
	"time"

	"srr/internal/medium"
)

func TestTester(t *testing.T) {
	gateway := netip.MustParseAddr("192.0.2.254")
	hop := func(responds Answer) Hop {
		return Hop{Gateway: gateway, Interface: "eth0", Carrier: true, Responds: responds}
	}
	unplugged := Hop{Gateway: gateway, Interface: "eth1"}
	for name, c := range map[string]struct {
		before, now []Hop
		want        medium.GatewayTest
	}{
		"it never had a route":           {want: medium.GatewayMissing},
		"it has lost its route":          {before: []Hop{hop(Unknown)}, want: medium.GatewayMissing},
		"no carrier":                     {now: []Hop{unplugged}, want: medium.GatewaySilent},
		"one of two next hops works":     {now: []Hop{unplugged, hop(Yes)}, want: medium.GatewayPasses},
		"the gateway is not probed":      {now: []Hop{hop(Unknown)}, want: medium.GatewayPasses},
		"the gateway is silent":          {now: []Hop{hop(No)}, want: medium.GatewaySilent},
		"its first probe is outstanding": {now: []Hop{hop(Pending)}, want: medium.GatewayPending},
	} {
		var tester Tester
		tester.Step(time.Second, 0, c.before)
		tester.Step(2*time.Second, 0, c.now)
		if got := tester.Step(time.Minute, 0, c.now); got.Test != c.want {
			t.Errorf("%s: Step() = %+v, want the result %d", name, got, c.want)
		}
	}
}

// TestCommonFault: whenever two nodes notice the same fault and its repair, the standby never looks better off.
func TestCommonFault(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 0))
	for range 200 {
		length := time.Duration(r.IntN(12)) * time.Second
		observer := func() func(time.Duration) Verdict {
			var f Filter
			from := time.Duration(r.Int64N(int64(skew)))
			return func(now time.Duration) Verdict {
				if now >= from && now < from+length {
					return f.Step(now, 0, Verdict{Answer: No})
				}
				return f.Step(now, 0, Verdict{Answer: Yes})
			}
		}
		holder, standby := observer(), observer()
		for now := time.Duration(0); now < 20*time.Second; now += time.Second {
			if h, s := holder(now), standby(now); h.Answer == No && s.Answer == Yes {
				t.Fatalf("at %s of a fault of %s only the holder is out, want the standby to hold back", now, length)
			}
		}
	}
}

// TestShortFaultsEndTheDoubt: a standby whose path keeps failing for a second must still relieve a holder that has none.
func TestShortFaultsEndTheDoubt(t *testing.T) {
	var f Filter
	var last Verdict
	for second := range 21 {
		v := Verdict{Answer: Yes}
		if second%3 == 0 {
			v.Answer = No
		}
		last = f.Step(time.Duration(second)*time.Second, 0, v)
	}
	if want := (Verdict{Answer: Yes, Flaps: true}); last != want {
		t.Errorf("between the faults, Step() = %+v, want %+v", last, want)
	}
}
