package leases

import (
	"strings"
	"testing"
	"time"
)

// TestNewVotersAreLost: while a change waits for a majority of the current voters, both new ones lose their disks.
// Their earlier responses must not count towards the next majority.
func TestNewVotersAreLost(t *testing.T) {
	_, v := crash(func(w *world) {
		w.at(watched, func() {
			w.isolate(w.hosts[1], true, true)
			w.isolate(w.hosts[2], true, true)
			w.changeVoters(0, 0, 3, 4)
		})
		w.at(watched+time.Second/2, func() {
			for _, h := range w.hosts[3:] {
				h.powerOff()
				h.wipe()
			}
			w.heal()
		})
	}, -1, 0, 0, nil)
	if v != nil {
		t.Error(v)
	}
}

// TestLateRecovery: a recovery that begins after all other repairs also gets time to settle.
func TestLateRecovery(t *testing.T) {
	var log strings.Builder
	if v := Run(28474, &log); v != nil {
		t.Errorf("%v\n%s", v, log.String())
	}
}
