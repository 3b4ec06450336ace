package daemon

import (
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"srr/internal/discovery"
	"srr/internal/routing"
)

// TestEvidenceFollowsReload: a reload changes the digest of the check, and has the new needs examined.
func TestEvidenceFollowsReload(t *testing.T) {
	d := newReloadable(t, "  a: {addresses: [10.1.0.1], check: {tcp: \"{address}:80\"}}\n")
	d.planPreflight()
	d.beginEvidence()
	d.active("a")
	evidence := func() discovery.InstanceEvidence { return d.core.Snapshot().Instances[0].Evidence }
	await := func(result discovery.Preflight, fault string) {
		t.Helper()
		for e := evidence(); e.Preflight != result || !strings.Contains(e.Fault, fault); e = evidence() {
			select {
			case <-d.preflight.Changed():
				d.tellPreflight()
			case <-time.After(time.Minute):
				t.Fatalf("evidence %+v, want result %d with %q", e, result, fault)
			}
		}
	}
	reload := func(keys string) {
		t.Helper()
		d.put("srr.yaml", main1+"  a: {"+keys+"}\n")
		if err := d.Reload(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	before := evidence()
	if before.Preflight != discovery.PreflightPassed || before.CheckDigest == 0 {
		t.Fatalf("at the start: %+v", before)
	}

	program := filepath.Join(d.dir, "probe")
	if err := os.WriteFile(program, []byte("#!/bin/sh\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	reload("addresses: [10.1.0.1], check: {command: [" + program + "]}")
	if evidence().CheckDigest == before.CheckDigest {
		t.Error("the digest is that of the former check")
	}
	await(discovery.PreflightPassed, "")
	if err := os.Remove(program); err != nil {
		t.Fatal(err)
	}
	d.preflight.Repeat("a")
	await(discovery.PreflightFailed, "there is no ")
}

func TestLANInterfaceIsANeed(t *testing.T) {
	links := &lanInterfaces{index: map[string]int{}}
	need := links.need(routing.Want{Addr: netip.MustParseAddr("10.1.0.1"), LAN: routing.LAN{Bits: 32, Interface: "absent0"}})
	if err := need.Validate(t.Context(), []string{need.Item})[0]; err == nil || !strings.Contains(err.Error(), "absent0") {
		t.Errorf("got %v, want the missing interface", err)
	}
}
