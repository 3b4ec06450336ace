package comparison

import (
	"context"
	"maps"
	"path"
	"time"

	"srr/internal/agent"
	"srr/internal/agent/filescan"
	"srr/internal/agent/preflight"
	"srr/internal/base/clock"
	"srr/internal/service"
)

const (
	// scanDelay lets the starts and preflights of a new configuration go first.
	scanDelay = 2 * time.Second
	// scanTurn is how long the scan of one service may delay that of the next.
	scanTurn = 250 * time.Millisecond
)

// scanners has the services with anything to compare, by name. It is immutable.
type scanners map[string]*filescan.Scanner

// Reconfigured implements subsystem.Subsystem.
func (cp *Comparison) Reconfigured() {
	before := *cp.scanners.Load()
	next := scanners{}
	for name, spec := range cp.specs() {
		next[name] = before[name]
		if next[name] == nil || !next[name].Spec.Equal(spec) {
			next[name] = &filescan.Scanner{Spec: spec}
		}
	}
	if !maps.Equal(before, next) {
		cp.scanners.Store(&next)
		cp.reconfigured.raise()
		cp.changed.raise()
	}
}

// specs returns what to scan, by service.
func (cp *Comparison) specs() map[string]filescan.Spec {
	c := cp.host.Config()
	var mounts []string
	hasDisk := map[service.Unit]bool{}
	for i := range c.Services {
		s := &c.Services[i]
		if m, ok := cp.opt.Agent(s.Name).(agent.Mounter); ok && m.MountPoint() != "" {
			mounts = append(mounts, path.Clean(m.MountPoint()))
		}
		hasDisk[s.Unit()] = hasDisk[s.Unit()] || s.IsStorage
	}
	specs := map[string]filescan.Spec{}
	for i := range c.Services {
		s := &c.Services[i]
		user, _ := cp.opt.Agent(s.Name).(agent.FileUser)
		isImplied := user != nil && len(c.Peers) > 1
		if isImplied || s.Files.IsSet() {
			specs[s.Name] = filescan.Spec{
				Root: cp.host.Root, Agent: user, Include: s.Files.Include, Exclude: s.Files.Exclude,
				Mounts: mounts, HasDisk: hasDisk[s.Unit()],
			}
		}
	}
	return specs
}

// scanRegularly scans one service after the other, on the schedule of the preflight.
func (cp *Comparison) scanRegularly(ctx context.Context) {
	var due <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-due:
		case <-cp.reconfigured:
			clock.Pause(ctx, scanDelay)
		}
		cp.scanAll(ctx)
		due = clock.Next(preflight.Every)
	}
}

func (cp *Comparison) scanAll(ctx context.Context) {
	table, err := filescan.ReadMountTable(cp.host.Root)
	if err != nil {
		cp.host.Log.Warn("cannot compare the files of the services; retrying", "err", err)
		return
	}
	for _, scanner := range *cp.scanners.Load() {
		if ctx.Err() == nil {
			cp.scan(ctx, scanner, table)
		}
	}
}

// scan leaves a slow scan running in the background.
func (cp *Comparison) scan(ctx context.Context, scanner *filescan.Scanner, table filescan.MountTable) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		if scanner.Scan(ctx, table) {
			cp.changed.raise()
		}
	}()
	select {
	case <-done:
	case <-time.After(scanTurn):
	}
}
