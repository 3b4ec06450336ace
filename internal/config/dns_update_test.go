package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"srr/internal/config/document"
)

const dnsKeys = "name: WWW.example.org., server: 192.0.2.53, key-file: /etc/srr/tsig.key"

func TestDNSUpdatePerNode(t *testing.T) {
	const text = "services:\n  web:\n    nodes: [n1, n2]\n    dns-update: {" + dnsKeys + `}
    per-node:
      n1: {dns-update: {addresses: [198.51.100.1, "2001:db8::1"]}}
      n2: {dns-update: {addresses: [203.0.113.1], server: "2001:db8::53", ttl: 5s}, publish-every: 0}
`
	n1, n2 := mustLoadOn(t, "n1", text).Service("web"), mustLoadOn(t, "n2", text).Service("web")
	if got := n1.dnsUpdateText(); got != "www.example.org to 198.51.100.1, 2001:db8::1 at 192.0.2.53:53, ttl 30s, key-file /etc/srr/tsig.key" {
		t.Error(got)
	}
	if got := n2.dnsUpdateText(); got != "www.example.org to 203.0.113.1 at [2001:db8::53]:53, ttl 5s, key-file /etc/srr/tsig.key" {
		t.Error(got)
	}
	if n1.PublishEvery != 30*time.Second || n2.PublishEvery != 0 || n1.Digest != n2.Digest {
		t.Errorf("%+v\n%+v", n1, n2)
	}
	if mustLoadOn(t, "n3", text).Service("web") != nil {
		t.Error("n3 has the service")
	}
	if s := mustLoadOn(t, "n1", "services: {a: {unit: a.service, publish: [/bin/true]}}").Service("a"); s.PublishEvery != 0 {
		t.Errorf("publish is periodic by default: %s", s.PublishEvery)
	}
}

// TestDNSUpdateDeadAfter: a service that moves by DNS fails over from a silent srrd, unless it must not run twice.
func TestDNSUpdateDeadAfter(t *testing.T) {
	for keys, want := range map[string]time.Duration{
		"":                              7 * time.Second,
		"unit: a.service,":              7 * time.Second,
		"dead-after: 0,":                0,
		"release: verified,":            0,
		"exclusion: strict,":            0,
		"group: g, depends-on: [disk],": 0,
		"ocf: ocf:heartbeat:Filesystem, exclusion: convergent,": 0,
	} {
		c := mustLoadOn(t, "n1", "groups: {g: {}}\nservices: {disk: {group: g, unit: d.service}, a: {"+keys+" dns-update: {"+dnsKeys+", addresses: [192.0.2.1]}}}")
		if got := c.Service("a").DeadAfter; got != want {
			t.Errorf("%s dead-after is %s, want %s", keys, got, want)
		}
		if want == 0 && c.Service("a").Overlap {
			t.Errorf("%s it overlaps", keys)
		}
	}
}

func TestDNSUpdateRefusals(t *testing.T) {
	const valid = "dns-update: {" + dnsKeys + ", addresses: [192.0.2.1]}"
	with := func(old, next string) string { return "a: {" + strings.Replace(valid, old, next, 1) + "}" }
	for services, want := range map[string]string{
		with(", addresses: [192.0.2.1]", ""):                                  "no address for this node",
		with("server: 192.0.2.53, ", ""):                                      "server",
		with("192.0.2.53", "192.0.2.530"):                                     "is not an address or host name",
		with("192.0.2.53", `"ns:0"`):                                          "is not an address or host name",
		with("WWW.example.org.", "www"):                                       "www has no domain",
		with("WWW.example.org.", "www, zone: example.org"):                    "such as www.example.org",
		with("WWW", "bücher"):                                                 "xn--",
		with("[192.0.2.1]", "[0.0.0.0]"):                                      "cannot be the address",
		with("[192.0.2.1]", "[192.0.2.1, 192.0.2.1]"):                         "listed twice",
		with("[192.0.2.1]", "[192.0.2.1], ttl: 30"):                           "write a unit: 30s",
		with("dns-update", "publish: [/bin/true], dns-update"):                "either publish or dns-update",
		with("dns-update", "publish-every: 10ms, dns-update"):                 "too short",
		"a: {" + valid + "}, b: {" + valid + "}":                              "each would overwrite the other",
		"a: {" + valid + ", per-node: {n2: {dns-update: {server: \"a b\"}}}}": "is not an address or host name",
		"a: {unit: a.service, per-node: {n2: {parameters: {ip: x}}}}":         "only ocf has parameters",
	} {
		_, err := loadOn(t, "n1", "services: {"+services+"}")
		wantError(t, err, want)
	}
}

// TestPastedKeyIsNotQuoted: users put the key where its file belongs.
func TestPastedKeyIsNotQuoted(t *testing.T) {
	const secret = "/2x0Zm9vYmFyYmF6cXV4MTIzNDU2Nzg5MGFiY2RlZmc="
	for _, line := range []string{
		"key: SECRET", "secret: SECRET", "key-file: SECRET", "key-file: hmac-sha256:srr:SECRET", "key-file: {secret: SECRET}",
		`key "srr" { algorithm hmac-sha256; secret "SECRET"; };`, `key: "SECRET`,
	} {
		_, err := loadOn(t, "n1", "services:\n  a:\n    dns-update:\n      name: a.example.org\n      "+strings.Replace(line, "SECRET", secret, 1)+"\n")
		if err == nil || strings.Contains(err.Error(), secret[1:12]) {
			t.Errorf("%s: %v", line, err)
		}
	}
}

// TestKeyFileOnlyWarns: neither srrd nor the service depends on the key file.
func TestKeyFileOnlyWarns(t *testing.T) {
	public := filepath.Join(t.TempDir(), "public.key")
	if err := os.WriteFile(public, []byte("hmac-sha256:srr:c2VjcmV0"), 0o600); err != nil || os.Chmod(public, 0o644) != nil {
		t.Fatal(err)
	}
	for file, want := range map[string]string{"/nonexistent/tsig.key": "cannot read the key file", public: "chmod o-r"} {
		inDir(t, "cluster: shop\nnode: {name: n1, router-id: 10.0.0.1}\nservices: {a: {dns-update: {name: a.example.org, server: 192.0.2.53, addresses: [192.0.2.1], key-file: "+file+"}}}")
		c, err := Load(t.Context(), "srr.yaml", Source{Prober: prober(nil)})
		if err != nil {
			t.Fatal(err)
		}
		wantError(t, c.Warnings, want)
	}
}

func TestParametersPerNode(t *testing.T) {
	const common = "services: {a: {ocf: ocf:heartbeat:dnsupdate, parameters: {hostname: www, ip: 192.0.2.9}"
	load := func(node, ip string) *Config {
		return mustLoadOn(t, node, common+", per-node: {n2: {parameters: {ip: "+ip+"}}}}}")
	}
	n1, n2, plain := load("n1", "192.0.2.2"), load("n2", "192.0.2.2"), mustLoadOn(t, "n1", common+"}}")
	if d := plain.Services[0].Digest; n1.Services[0].Digest != d || n2.Services[0].Digest != d {
		t.Error("per-node parameters are in the digest")
	}
	if n1.Services[0].Agent.NodeParameters != nil || n2.Services[0].Agent.NodeParameters["ip"] != "192.0.2.2" {
		t.Errorf("%+v\n%+v", n1.Services[0].Agent, n2.Services[0].Agent)
	}
	blocked := PlanReload(n2, load("n2", "192.0.2.3"), Running{Inactive: func(string) bool { return false }}).Blocked
	if len(blocked) != 1 || strings.Contains(blocked[0].String(), "192.0.2.") {
		t.Errorf("a change must wait until the service is inactive, and show no value: %v", blocked)
	}
}

// TestDNSUpdateImport: the merged definition gives each node its own addresses, and a third node none.
func TestDNSUpdateImport(t *testing.T) {
	own := func(address string) string {
		return "services:\n  web:\n    dns-update: {" + dnsKeys + ", addresses: [" + address + "]}\n"
	}
	addresses := map[string]string{"n1": "198.51.100.1", "n2": "203.0.113.1"}
	merged, err := document.Merge(map[string]string{"n1": own(addresses["n1"]), "n2": own(addresses["n2"])}, []string{"n1", "n2"})
	if err != nil {
		t.Fatal(err)
	}
	for node, address := range addresses {
		if got, want := mustLoadOn(t, node, merged).Services[0].dnsUpdateText(), mustLoadOn(t, node, own(address)).Services[0].dnsUpdateText(); got != want {
			t.Errorf("%s has %s, want %s", node, got, want)
		}
	}
	_, err = loadOn(t, "n3", merged)
	wantError(t, err, "no address for this node")
}

func TestOverlapByPublish(t *testing.T) {
	const record, never = "dns-update: {" + dnsKeys + ", addresses: [192.0.2.1]}", -1
	for keys, want := range map[string]time.Duration{
		record:                                               30 * time.Second,
		record + ", drain-for: 1m":                           time.Minute,
		record + ", overlap: false":                          never,
		record + ", release: verified":                       never,
		record + ", exclusion: strict":                       never,
		record + ", group: g, depends-on: [disk]":            never,
		"publish: [/bin/true]":                               never,
		"publish: [/bin/true], overlap: true, drain-for: 5s": 5 * time.Second,
	} {
		s := mustLoadOn(t, "n1", "groups: {g: {}}\nservices: {disk: {group: g, unit: d.service}, a: {unit: a.service, "+keys+"}}").Service("a")
		if s.OverlapsByPublish() != (want != never) || want != never && s.StayFor != want || s.DrainFor != 0 {
			t.Errorf("%s: %+v", keys, s.Handover)
		}
	}
}
