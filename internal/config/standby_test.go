package config

import (
	"strings"
	"testing"

	"srr/internal/service"
)

// TestStandbyCheckOfStrictGroup: it runs on standbys only on request, and never gives them an address without a lease.
func TestStandbyCheckOfStrictGroup(t *testing.T) {
	const group = "quorum: {voters: {n1: 10.0.0.1, n2: 10.0.0.2, n3: 10.0.0.3}}\ngroups: {g: {}}\nservices:\n" +
		"  db: {group: g, exclusion: strict, addresses: [10.1.0.1]}\n"
	for keys, want := range map[string]service.StandbyCheck{
		"check: {command: [/bin/true], required: true}":        {Ranked: true, OnStandby: true, Required: true},
		"check: {tcp: 127.0.0.1:80, standby: true}":            {Ranked: true, OnStandby: true},
		"check: {command: [/bin/true]}, addresses: [10.1.0.2]": {},
	} {
		inDir(t, head+group+"  a: {group: g, "+keys+"}\n")
		if got := mustLoad(t).Service("a").StandbyCheck; got != want {
			t.Errorf("with %s: %+v, want %+v", keys, got, want)
		}
	}
	inDir(t, head+group+"  a: {group: g, check: {tcp: 10.1.0.1:80, standby: true}}\n")
	const want = "a standby must not have the address"
	if _, err := Load(t.Context(), "srr.yaml", Source{}); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("a check of the group's address: %v, want %q", err, want)
	}
}

// TestStandbyCheck: which checks rank the node, and where they run then.
func TestStandbyCheck(t *testing.T) {
	type check = service.StandbyCheck
	const others = "  agent: {group: g, run: [/bin/true]}\n  other: {group: h, addresses: [10.1.0.2]}\n"
	for keys, want := range map[string]check{
		"check: {tcp: 127.0.0.1:80}":                                      {Ranked: true, OnStandby: true},
		"check: {tcp: 127.0.0.1:80}, group: h":                            {Ranked: true, OnStandby: true},
		"check: {tcp: 10.1.0.2:80}, group: h":                             {Ranked: true, WithAddresses: true},
		"check: {command: [/bin/true, http://10.1.0.11/], standby: true}": {Ranked: true, OnStandby: true},
		"check: {tcp: 80}":                                                {Ranked: true, WithAddresses: true},
		"check: {command: [/bin/true]}":                                   {Ranked: true, OnStandby: true, WithAddresses: true},
		"check: {command: [/bin/true, http://10.1.0.1/]}":                 {Ranked: true, WithAddresses: true},
		"check: {command: [/bin/true], standby: true}":                    {Ranked: true, OnStandby: true},
		"check: {command: [/bin/true], required: true}":                   {Ranked: true, OnStandby: true, Required: true},
		"check: {tcp: 127.0.0.1:80, standby: true}, group: g":             {Ranked: true, OnStandby: true},
		"check: {tcp: 127.0.0.1:80}, group: g":                            {},
		"check: {tcp: 80}, group: h, critical: false":                     {},
		"check: {tcp: 80, standby: false}":                                {},
		"check: {tcp: 127.0.0.1:80, leader: true}":                        {},
		"check: {tcp: 80}, run: [/bin/true]":                              {},
	} {
		inDir(t, head+"groups: {g: {}, h: {}}\nservices:\n  a: {addresses: [10.1.0.1], "+keys+"}\n"+others)
		if got := mustLoad(t).Service("a").StandbyCheck; got != want {
			t.Errorf("with %s: %+v, want %+v", keys, got, want)
		}
	}
	inDir(t, head+"services:\n  a: {hooks: [{command: [/bin/true]}], check: {command: [/bin/true]}}\n")
	if got, want := mustLoad(t).Service("a").StandbyCheck, (check{Ranked: true, OnStandby: true}); got != want {
		t.Errorf("without an address: %+v, want %+v", got, want)
	}
	for keys, want := range map[string]string{
		"check: {tcp: 80, standby: true}, run: [/bin/true]": "srrd starts the service (run)",
		"check: {tcp: 80, standby: false, required: true}":  "remove one of the two keys",
	} {
		inDir(t, head+"services:\n  a: {addresses: [10.1.0.1], "+keys+"}\n")
		if _, err := Load(t.Context(), "srr.yaml", Source{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("with %s: %v", keys, err)
		}
	}
}
