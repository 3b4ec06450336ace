package config

import (
	"fmt"
	"testing"
	"time"
)

func loadMembers(t *testing.T, text string) (*Config, error) {
	t.Helper()
	inDir(t, "cluster: shop\nnode: {name: n1}\n"+text)
	return Load(t.Context(), "srr.yaml", Source{})
}

func TestLinks(t *testing.T) {
	c, err := loadMembers(t, `peers: {n1: ["127.0.0.1:9000", 127.0.1.1, "::1"], n2: [127.0.0.2]}
quorum: {voters: {n1: [127.0.2.1, 127.0.0.1], n2: 127.0.2.2, pi: [127.0.0.9, 127.0.1.9]}}`)
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(c.Peers, c.Links); got != "[{n1 127.0.0.1:9000 0.0.0.0} {n2 127.0.0.2:8446 0.0.0.0}] map[n1:[127.0.0.1 127.0.1.1 ::1 127.0.2.1] pi:[127.0.0.9 127.0.1.9]]" {
		t.Error(got)
	}
	plain, err := loadMembers(t, "peers: {n1: \"127.0.0.1:9000\", n2: 127.0.0.2}\nquorum: {voters: {n1: 127.0.2.1, n2: 127.0.2.2, pi: 127.0.0.9}}")
	if err != nil {
		t.Fatal(err)
	}
	if live, blocked := Diff(plain, c, Running{}); plain.Links != nil || len(live) != 1 || len(blocked) != 0 {
		t.Errorf("links %v; live %v, blocked %v", plain.Links, live, blocked)
	}
}

func TestLinkRefusals(t *testing.T) {
	for addresses, want := range map[string]string{
		"[]":                          "0 addresses, want 1 to 8",
		"[127.0.0.1, 127.0.0.1]":      "listed twice",
		"[127.0.0.1, 127.0.0.2]":      "n1 and n2 both have the address 127.0.0.2",
		"[192.0.2.1, 127.0.1.1]":      "no other host can reach",
		"[127.0.0.1, host]":           "want an IP address",
		"[127.0.0.1, [127.0.1.1]]":    "a list",
		`[127.0.0.1, "127.0.1.1:99"]`: "a different port",
		`[127.0.0.1, "fe80::1"]`:      "link-local",
		"[127.0.0.1, 192.0.2.80]":     "moves with service web",
	} {
		_, err := loadMembers(t, "peers: {n1: "+addresses+", n2: 127.0.0.2}\nservices: {web: {addresses: [192.0.2.80/24]}}")
		wantError(t, err, want)
	}
}

func TestLinkLocalAndPeriodicAnnouncements(t *testing.T) {
	s := mustLoadOn(t, "n1", `services: {a: {addresses: ["fe80::1/64@eth0", 192.0.2.80/24], announce-every: 1m, check: {tcp: 80}}}`).Service("a")
	if s.announceEvery() != time.Minute || len(s.Check.Targets) != 1 {
		t.Errorf("every %v, targets %v", s.announceEvery(), s.Check.Targets)
	}
	for keys, want := range map[string]string{
		`addresses: ["fe80::1/64"]`:                        "needs an interface",
		`addresses: ["fe80::1%eth0"]`:                      "write fe80::1/64@eth0",
		`addresses: ["fe80::1/64@eth0"], check: {tcp: 80}`: "cannot use a link-local address",
		"unit: a.service, announce-every: 1m":              "applies to virtual IPs",
	} {
		_, err := loadOn(t, "n1", "services: {a: {"+keys+"}}")
		wantError(t, err, want)
	}
}
