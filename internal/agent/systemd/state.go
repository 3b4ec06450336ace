package systemd

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"srr/internal/base/cgroup"

	sd "github.com/coreos/go-systemd/v22/dbus"
	"golang.org/x/sys/unix"
)

// state is the state of a unit according to systemd (org.freedesktop.systemd1(5)).
type state struct {
	id                      string // Id: the name that an alias stands for
	load, active, sub, file string // LoadState, ActiveState, SubState, UnitFileState
	kind, restart, result   string // of a service: Type, Restart, Result
	cgroup                  string // ControlGroup; empty: none
	slice                   string // Slice
	mainPID                 uint32
	status                  int32  // ExecMainStatus
	job                     uint32 // ID of the job that it has; 0: none
	starts, stops           uint64 // TimeoutStartUSec, TimeoutStopUSec
	remains                 bool   // RemainAfterExit
	hasRuntimeMax           bool   // RuntimeMaxUSec is finite
	// pulls are the units that its start activates; parts are those that systemd stops with it.
	pulls, parts []string
	triggers     []string // TriggeredBy: the sockets, timers and paths that start it
	triggered    []string // see triggeredServices
	recurs       bool     // see triggersRepeatedly
	bindsTo      []string // BindsTo
	requires     []string // Requires
	wholes       []string // its names, and the units with which it stops
	engine       string   // see engineOf
	where        string   // Where, of a mount
	isPersistent bool     // Persistent, of a timer

	invocation     string        // InvocationID, which changes with each start; empty: it has not run
	restarts       uint32        // NRestarts: how often systemd has restarted it by itself since it was last asked to start it
	activeSince    time.Duration // ActiveEnterTimestampMonotonic
	changedAt      time.Duration // StateChangeTimestampMonotonic
	source         string        // SourcePath, such as an init script
	failedCommands []failedCommand
}

func (b *Bus) state(ctx context.Context, unit string) (s state, err error) {
	var p map[string]any
	err = b.query(ctx, func(conn *sd.Conn) (err error) {
		p, err = conn.GetAllPropertiesContext(ctx, unit)
		return err
	})
	if err != nil {
		return s, fmt.Errorf("ask for unit %s: %w", unit, err)
	}
	text := func(name string) string { v, _ := p[name].(string); return v }
	s = state{
		load: text("LoadState"), active: text("ActiveState"), sub: text("SubState"), file: text("UnitFileState"),
		kind: text("Type"), restart: text("Restart"), result: text("Result"), cgroup: text("ControlGroup"),
	}
	s.id = cmp.Or(text("Id"), unit)
	s.pulls, s.parts = dependencies(p)
	s.triggers, _ = p["TriggeredBy"].([]string)
	s.triggered = triggeredServices(p)
	s.recurs = triggersRepeatedly(p)
	s.bindsTo, _ = p["BindsTo"].([]string)
	s.requires, _ = p["Requires"].([]string)
	s.wholes = wholes(p)
	s.engine = engineOf(p)
	invocation, _ := p["InvocationID"].([]byte)
	s.invocation = hex.EncodeToString(invocation)
	s.restarts, _ = p["NRestarts"].(uint32)
	activeSince, _ := p["ActiveEnterTimestampMonotonic"].(uint64)
	s.activeSince = duration(activeSince)
	changedAt, _ := p["StateChangeTimestampMonotonic"].(uint64)
	s.changedAt = duration(changedAt)
	s.source = text("SourcePath")
	s.slice = text("Slice")
	s.where = text("Where")
	s.isPersistent, _ = p["Persistent"].(bool)
	s.failedCommands = failedCommands(p)
	s.remains, _ = p["RemainAfterExit"].(bool)
	s.mainPID, _ = p["MainPID"].(uint32)
	s.status, _ = p["ExecMainStatus"].(int32)
	s.starts, _ = p["TimeoutStartUSec"].(uint64)
	s.stops, _ = p["TimeoutStopUSec"].(uint64)
	runtimeMax, isService := p["RuntimeMaxUSec"].(uint64)
	s.hasRuntimeMax = isService && runtimeMax != math.MaxUint64
	if job, _ := p["Job"].([]any); len(job) > 0 {
		s.job, _ = job[0].(uint32)
	}
	return s, nil
}

// controlGroup returns systemd's root cgroup, relative to the root of the hierarchy: empty, except in some containers.
func (b *Bus) controlGroup(ctx context.Context) (string, error) {
	text, err := b.property(ctx, "ControlGroup")
	return strings.Trim(text, `"`), err
}

// up reports whether the unit is active.
func (s state) up() bool {
	return s.active == "active" || s.active == "reloading" || s.active == "refreshing"
}

// down reports whether the unit is inactive or has failed.
func (s state) down() bool { return s.active == "inactive" || s.active == "failed" }

// idle reports whether the unit is down, and no start is queued.
func (s state) idle() bool { return s.down() && s.job == 0 }

// reloading reports whether the unit is reloading its configuration.
func (s state) reloading() bool { return s.active == "reloading" }

// hasStarted reports whether the unit is active, and is not reloading.
func (s state) hasStarted() bool { return s.up() && !s.reloading() }

// settled reports whether the unit is active, and systemd runs no command for it.
func (s state) settled() bool { return s.active == "active" && s.job == 0 }

// autoRestarts reports whether systemd may be about to restart the unit by itself.
func (s state) autoRestarts() bool { return s.restart != "" && s.restart != "no" && !s.down() }

// working reports whether a job starts or stops the unit, or waits for other jobs. A reload counts once it has
// outlasted a poll: most only send a signal, and a program that they break must not get a start timeout.
func (s state) working() bool {
	if s.reloading() {
		return monotonic()-s.changedAt >= redialAfter
	}
	return s.job != 0 && !s.up() && !strings.HasPrefix(s.sub, "auto-restart")
}

// startedAgo returns how much of the start timeout has passed. Nothing has while systemd applies the unit's own. Each
// other step of a job gets it once, since a stop may hang for an hour, and a oneshot or a wait for other jobs forever.
func (s state) startedAgo() time.Duration {
	switch {
	case s.hasStarted():
		return max(monotonic()-s.activeSince, 0)
	case s.active == "activating" && !s.unbounded():
		return 0
	}
	return max(monotonic()-s.changedAt, 0)
}

// monotonic reads the clock of systemd's timestamps.
func monotonic() time.Duration {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &now) // cannot fail
	return time.Duration(now.Nano())
}

// why tells the operator how a unit came to its state.
func (s state) why() string {
	text := s.active + " (" + s.sub + ")"
	if cause := s.cause(); cause != "" {
		text += ", " + cause
	}
	return text
}

// cause returns why the unit has failed; "": it has not.
func (s state) cause() string {
	switch {
	case s.result == "" || s.result == "success":
		return ""
	case s.result == "exit-code" && s.status == 0 && len(s.failedCommands) > 0: // it was not the main process
		return s.failedCommands[0].String()
	}
	return fmt.Sprintf("result %s, status %d", s.result, s.status)
}

func (s state) String() string {
	var b strings.Builder
	for _, row := range [][2]string{
		{"state", s.why()},
		{"loaded", s.load},
		{"at boot", s.file},
		{"restart", s.restart},
		{"main process", fmt.Sprint(s.mainPID)},
		{"cgroup", s.cgroup},
	} {
		fmt.Fprintf(&b, "%-13s %s\n", row[0], row[1])
	}
	return b.String()
}

// populated reports whether the unit has processes.
func (b *Bus) populated(s state) bool { return !b.empty(s) }

// empty reports whether no process is left in the unit's cgroup.
func (b *Bus) empty(s state) bool {
	if s.isSlice() {
		return !slices.ContainsFunc(members{s}.sliceGroups(), func(g *cgroup.Group) bool { return !g.Empty() })
	}
	if s.cgroup == "" {
		return true
	}
	dir, err := b.groupDir(s)
	return err == nil && cgroup.Empty(dir)
}

// groupDir returns the directory of a unit that has a cgroup.
func (b *Bus) groupDir(s state) (dir string, err error) {
	root := b.cgroup
	if root == "" {
		root, err = cgroup.Mount()
	}
	return filepath.Join(root, s.cgroup), err
}

// loaded returns an error if systemd knows no such unit, or cannot read its file.
func (s state) loaded(unit string) error {
	if s.load != "loaded" {
		return fmt.Errorf("unit %s is %s", unit, s.load)
	}
	return nil
}
