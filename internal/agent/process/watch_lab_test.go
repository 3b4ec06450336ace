//go:build lab

package process

import (
	"sync/atomic"
	"testing"
	"time"

	"srr/internal/service"
)

// TestRestartReportsItsStop: the oldest process stands for all. Each restart then waits, as for a slow start.
func TestRestartReportsItsStop(t *testing.T) {
	const two = `sleep 1000 & echo $! >$0/old; sleep 0.05; sleep 1000 & echo $! >$0/young`
	for name, c := range map[string]struct {
		start, restart string
		want           bool
	}{
		"the oldest process ends":      {two, `kill $(cat $0/old)`, true},
		"only a younger one ends":      {two, `kill $(cat $0/young)`, false},
		"no process is left to stop":   {`true`, `true`, true},
		"the stop does not end anyone": {two, `true`, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := labService(t, "")
			dir := t.TempDir()
			var stopped atomic.Bool
			call := func(p service.Primitive, script string) {
				req := request(p, 20*time.Second)
				req.Stopped = func() { stopped.Store(true) }
				if res := s.Call(t.Context(), Command{Argv: []string{"/bin/sh", "-c", script, dir}, Dir: "/"}, req); res.Outcome != service.OK {
					t.Fatalf("%s: %+v, want it to succeed", p, res)
				}
			}
			call(service.Start, c.start)
			call(service.Restart, c.restart+"; sleep 0.5")
			if got := stopped.Load(); got != c.want {
				t.Errorf("the stop is reported: %t, want %t", got, c.want)
			}
		})
	}
}
