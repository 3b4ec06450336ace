package daemon

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"srr/internal/medium"
)

// TestEvidenceFollowsReload: a reload changes the digest of the check, and has the new needs examined.
func TestEvidenceFollowsReload(t *testing.T) {
	d := newReloadable(t, "  a: {addresses: [10.1.0.1], check: {tcp: \"{address}:80\"}}\n")
	d.services.FirstReport()
	d.active("a")
	go d.services.Run(t.Context())
	evidence := func() (e medium.InstanceEvidence) {
		d.host.Do(func() { e = d.core.Snapshot().Instances[0].Evidence })
		return e
	}
	await := func(result medium.Preflight, fault string) {
		t.Helper()
		eventually(t, "the result of the preflight", func() bool { e := evidence(); return e.Preflight == result && strings.Contains(e.Fault, fault) })
	}
	reload := func(keys string) {
		t.Helper()
		d.put("srr.yaml", main1+"  a: {"+keys+"}\n")
		if err := d.Reload(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	before := evidence()
	if before.Preflight != medium.PreflightPassed || before.CheckDigest == 0 {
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
	await(medium.PreflightPassed, "")
	if err := os.Remove(program); err != nil {
		t.Fatal(err)
	}
	d.services.RepeatPreflight("a")
	await(medium.PreflightFailed, "there is no ")

	reload("addresses: [10.1.0.1], preflight: [/bin/sh, -c, 'echo $SRR_SERVICE is misconfigured; exit 1']")
	await(medium.PreflightFailed, "a is misconfigured")
}
