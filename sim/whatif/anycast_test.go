package whatif

import (
	"testing"
	"time"
)

// TestAnycastAndAvoid also checks that neither what-if nor survives differs from the real cluster.
func TestAnycastAndAvoid(t *testing.T) {
	const (
		dns   = "service dns check anycast=1"
		apart = "service db pref=n1:300,n2:200\nservice web pref=n1:300,n2:200 avoid=db"
		pair  = "service db on=n1,n2 pref=n1:200\nservice web on=n1,n2 pref=n1:200 avoid=db"
	)
	for name, c := range map[string]struct{ build, before, on, ask, want string }{
		"a node fails":                {dns, "", "n3", "power-off n1", "dns: n1+n2+n3 -> n2+n3"},
		"seen without the service":    {dns + " on=n1,n2", "", "n3", "power-off n1", "dns: n1+n2 -> n2"},
		"a drain":                     {dns, "", "n3", "drain", "dns: n1+n2+n3 -> n1+n2"},
		"a drained node returns":      {dns + " on=n1,n2", "do n2 drain", "n3", "power-off n1", "dns: n1 -> n2"},
		"an unhealthy one is no help": {dns + " on=n1,n2", "check n2 dns down", "n1", "power-off n1", "dns: n1 -> "},
		"they stay apart":             {apart, "", "n1", "power-off n2", "web: n2 -> n3"},
		"db displaces web":            {apart, "", "n2", "power-off n1", "db: n1 -> n2, web: n2 -> n3"},
		"web fails back":              {pair, "", "n1", "stop db", "db: n1 -> , web: n2 -> n1"},
		"avoid is not known here":     {pair, "", "n3", "power-off n2", "web: n2 -> n1"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newReality(t, three+c.build+"\nboot")
			r.pass(time.Minute, c.before)
			if got := moves(r.ask(c.on, c.ask)); got != c.want {
				t.Errorf("%q, want %q", got, c.want)
			}
			if s := r.model(c.on).Survives(func() bool { return false }); len(s.Differences) > 0 {
				t.Errorf("survives: %q", s.Differences)
			}
		})
	}
}
