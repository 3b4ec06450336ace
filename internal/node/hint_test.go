package node_test

import (
	"strings"
	"testing"
)

// TestHintHasArguments: outside of traces, a suggested command names the node and the service.
func TestHintHasArguments(t *testing.T) {
	var out strings.Builder
	w := newWorld(&out)
	w.inOrder, w.fullHints = true, true
	for _, line := range []string{
		"hosts n1 n2", "service disk resource pref=n1:100,n2:200", "boot", "run 10s", "kill-srrd n2", "run 16s", "explain n1 disk",
	} {
		w.command(line)
	}
	if want := "(srrctl confirm-stopped 10.0.0.2 disk)"; !strings.Contains(out.String(), want) {
		t.Errorf("%s lacks %s", &out, want)
	}
}
