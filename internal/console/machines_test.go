package console

import (
	"strings"
	"testing"

	"srr/internal/api/apitest"
)

// TestStorageWitness: the storage is no machine, and pages and metrics say that a server continues alone.
func TestStorageWitness(t *testing.T) {
	s := newSite(t)
	s.fake.SetSnapshot(apitest.Pair(apitest.PeerDown))
	viewer := s.as("viewer")
	for _, path := range []string{"/", "/nodes"} {
		body := s.get(viewer, path).body
		if strings.Contains(body, partID("machine", "lun")) || !strings.Contains(body, "Storage witness <b>lun</b>") {
			t.Errorf("%s does not show the storage witness apart from the machines", path)
		}
		if !strings.Contains(body, "n1 continues alone, and its loss stops group/shop") {
			t.Errorf("%s does not say that n1 continues alone", path)
		}
	}
	got := readMetrics(t, s.get(viewer, "/metrics").body)
	for key, want := range map[string]float64{
		`srr_quorum_alone{}`: 1, `srr_quorum_reached{}`: 1, `srr_voters_needed{}`: 1, `srr_voters_usable{}`: 1,
		`srr_voter_answers{voter="lun"}`: 1, `srr_voter_answers{voter="n2"}`: 0,
	} {
		if value, there := got[key]; !there || value != want {
			t.Errorf("%s is %v, want %v", key, value, want)
		}
	}
}
