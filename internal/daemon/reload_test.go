package daemon

import (
	"errors"
	"strings"
	"testing"

	"srr/internal/api"
)

// TestWhatAStartNeeds: a change that needs a restart of srrd is never deferred, because no deactivation can unblock it.
func TestWhatAStartNeeds(t *testing.T) {
	for _, p := range []policy{refuseBlocked, deferBlocked} {
		d := newReloadable(t, "")
		next := *d.config.Load().Config
		next.Name = "n2"
		_, err := d.applyChanges(&next, p)
		if r, ok := errors.AsType[*api.Refusal](err); !ok || !strings.Contains(r.Advice, "systemctl stop srrd") || len(r.List) != 1 || d.files.pending != nil {
			t.Errorf("policy %d: %v, waiting %v", p, err, d.files.pending)
		}
	}
}
