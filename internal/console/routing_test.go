package console

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"srr/internal/console/backend"
)

// TestRoutingCommandPage: the command reaches the daemon verbatim, the output is escaped, and both are audited.
func TestRoutingCommandPage(t *testing.T) {
	s := newSite(t)
	c := s.as("operator")
	form := url.Values{"token": {tokenIn(s.get(c, "/routing").body)}, "daemon": {"ospfd"}, "command": {"show ip ospf neighbor"}}
	got := s.send(c, "POST", "/routing", form)
	if got.status != http.StatusOK || !strings.Contains(got.body, "answer to show ip ospf neighbor") || !strings.Contains(got.body, "&lt;script&gt;") || strings.Contains(got.body, "\x1b") {
		t.Errorf("%d %s", got.status, got.body)
	}
	for _, bad := range []url.Values{
		{"daemon": {"../../etc"}, "command": {"show ip route"}},
		{"daemon": {"zebra"}, "command": {"show ip route | include x"}},
		{"daemon": {"zebra"}, "command": {"show running-config"}},
	} {
		bad.Set("token", form.Get("token"))
		if got := s.send(c, "POST", "/routing", bad); !strings.Contains(got.body, `class="inline bad"`) {
			t.Errorf("%v was not refused", bad)
		}
	}
	if seen := s.router.commands(); len(seen) != 1 || seen[0] != "ospfd: show ip ospf neighbor" {
		t.Errorf("the daemons saw %q", seen)
	}
	if got := strings.Count(s.deeds.String(), "anna (operator"); got != 4 {
		t.Errorf("the audit trail has %d lines:\n%s", got, s.deeds)
	}
}

// TestRoutingIsConfigured by administrators: a line reaches the daemon verbatim, after the command that enters its
// context, and is audited.
func TestRoutingIsConfigured(t *testing.T) {
	s := newSite(t)
	if got := s.get(s.as("operator"), "/routing"); strings.Contains(got.body, "/routing/set") {
		t.Error("an operator is shown the form")
	}
	c := s.as("administrator")
	form := func(daemon, place, line string) url.Values {
		return url.Values{"token": {tokenIn(s.get(c, "/routing").body)}, "daemon": {daemon}, "place": {place}, "line": {line}}
	}
	if got := s.send(c, "POST", "/routing/set", form("ospfd", "interface lo", " ip ospf cost 20 ")); got.status != http.StatusOK || !strings.Contains(got.body, "ospfd has accepted the line") {
		t.Errorf("%d %s", got.status, got.body)
	}
	if got := s.send(c, "POST", "/routing/set", form("zebra", backend.Anywhere, "ip route nonsense")); !strings.Contains(got.body, "Unknown command: ip route nonsense&lt;script&gt;\\x1b[2J") {
		t.Errorf("%d %s", got.status, got.body)
	}
	for _, bad := range []url.Values{
		form("../../etc", backend.Anywhere, "x"), form("ospfd", "interface lo\nend", "x"), form("ospfd", "interface nowhere", "x"), form("ospfd", "", "x"), form("ospfd", "router ospf", "end"),
	} {
		if got := s.send(c, "POST", "/routing/set", bad); !strings.Contains(got.body, `class="inline bad"`) {
			t.Errorf("%v was not refused", bad)
		}
	}
	s.send(c, "POST", "/routing/set", form("ospfd", "interface lo", "ip ospf authentication-key nonsense"))
	want := []string{"ospfd: interface lo / ip ospf cost 20", "zebra: ip route nonsense", "ospfd: interface lo / ip ospf authentication-key nonsense"}
	if seen := s.router.commands(); !slices.Equal(seen, want) {
		t.Errorf("the daemons saw %q", seen)
	}
	deeds := s.deeds.String()
	if strings.Count(deeds, "anna (administrator") != 8 || !strings.Contains(deeds, "configure ospfd, interface lo: ip ospf cost 20: accepted\n") || !strings.Contains(deeds, "configure ospfd, interface lo: ip ospf authentication-key …: refused\n") {
		t.Errorf("the audit trail:\n%s", deeds)
	}
}
