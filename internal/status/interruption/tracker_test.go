package interruption

import (
	"testing"
	"time"

	"srr/internal/api"
)

func TestRestoreTellsAnObservedOutageFromAPresumedOne(t *testing.T) {
	began := time.Unix(1, 0)
	for name, test := range map[string]struct {
		saved api.Interruption
		want  bool
	}{
		"observed":               {api.Interruption{Began: began}, true},
		"observed while cut off": {api.Interruption{Began: began, Uncertain: true}, true},
		"observed and inherited": {api.Interruption{Began: began, Restored: true}, true},
		"presumed after a start": {api.Interruption{Began: began, Restored: true, Uncertain: true}, false},
		"planned":                {api.Interruption{Began: began, Planned: true}, false},
	} {
		var r Tracker
		r.Restore(Saved{Open: map[string]api.Interruption{"web": test.saved}}, began.Add(time.Minute))
		if got := r.services["web"].view().WasOutage; got != test.want {
			t.Errorf("%s: WasOutage is %t, want %t", name, got, test.want)
		}
	}
}
