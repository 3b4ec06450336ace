package systemd

import (
	"path"
	"slices"
	"strings"

	"srr/internal/service"
)

// noteAlive remembers the running program for stopWasRequested.
func (w *watch) noteAlive() {
	if w.program.busy() {
		return
	}
	w.lastAlive = w.program
	select {
	case <-w.jobsDone:
	default:
	}
}

// stopWasRequested reports whether a stop job has ended the program. Its state cannot tell that from an exit with 0.
// A unit with BindsTo= also gets such a job when another one crashes.
func (w *watch) stopWasRequested() (requested bool) {
	// A socket never closes by itself without failing. Its restart ends like this if its service runs.
	if s := w.program[0]; path.Ext(s.id) == ".socket" && s.active == "inactive" {
		return len(s.bindsTo) == 0
	}
	if len(w.jobsDone) == 0 {
		return false
	}
	units := w.program
	if units[0].down() {
		units = units[:1]
	}
	for _, s := range units {
		k := slices.IndexFunc(w.lastAlive, func(old state) bool { return old.id == s.id && old.up() })
		if k < 0 || s.up() {
			continue
		}
		ranAgain := s.invocation != "" && s.invocation != w.lastAlive[k].invocation
		partHasFailed := len(units) > 1 && s.active == "failed"
		if !s.down() || ranAgain || partHasFailed || len(s.bindsTo) > 0 {
			return false
		}
		requested = true
	}
	return requested
}

// crashes is what a watch knows about the restarts of a unit by Restart=.
type crashes struct {
	restarts uint32
	cause    string // of the pending restart; systemd forgets it at the start
	isClean  bool   // the last exit that was seen was a success, as that of a worker with Restart=always
}

// reportCrashes tells Crashed of the units that systemd has restarted since the last observation.
func (w *watch) reportCrashes(program members) {
	for _, s := range program {
		c, known := w.crashes[s.id]
		if strings.HasPrefix(s.sub, "auto-restart") {
			c.cause = s.cause()
			c.isClean = c.cause == ""
		}
		if known && s.restarts > c.restarts && !c.isClean && w.Crashed != nil {
			w.markFailure(service.Start)
			w.Crashed(strings.TrimSuffix(s.id+", "+c.cause, ", "))
			c.cause = ""
		}
		c.restarts = s.restarts
		w.crashes[s.id] = c
	}
}
