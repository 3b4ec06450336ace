package sharedconfig

import (
	"errors"
	"testing"

	"srr/internal/api"
)

// TestOwnDiskIsTheReason: node replace declares a server with a full disk down by itself, so leaving out --down cannot help.
func TestOwnDiskIsTheReason(t *testing.T) {
	for fault, want := range map[string]string{"": "down", "store the history": "disk"} {
		a := &attendance{self: "n1", ownFault: fault, present: []string{"n1", "n2"}}
		err := a.check(Request{Down: []string{"n1"}}, &Change{})
		if refusal, ok := errors.AsType[*api.Refusal](err); !ok || refusal.Rule != want {
			t.Errorf("%q: got %v, want the rule %s", fault, err, want)
		}
	}
}
