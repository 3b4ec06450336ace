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
	const ignoredField, codeField, statusField = 2, 8, 9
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

// failedStop returns why the stop is not verified although no process is left; "": it is. A stop job ends with "done"
// whatever the commands return, and systemd does not run them again.
//
// ExecStop= counts only for a unit without a main process, since the absence of processes proves nothing there. It does
// not count if the program had crashed before, which makes most such commands fail. A forced stop kills ExecStopPost=
// together with the main process, and is verified by the empty control group.
func (a *Agent) failedStop(ctx context.Context, before, after members, crashed bool) string {
	if cause := a.history.failedStop(after); cause != "" {
		return cause
	}
	for _, s := range after {
		hadMain := s.daemon() || slices.ContainsFunc(before, func(b state) bool { return b.id == s.id && b.mainPID != 0 })
		counts := func(c failedCommand) bool {
			if c.setting == "ExecStopPost" {
				return !hadMain || !c.forced()
			}
			return c.setting == "ExecStop" && !hadMain && !crashed
		}
		k := slices.IndexFunc(s.failedCommands, counts)
		if s.active != "failed" || k < 0 {
			continue
		}
		cause := clip(fmt.Sprintf("%s; clean up, then: systemctl reset-failed %s%s", s.failedCommands[k], s.id, lastLines(ctx, s)))
		a.history.noteFailedStop(s, cause)
		return cause
	}
	return ""
}

// crashed reports whether the program had processes after its start, and has none now.
func (a *Agent) crashed(m members) bool {
	if len(m) == 0 {
		return false
	}
	return a.history.hadProcesses(m[0]) && !slices.ContainsFunc(m.program(), a.bus.populated)
}
