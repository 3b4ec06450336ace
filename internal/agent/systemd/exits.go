package systemd

import (
	"context"
	"path"
	"slices"
	"strings"

	"srr/internal/base/clock"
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
func (w *watch) stopWasRequested(ctx context.Context) (requested bool) {
	// A socket never closes by itself without failing. Its restart ends like this if its service runs.
	if s := w.program[0]; path.Ext(s.id) == ".socket" && s.active == "inactive" {
		return !w.mayFollowCrash(ctx, s)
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
		if !s.down() || ranAgain || partHasFailed || w.mayFollowCrash(ctx, s) {
			return false
		}
		requested = true
	}
	return requested
}

// mayFollowCrash reports whether the crash of another unit may have stopped this one. systemd then stops those with
// BindsTo=, and with them all that require them.
func (w *watch) mayFollowCrash(ctx context.Context, stopped state) bool {
	ctx, cancel := clock.WithTimeout(ctx, dialTimeout)
	defer cancel()
	seen := map[string]bool{}
	for queue := []state{stopped}; len(queue) > 0; queue = queue[1:] {
		if len(queue[0].bindsTo) > 0 {
			return true
		}
		for _, unit := range slices.Concat(queue[0].requires, queue[0].wholes) {
			if seen[unit] {
				continue
			}
			seen[unit] = true
			if s, err := w.bus.state(ctx, unit); err == nil && !s.settled() {
				queue = append(queue, s)
			}
		}
	}
	return false
}

// crashes is what a watch knows about the restarts of a unit by Restart=.
type crashes struct {
	restarts uint32
	cause    string // of the pending restart; systemd forgets it at the start
	isClean  bool   // the last exit that was seen was intended, as that of a worker with Restart=always
}

// reportCrashes tells Crashed of the units that systemd has restarted since the last observation.
func (w *watch) reportCrashes(program members) {
	for _, s := range program {
		c, known := w.crashes[s.id]
		if strings.HasPrefix(s.sub, "auto-restart") {
			c.cause = s.cause()
			isRecycled := s.hasRuntimeMax && s.result == "timeout"
			c.isClean = c.cause == "" || isRecycled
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
