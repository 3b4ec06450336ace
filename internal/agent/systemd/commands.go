package systemd

import (
	"context"
	"fmt"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"
)

// commandSettings are the commands of services and sockets, in the order in which systemd runs them.
var commandSettings = []string{"ExecStartPre", "ExecStart", "ExecStartPost", "ExecStopPre", "ExecStop", "ExecStopPost"}

// exited is CLD_EXITED of waitid(2). Any other code means that the status is a signal.
const exited = 1

// The fields of a command; see failedCommands.
const (
	ignoredField = 2
	codeField    = 8
	statusField  = 9
)

// failedCommand is a command that has failed in the current invocation of its unit.
type failedCommand struct {
	setting      string
	code, status int32
}

// forced reports whether the command was ended by SIGKILL.
func (c failedCommand) forced() bool { return c.code != exited && c.status == int32(syscall.SIGKILL) }

func (c failedCommand) String() string {
	if c.code == exited {
		return fmt.Sprintf("%s= exited with %d", c.setting, c.status)
	}
	return c.setting + "= was killed by " + unix.SignalName(syscall.Signal(c.status))
}

// failedCommands reads the results of a unit's commands. Each is a structure of the path, the arguments, whether a
// failure is ignored (the prefix "-"), four timestamps, the PID, the code and the status (org.freedesktop.systemd1(5)).
func failedCommands(properties map[string]any) (failed []failedCommand) {
	for _, setting := range commandSettings {
		commands, _ := properties[setting].([][]any)
		for _, fields := range commands {
			if len(fields) <= statusField {
				continue
			}
			ignored, _ := fields[ignoredField].(bool)
			code, _ := fields[codeField].(int32)
			status, _ := fields[statusField].(int32)
			if status != 0 && !ignored {
				failed = append(failed, failedCommand{setting, code, status})
			}
		}
	}
	return failed
}

// noteFailedCleanups records why the stop is not verified even if no process is left. A stop job ends with "done"
// whatever the commands return, and systemd does not run them again. A task that merely stops with the service, such
// as a backup, holds nothing of it. Where no node waits for the cleanup, a failed ExecStopPost= would only bar this one.
func (a *Agent) noteFailedCleanups(ctx context.Context, m members, byAddress bool) {
	for _, s := range m {
		foreignTask := s.task() && s.id != m[0].id && !slices.ContainsFunc(m, func(o state) bool { return slices.Contains(o.pulls, s.id) })
		seen := a.history.of(s)
		if s.active != "failed" || foreignTask || m.isLooseJob(s.id) || seen.Unclean != "" || seen.Repeated {
			continue
		}
		if c, found := s.failedCleanup(seen); found && !(byAddress && c.setting == "ExecStopPost") {
			text := fmt.Sprintf("%s; clean up, then: systemctl reset-failed %s and srrctl confirm-stopped", c, s.id)
			lines := lastLinesOfStop(ctx, s)
			if lines != "" {
				text += "; its last output" + lines
			}
			a.history.noteFailedStop(s, clip(text), clip(s.id+": "+c.String()+lines), c.forced())
		}
	}
}

// failedCleanup returns the first failed command that may have left something behind.
//
// ExecStop= counts only for a unit without a main process, since the absence of processes proves nothing there. It does
// not count if the unit's own processes had crashed before, which makes most such commands fail. A forced stop kills
// ExecStopPost= together with the main process, and is verified by the empty control group.
func (s state) failedCleanup(seen observations) (c failedCommand, found bool) {
	hadMain := s.daemon() || seen.Main
	for _, c := range s.failedCommands {
		forcedStop := hadMain && c.forced()
		if c.setting == "ExecStopPost" && !forcedStop || c.setting == "ExecStop" && !hadMain && !seen.Crashed {
			return c, true
		}
	}
	return c, false
}

// noteProcesses records what failedCleanup needs to know, and what the stop of a unit erases.
func (a *Agent) noteProcesses(m members) {
	for _, s := range m {
		mayEnd := s.id == m[0].id && a.hasBackgroundTask(s) && !a.bus.listens(s) // which is no crash
		if s.settled() && !s.daemon() && !mayEnd {
			a.history.noteProcesses(s, a.bus.populated(s))
		}
	}
}
