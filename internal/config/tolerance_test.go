package config

import (
	"strings"
	"testing"
	"time"
)

func TestToleranceBounds(t *testing.T) {
	for text, want := range map[string]time.Duration{"0": 0, "500ms": 500 * time.Millisecond, "2m": 2 * time.Minute} {
		inDir(t, head+"tolerance: "+text+"\n")
		if got := mustLoad(t).Tolerance; got != want {
			t.Errorf("%s is read as %s", text, got)
		}
	}
	for _, text := range []string{"-1s", "121s", "3", "soon"} {
		inDir(t, head+"tolerance: "+text+"\n")
		_, err := Load(t.Context(), "srr.yaml", Source{})
		wantError(t, err, "srr.yaml:4:12: ")
	}
}

func TestToleranceExtendsLease(t *testing.T) {
	for _, c := range []struct {
		tolerance, lease string
		want             time.Duration
	}{
		{"0", "4s", 4 * time.Second},
		{"3s", "", 16 * time.Second},
		{"3s", "4s", 16 * time.Second},
		{"3s", "40s", 40 * time.Second},
		{"10s", "30s", 30 * time.Second},
	} {
		keys := "tolerance: " + c.tolerance + "\n" + strings.Replace(voters, "}}", "}"+optional(c.lease != "", ", lease: %s", c.lease)+"}", 1)
		for start, witness := range map[string]bool{head: false, "cluster: shop\nnode: {name: pi}\n": true} {
			inDir(t, start+keys)
			if got := mustLoad(t); got.Quorum.Lease != c.want || got.Witness() != witness {
				t.Errorf("%s%slease %s, want %s; witness: %t", start, keys, got.Quorum.Lease, c.want, got.Witness())
			}
		}
	}
}

// TestToleranceWithSharedVoters: the file of a shared cluster usually has no quorum section.
func TestToleranceWithSharedVoters(t *testing.T) {
	optIn(t, "tolerance: 3s\n", threeServers(nil))
	if q := mustLoad(t).Quorum; q.Lease != 16*time.Second || len(q.Voters) != 3 {
		t.Errorf("%+v", q)
	}
}

func TestToleranceNeedsRestart(t *testing.T) {
	old, next := reload(t, "cluster: shop\n", "cluster: shop\ntolerance: 3s\n")
	live, blocked := Diff(old, next, Running{Inactive: func(string) bool { return true }})
	if got := lines(blocked); len(live) > 0 || !strings.Contains(got, "tolerance") || !strings.Contains(got, atStart.explain()) {
		t.Errorf("applied: %s; blocked: %s", lines(live), got)
	}
}

// TestJoinFileHasTolerance: a new server or witness gets the tolerance and the lease of the first server.
func TestJoinFileHasTolerance(t *testing.T) {
	for keys, lease := range map[string]time.Duration{
		"tolerance: 3s\n":                        16 * time.Second,
		"tolerance: 90s\n":                       190 * time.Second,
		"tolerance: 3s\nquorum: {lease: 40s}\n":  40 * time.Second,
		"tolerance: 10s\nquorum: {lease: 30s}\n": 30 * time.Second,
	} {
		s := threeServers(nil)
		optIn(t, keys, s)
		first := mustLoad(t)
		for _, m := range []Member{member(2), {Name: "w", Witness: true, Vote: member(4).Vote}} {
			text := JoinFile(first, m, 0, s)
			pki := optIn(t, "", s)
			write(t, "srr.yaml", text+optional(!m.Witness, "paths: {pki: %s}\n", pki))
			if c := mustLoad(t); c.Tolerance != first.Tolerance || c.Quorum.Lease != lease || c.Witness() != m.Witness {
				t.Errorf("tolerance %s and lease %s from:\n%s", c.Tolerance, c.Quorum.Lease, text)
			}
		}
	}
}
