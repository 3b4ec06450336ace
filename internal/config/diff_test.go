package config

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"srr/internal/base/redact"
)

const base = head + `groups: {shop: {preference: 100}, store: {}}
services:
  web: {group: shop, addresses: [10.1.0.1], unit: nginx.service, check: {http: "http://{address}/"}}
  dns: {addresses: [10.1.0.53], exec: /usr/bin/true}
`

// reload loads base, and base with each old replaced by new.
func reload(t *testing.T, replacements ...string) (*Config, *Config) {
	t.Helper()
	inDir(t, base)
	old := mustLoad(t)
	text := strings.NewReplacer(replacements...).Replace(base)
	if len(replacements) > 0 && text == base {
		t.Fatal("nothing replaced")
	}
	write(t, "srr.yaml", text)
	return old, mustLoad(t)
}

func TestDiff(t *testing.T) {
	for name, c := range map[string]struct {
		replace       []string
		inactive      string
		live, blocked string
	}{
		"nothing":    {},
		"preference": {replace: []string{"preference: 100", "preference: 200"}, live: `service web: preference "100" → "200"`},
		"interval": {
			replace: []string{`/"}`, `/", interval: 5s, fall: 3}`},
			live:    `service web: check.interval "10s" → "5s"|service web: check.fall "2" → "3"`,
		},
		"check": {
			replace: []string{`http: "http://{address}/"`, "tcp: 80"},
			live:    `service web: check "http / of target status 200-399 at 10.1.0.1:80" → "tcp at 10.1.0.1:80"`,
		},
		"times": {
			replace: []string{"unit:", "timeouts: {start: 5m}, failure-timeout: 1m, dead-after: 9s, unit:"},
			live: `service web: failure-timeout "10m" → "1m"|service web: dead-after "7s" → "9s"|` +
				`service web: timeouts.start "1m" → "5m"|service web: timeouts.restart "1m30s" → "5m30s"`,
		},
		"who is told": {
			replace: []string{"groups:", "notify: [{command: [/bin/tell], on: [failure, return]}, {webhook: \"https://h/secret\"}]\ngroups:"},
			live:    `node: notify "" → "command /bin/tell failure return; webhook https://h (` + redact.Sum("https://h/secret") + `)"`,
		},
		"address": {
			replace: []string{"10.1.0.53", "10.1.0.53, 10.1.0.54"},
			live:    `service dns: addresses "10.1.0.53" → "10.1.0.53, 10.1.0.54"`,
		},
		"last address while active": {
			replace: []string{"addresses: [10.1.0.53], ", ""},
			live:    `service dns: dead-after "7s" → "0s"`,
			blocked: `service dns: addresses "10.1.0.53" → "" (only while it is inactive on this node)|` +
				`service dns: release "address" → "verified" (only while it is inactive on this node)`,
		},
		"last address while inactive": {
			replace: []string{"addresses: [10.1.0.53], ", ""}, inactive: "dns",
			live: `service dns: addresses "10.1.0.53" → ""|service dns: release "address" → "verified"|service dns: dead-after "7s" → "0s"`,
		},
		"group": {
			replace: []string{"group: shop", "group: store"},
			blocked: `service web: group "shop" → "store" (only while it is inactive on this node)`,
		},
		"agent and scope": {
			replace: []string{"exec: /usr/bin/true", "exec: /usr/bin/false, primitives: [start, stop], scope: {area: 7}"},
			live:    `service dns: check "primitive" → ""`,
			blocked: `service dns: agent "exec /usr/bin/true" → "exec /usr/bin/false answers start, stop" (only while it is inactive on this node)|` +
				`service dns: scope "as" → "area 0.0.0.7" (only while it is inactive on this node)`,
		},
		"removed and added": {
			replace: []string{"dns:", "resolver:"},
			live:    `service resolver: added`,
			blocked: `service dns: removed (only while it is inactive on this node)`,
		},
		"removed while inactive": {
			replace: []string{"dns:", "resolver:"}, inactive: "dns",
			live: `service resolver: added|service dns: removed`,
		},
		"node": {
			replace: []string{"router-id: 10.0.0.1", "router-id: 10.0.0.2, leave-grace: 6s"},
			live:    `node: node.leave-grace "5s" → "6s"`,
			blocked: `node: node.router-id "10.0.0.1" → "10.0.0.2" (only when srrd starts)`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			old, next := reload(t, c.replace...)
			live, blocked := Diff(old, next, Running{Inactive: func(s string) bool { return s == c.inactive }})
			if diff := cmp.Diff(c.live, lines(live)); diff != "" {
				t.Errorf("live: %s", diff)
			}
			if diff := cmp.Diff(c.blocked, lines(blocked)); diff != "" {
				t.Errorf("blocked: %s", diff)
			}
		})
	}
}

func lines(changes []Change) string {
	var out []string
	for _, c := range changes {
		out = append(out, c.String())
	}
	return strings.Join(out, "|")
}

// TestPlanReload: a blocked change delays no unrelated service, and the applied configuration is always a valid one.
func TestPlanReload(t *testing.T) {
	const text = head + `groups: {shop: {preference: 100}}
services:
  a: {group: shop, addresses: [10.1.0.1], unit: a.service}
  b: {group: shop, addresses: [10.1.0.2], unit: b.service}
  c: {addresses: [10.1.0.3], unit: c.service}
  d: {addresses: [10.1.0.4], unit: d.service}
`
	for name, c := range map[string]struct {
		replace       []string
		inactive      string
		now           string // the services that match the new file
		live, blocked int
	}{
		"stranger":             {[]string{"a.service", "x.service", "10.1.0.3", "10.1.0.33"}, "", "b c d", 1, 1},
		"member":               {[]string{"a.service", "x.service", "unit: b.service", "dead-after: 9s, unit: b.service"}, "", "c d", 0, 2},
		"takes its address":    {[]string{"10.1.0.3], unit: c.service", "10.1.0.33], unit: x.service", "10.1.0.4", "10.1.0.3"}, "", "a b", 0, 3},
		"new with its address": {[]string{"10.1.0.3], unit: c.service}", "10.1.0.33], unit: x.service}\n  e: {addresses: [10.1.0.3]}"}, "", "a b d", 0, 3},
		"removed":              {[]string{"  c: {addresses: [10.1.0.3], unit: c.service}\n", "", "10.1.0.4", "10.1.0.44"}, "", "a b d", 1, 1},
		"inactive":             {[]string{"c.service", "x.service"}, "c", "a b c d", 1, 0},
		"taken elsewhere":      {[]string{"10.1.0.3", "10.1.0.99", "10.1.0.4", "10.1.0.44"}, "", "a b d", 1, 1},
		"taken, inactive":      {[]string{"10.1.0.3", "10.1.0.99"}, "c", "a b c d", 1, 0},
		"start":                {[]string{"medium: {}", "medium: {}\nconsole: {listen: 10.0.0.1:8443}", "10.1.0.3", "10.1.0.33"}, "", "a b c d", 1, 1},
		"another node":         {[]string{"router-id: 10.0.0.1", "router-id: 10.0.0.2", "10.1.0.3", "10.1.0.33"}, "", "", 1, 1},
	} {
		t.Run(name, func(t *testing.T) {
			inDir(t, text)
			old := mustLoad(t)
			write(t, "srr.yaml", strings.NewReplacer(c.replace...).Replace(text))
			next := mustLoad(t)
			taken := func(_ string, a netip.Addr) string {
				if a == netip.MustParseAddr("10.1.0.99") {
					return "x on n2 announces it"
				}
				return ""
			}
			p := PlanReload(old, next, Running{Inactive: func(s string) bool { return s == c.inactive }, Taken: taken})
			if len(p.Live) != c.live || len(p.Blocked) != c.blocked {
				t.Errorf("live %s; blocked %s", lines(p.Live), lines(p.Blocked))
			}
			if p.Now == nil {
				if c.now != "" {
					t.Error("nothing of it may be used")
				}
				return
			}
			if live, blocked := Diff(old, p.Now, Running{Inactive: func(string) bool { return false }}); c.inactive == "" && (len(blocked) > 0 || len(live) != c.live) {
				t.Errorf("in force comes %s; blocked is %s", lines(live), lines(blocked))
			}
			var now []string
			owner := map[string]string{}
			for i := range p.Now.Services {
				s := &p.Now.Services[i]
				if n := next.Service(s.Name); n != nil && n.Digest == s.Digest && n.DeadAfter == s.DeadAfter {
					now = append(now, s.Name)
				}
				for _, a := range s.Addresses {
					if other := owner[a.String()]; other != "" {
						t.Errorf("%s is an address of %s and %s", a, other, s.Name)
					}
					owner[a.String()] = s.Name
				}
			}
			if got := strings.Join(now, " "); got != c.now {
				t.Errorf("as the file says: %s, want %s", got, c.now)
			}
		})
	}
}

// TestDigest: nodes agree on a service exactly if the properties that cannot be changed live are equal.
func TestDigest(t *testing.T) {
	for name, c := range map[string]struct {
		replace []string
		same    bool
	}{
		"preference":   {[]string{"preference: 100", "preference: 1"}, true},
		"check":        {[]string{`/"}`, `/x", interval: 1s}`}, true},
		"timeouts":     {[]string{"unit:", "timeouts: {stop: 1s}, restarts: {max: 1}, dead-after: 1m, unit:"}, true},
		"medium loss":  {[]string{"unit:", "on-medium-loss: {keep: 1s}, unit:"}, true},
		"node":         {[]string{"n1", "n2", "10.0.0.1", "10.0.0.9"}, true},
		"more address": {[]string{"[10.1.0.1]", "[10.1.0.1, 10.1.0.2]"}, false},
		"unit":         {[]string{"nginx.service", "apache2.service"}, false},
		"agent":        {[]string{"unit: nginx.service", "exec: /usr/sbin/nginx"}, false},
		"group":        {[]string{"group: shop", "group: store"}, false},
		"critical":     {[]string{"unit:", "critical: false, unit:"}, false},
		"release":      {[]string{"unit:", "release: verified, unit:"}, false},
		"scope":        {[]string{"unit:", "scope: {area: 0}, unit:"}, false},
		"scope said":   {[]string{"unit:", "scope: as, unit:"}, true},
	} {
		t.Run(name, func(t *testing.T) {
			a, b := reload(t, c.replace...)
			if same := a.Service("web").Digest == b.Service("web").Digest; same != c.same {
				t.Errorf("same digest: %t, want %t", same, c.same)
			}
		})
	}
}

// TestDigestIsStable: nodes of different versions must agree; a change here
// needs a new name in the list of properties.
func TestDigestIsStable(t *testing.T) {
	inDir(t, base)
	c := mustLoad(t)
	got := ""
	for _, s := range c.Services {
		got += s.Name + " " + fmt.Sprintf("%x", s.Digest) + "\n"
	}
	if diff := cmp.Diff("dns b97af70f4181f10c\nweb a5ece3bc3360ee95\n", got); diff != "" {
		t.Error(diff)
	}
}

// TestHalfWrittenFile: any prefix of a file yields a valid configuration or problems, never both.
func TestHalfWrittenFile(t *testing.T) {
	inDir(t, base)
	for n := range len(base) {
		write(t, "srr.yaml", base[:n])
		c, err := Load(t.Context(), "srr.yaml", Source{})
		if (c == nil) == (err == nil) {
			t.Fatalf("%d bytes: config %v, error %v", n, c, err)
		}
		if problems, ok := errors.AsType[Problems](err); err != nil && (!ok || len(problems) == 0) {
			t.Fatalf("%d bytes: %T without problems", n, err)
		}
	}
}

// TestDifferencesTellNoArguments: changes are shown to operators and logged, and command lines may hold passwords.
func TestDifferencesTellNoArguments(t *testing.T) {
	const text = head + `notify:
  - command: [/usr/bin/true, --token=SECRET1]
services:
  web: {addresses: [10.1.0.1], run: [/usr/bin/sleep, "SECRET2 \" x"], check: {command: [/usr/bin/true, --password=SECRET3]}}
`
	inDir(t, text)
	old := mustLoad(t)
	write(t, "srr.yaml", strings.ReplaceAll(text, "SECRET", "secret"))
	live, blocked := Diff(old, mustLoad(t), Running{Inactive: func(string) bool { return false }})
	if len(live) != 2 || len(blocked) != 1 {
		t.Errorf("live %s; blocked %s", lines(live), lines(blocked))
	}
	for _, c := range append(live, blocked...) {
		if strings.Contains(strings.ToLower(c.String()), "secret") || c.From == c.To || !strings.Contains(c.From, "/usr/bin/") {
			t.Error(c)
		}
	}
}

// The protocol changes only with a start of srrd. A host route that needs the new one must wait for that, too.
func TestHostRouteWaitsForItsProtocol(t *testing.T) {
	const peers = "cluster: shop\nnode: {name: n1}\npeers: {n1: 192.0.2.1, n2: 192.0.2.2}\n"
	inDir(t, peers+"services:\n  web: {addresses: [192.0.2.80/24]}\n")
	old := mustLoad(t)
	write(t, "srr.yaml", peers+"routing: {frr: {protocol: bgp}}\nservices:\n  web: {addresses: [192.0.2.80/24]}\n  dns: {addresses: [10.71.100.1]}\n")
	now := PlanReload(old, mustLoad(t), Running{Inactive: func(string) bool { return false }}).Now
	if s := now.Service("dns"); s != nil {
		t.Errorf("%s is in force and left to ospfd, which this node does not have", s.Addresses[0])
	}
}
