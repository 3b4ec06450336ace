package disk

import (
	"testing"

	"srr/internal/mirror"
)

func TestRebindTakesOnlyTheSameContent(t *testing.T) {
	l := plainDevice(t, 8<<20)
	l.adopted(t).Close()
	moved := Location{file(t, 8<<20), l.Metadata}
	if err := moved.Rebind(); mirror.CodeOf(err) != mirror.FaultForeign {
		t.Errorf("another content gives %v, want a refusal", err)
	}
	l.opened(t).Close()
	writeOutside(t, moved.Device, contentOf(t, l.Device), 0)
	check(t, moved.Rebind())
	moved.opened(t)
}
