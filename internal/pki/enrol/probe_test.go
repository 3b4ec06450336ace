package enrol

import "testing"

func TestClusterAt(t *testing.T) {
	b := newRenewalHost(t)
	if got := ClusterAt(t.Context(), b.address()); got != "main" {
		t.Errorf("a node of cluster main is of %q", got)
	}
	b.server.Close()
	if got := ClusterAt(t.Context(), b.address()); got != "" {
		t.Errorf("a closed port is of %q", got)
	}
}
