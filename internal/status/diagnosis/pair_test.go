package diagnosis_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"srr/internal/api"
	"srr/internal/api/apitest"
	"srr/internal/status/diagnosis"
)

func TestPairLoss(t *testing.T) {
	for _, c := range []struct {
		s                  api.Snapshot
		badge, loss, needs string
	}{
		{apitest.Pair(), "healthy", "any one may fail", ""},
		{apitest.Pair(apitest.StorageDown), "degraded", "while lun is unusable, the loss of n1 or n2 stops group/shop", "n1 n2"},
		{apitest.Pair(apitest.PeerDown), "degraded", "n1 continues alone, and its loss stops group/shop until n2 has rejoined", "n1"},
		{apitest.Pair(apitest.PeerDown, apitest.StorageDown), "degraded", "n1 continues alone", "n1"},
		{apitest.Pair(apitest.Rejoining), "degraded", "n1 continues alone", "n1"},
		{apitest.Pair(apitest.Outbid), "lost", "n2 may have continued alone, so group/shop cannot run here", ""},
	} {
		q := c.s.Quorum
		var needs []string
		for i := range q.Voters {
			if v := &q.Voters[i]; len(v.Stops) > 0 {
				needs = append(needs, v.Name)
			}
		}
		if badge := diagnosis.QuorumBadge(q).Label; badge != c.badge || !strings.HasPrefix(q.Loss, c.loss) || strings.Join(needs, " ") != c.needs {
			t.Errorf("%s, %q, needs %v; want %s, %q, needs %s", badge, q.Loss, needs, c.badge, c.loss, c.needs)
		}
		if slices.ContainsFunc(diagnosis.Survives(&c.s).Failures, func(f api.Failed) bool { return f.Line == "power-off lun" }) {
			t.Errorf("%s: the storage is powered off like a host", q.Loss)
		}
	}
}

// TestPairIncidents: that a server continues alone follows from what keeps the other one from rejoining.
func TestPairIncidents(t *testing.T) {
	const alone, unprotected = "  cluster: alone", "  disk, web: not-protected"
	for name, c := range map[string]struct {
		s    api.Snapshot
		want []string
	}{
		"healthy":       {apitest.Pair(), nil},
		"storage down":  {apitest.Pair(apitest.StorageDown), []string{"warning cluster: storage-witness", unprotected}},
		"peer down":     {apitest.Pair(apitest.PeerDown), []string{"warning node n2: unreachable", alone, unprotected}},
		"cannot rejoin": {apitest.Pair(apitest.Rejoining, apitest.StorageDown), []string{"warning cluster: storage-witness", alone, unprotected}},
		"peer and storage": {apitest.Pair(apitest.PeerDown, apitest.StorageDown), []string{
			"warning lun, n2: storage-witness", "  cluster: storage-witness", "  node n2: unreachable", alone, unprotected,
		}},
	} {
		if diff := cmp.Diff(c.want, outline(&c.s)); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
		if why := diagnosis.Alone(&c.s); why != "" {
			t.Errorf("%s: isolated although it has quorum: %s", name, why)
		}
	}
}

func TestOutbidAdvice(t *testing.T) {
	s := apitest.Pair(apitest.Outbid)
	if advice := firstIncident(&s).Advice; !strings.HasSuffix(advice, "only if n2 is permanently lost: srrctl quorum recover") {
		t.Error(advice)
	}
}
