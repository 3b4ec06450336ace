package follower

import (
	"net/netip"
	"testing"
	"time"

	"srr/internal/mirror/server"
)

func TestLateFollower(t *testing.T) {
	now := time.Unix(1e9, 0)
	old := contact{pointAt: now.Add(-time.Hour)}
	unreached := Status{Problem: "timeout", NoOffer: true}
	for name, c := range map[string]struct {
		contact contact
		status  Status
		maxAge  int64
		want    bool
	}{
		"short outage":           {contact{pointAt: now}, unreached, 60, false},
		"long outage":            {old, unreached, 60, true},
		"slow link":              {old, Status{}, 60, true},
		"long maximum age":       {old, Status{}, 7200, false},
		"long interval of 1.1.0": {old, Status{}, 0, false},
		"first copy":             {contact{}, Status{}, 60, false},
		"stopped disk":           {contact{pointAt: old.pointAt, restingAt: now}, unreached, 60, false},
		"revoked":                {contact{pointAt: now}, Status{Problem: "n1: " + server.NotAdmitted, NoOffer: true}, 60, true},
	} {
		source := &server.Source{MaxAge: c.maxAge, Authorities: []string{"ca"}, Nodes: []server.SourceNode{{Addresses: []netip.AddrPort{{}}}}}
		if got := c.contact.isLate(now, &c.status, source); got != c.want {
			t.Errorf("%s: late: %v, want %v", name, got, c.want)
		}
	}
}
