package enrol

import (
	"testing"

	"srr/internal/base/sockets"
)

func TestClusterAt(t *testing.T) {
	b := newRenewalHost(t)
	if got := ClusterAt(t.Context(), sockets.Host{}, b.address()); got != "main" {
		t.Errorf("a node of cluster main is of %q", got)
	}
	b.server.Close()
	if got := ClusterAt(t.Context(), sockets.Host{}, b.address()); got != "" {
		t.Errorf("a closed port is of %q", got)
	}
}
