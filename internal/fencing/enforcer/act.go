package enforcer

import (
	"context"
	"net/netip"
	"path/filepath"
	"slices"
	"time"

	"srr/internal/agent/process"
	"srr/internal/agent/systemd"
	"srr/internal/base/cgroup"
	"srr/internal/routing/address"
)

// stop withdraws the addresses of units, and asks systemd to stop their systemd units. Both run in the background,
// since they may be slow: another process may be changing thousands of routes, or PID 1 may hang.
func (g *guard) stop(units []*guarded) {
	if len(units) == 0 {
		return
	}
	for _, u := range units {
		g.log.Warn("srrd has not renewed a lease: withdrawing the addresses and asking systemd to stop the units", "service", u.Name)
		g.notify(u)
	}
	g.background(Stopped, units, withdraw)
	g.background(Stopped, units, g.stopUnits)
}

// retryPause is the delay after a failed action.
const retryPause = 100 * time.Millisecond

// background runs an action for units in a goroutine, and retries until it succeeds or the step is no longer due.
func (g *guard) background(s Step, units []*guarded, do func([]*guarded) error) {
	g.active.Add(1)
	go func() {
		defer g.active.Add(-1)
		for told := false; ; units = g.current(units) {
			now := bootTime()
			units = slices.DeleteFunc(slices.Clone(units), func(u *guarded) bool { return !u.isDue(s, now) })
			err := do(units)
			if err == nil {
				return
			}
			if !told {
				g.log.Error("a service cannot be stopped yet; retrying", "err", err)
				told = true
			}
			time.Sleep(retryPause)
		}
	}()
}

// current looks the units up again by name. srrd may have stopped one meanwhile and started it under a new lease, whose
// deadlines are in another cell.
func (g *guard) current(units []*guarded) []*guarded {
	found := make(chan list, 1)
	g.requests <- func() { // run does not return while a background action is active
		names := map[string]bool{}
		for _, u := range units {
			names[u.Name] = true
		}
		found <- slices.DeleteFunc(slices.Clone(g.units), func(u *guarded) bool { return !names[u.Name] })
	}
	return <-found
}

func withdraw(units []*guarded) error {
	var all []netip.Addr
	for _, u := range units {
		all = append(all, u.Addresses...)
	}
	return address.Remove(all)
}

// stopUnits also keeps systemd from starting the units again, as srrd does when a lease ends. The bars come first: by
// the time that a slow systemd has answered, srrd may have lifted them for a new lease.
func (g *guard) stopUnits(units []*guarded) error {
	var all []string
	for _, u := range units {
		all = append(all, u.Systemd...)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	_ = g.conditions.Bar(all...) // the units are killed in any case
	return systemd.Stop(ctx, all)
}

// kill kills the processes of all units past their kill deadline, and returns when to check again for processes that
// remain or have reappeared.
func (g *guard) kill(now time.Duration) (again time.Duration) {
	again = never
	var due []*guarded
	var names []string
	for _, u := range g.units {
		if u.Done == Killed {
			due, names = append(due, u), append(names, u.Systemd...)
		}
	}
	if len(due) == 0 {
		return again
	}
	found := systemd.Groups(names)
	var back []*guarded
	for _, u := range due {
		var groups []string
		for _, dir := range u.Groups {
			groups = append(groups, g.targets(dir)...)
		}
		for _, name := range u.Systemd {
			groups = append(groups, found[name]...)
		}
		if g.killGroups(u, groups) && len(u.Systemd) > 0 && now >= u.asked+longPause {
			u.asked, back = now, append(back, u) // systemd restarted it (Restart=), or it was started again
		}
	}
	if len(back) > 0 {
		g.background(Killed, back, g.stopUnits)
	}
	took := bootTime() - now
	for _, u := range due {
		again = min(again, now+took+u.pause(now, took))
	}
	return again
}

// targets returns the control groups to kill for the group of a service. The calls that stop the service and verify
// that are spared while a srrd is connected, which limits their duration. Otherwise no cleanup could finish.
func (g *guard) targets(dir string) (dirs []string) {
	group := cgroup.At(dir)
	if group.Empty() {
		return nil
	}
	children, err := group.Children()
	if err != nil || len(g.sessions) == 0 || group.HasOwnProcesses() {
		return []string{dir}
	}
	for _, c := range children {
		if !process.IsCleanup(c) && filepath.Base(c.Dir()) != systemd.HolderGroup {
			dirs = append(dirs, c.Dir())
		}
	}
	return dirs
}

// unkillableRounds is the number of rounds after which processes are reported as unkillable.
const unkillableRounds = 60

// killGroups kills the processes in the control groups of a unit, and reports whether there were any.
func (g *guard) killGroups(u *guarded, groups []string) bool {
	n := 0
	for _, dir := range groups {
		left := processes(dir)
		if left == 0 {
			continue
		}
		now := bootTime()
		if !u.isDue(Killed, now) {
			return n > 0 // srrd has just renewed the lease
		}
		u.seen = now
		n += left
		cgroup.At(dir).SendKill(u.rounds > 0)
	}
	if n == 0 {
		if u.rounds > 0 {
			u.clean()
		}
		u.rounds = 0
		return false
	}
	u.rounds++
	if !u.killed {
		u.killed = true
		g.log.Error("the lease of a service is expiring; killing its remaining processes", "service", u.Name, "processes", n)
		g.notify(u)
	}
	if u.rounds == unkillableRounds {
		g.log.Error("processes of a service cannot be killed, and its lease is expiring", "service", u.Name, "processes", n)
	}
	return true
}

// processes counts the processes in a control group, except the placeholder that keeps a scope alive.
func processes(dir string) int {
	g := cgroup.At(dir)
	if g.Empty() {
		return 0
	}
	return len(g.Processes()) - len(cgroup.At(filepath.Join(dir, systemd.HolderGroup)).Processes())
}

// clean removes the emptied control groups below those that srrd has created, because a process started in a killed
// group dies at once (cgroup.Kill). The groups of systemd units are left to systemd.
func (u *guarded) clean() {
	for _, dir := range u.Groups {
		below, _ := cgroup.At(dir).Children()
		for _, c := range below {
			if !process.IsCleanup(c) { // srrd may be about to start a call in it
				_ = c.Remove()
			}
		}
	}
}
