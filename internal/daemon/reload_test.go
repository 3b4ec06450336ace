package daemon

import (
	"errors"
	"strings"
	"testing"

	"srr/internal/api"
)

// TestWhatAStartNeeds: no service that becomes inactive puts into force what only a
// start of srrd does, so nothing waits for that.
func TestWhatAStartNeeds(t *testing.T) {
	for _, pending := range []bool{false, true} {
		d := newReloadable(t, "")
		next := *d.config.Load().Config
		next.Name = "n2"
		_, err := d.adopt(&next, pending)
		if r, ok := errors.AsType[*api.Refusal](err); !ok || !strings.Contains(r.Advice, "systemctl stop srrd") || len(r.List) != 1 || d.files.pending != nil {
			t.Errorf("pending %t: %v, waiting %v", pending, err, d.files.pending)
		}
	}
}
