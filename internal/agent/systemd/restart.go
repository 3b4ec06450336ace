package systemd

import (
	"context"
	"slices"
	"syscall"
	"time"

	sd "github.com/coreos/go-systemd/v22/dbus"

	"srr/internal/agent"
)

// stoppedPoll is how often a restart is examined until it has stopped the former processes.
const stoppedPoll = 250 * time.Millisecond

// superviseStop tells the caller of a restart when no unit is left in the invocation that it had before. After the
// stop timeout it kills those that are still stopping, and systemd goes on with their start.
func (a *Agent) superviseStop(ctx context.Context, before members, req agent.Request) {
	began := time.Now()
	killed := map[string]bool{} // once each, so that ExecStopPost= can clean up
	hasStopped := func(old state) bool {
		s, err := a.bus.state(ctx, old.id)
		if err != nil {
			return false
		}
		if s.down() || s.invocation != old.invocation {
			return true
		}
		isOverdue := req.StopTimeout != 0 && time.Since(began) >= req.StopTimeout
		if isOverdue && s.active == "deactivating" && !killed[s.id] {
			err = a.bus.query(ctx, func(conn *sd.Conn) error {
				return conn.KillUnitWithTarget(ctx, s.id, sd.All, int32(syscall.SIGKILL))
			})
			killed[s.id] = err == nil
		}
		return false
	}
	for left := slices.DeleteFunc(slices.Clone(before), state.down); len(left) > 0; {
		if !pause(ctx, stoppedPoll) {
			return
		}
		left = slices.DeleteFunc(left, hasStopped)
	}
	req.ReportStopped()
}
