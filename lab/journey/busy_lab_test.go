//go:build lab

package journey

import (
	"errors"
	"syscall"
	"testing"

	"srr/lab/labtest"
)

// TestBusyLoops: they can be suspended, and end with the site.
func TestBusyLoops(t *testing.T) {
	f := labtest.New(t, labtest.Options{})
	s, err := newSite(t.Context(), Options{Logs: t.TempDir(), BusyLoops: 1}, topology("busy", nil, nil))
	f.Must(err)
	err = errors.Join(s.startBusyLoops(), s.signalBusyLoops(syscall.SIGSTOP), s.signalBusyLoops(syscall.SIGCONT))
	loop, runs := s.lab.Running(client, busyLoop(0))
	f.Must(errors.Join(err, s.close()))
	if !runs || loop.Alive() {
		t.Errorf("the loop ran before the end: %t, and after it: %t", runs, loop.Alive())
	}
}
