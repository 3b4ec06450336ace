package enforcer

import (
	"context"
	"net/netip"
	"path/filepath"
	"slices"
	"time"

	"srr/internal/agent/systemd"
	"srr/internal/base/cgroup"
	"srr/internal/routing/address"
)

// stop withdraws the addresses of units, and asks systemd to stop theirs. Both may take long:
// somebody else changes thousands of routes, or process 1 hangs.
func (g *guard) stop(units []*guarded) {
	if len(units) == 0 {
		return
	}
	for _, u := range units {
		g.log.Warn("srrd has not renewed a lease: withdrawing the addresses and asking systemd to stop the units", "service", u.Name)
		g.tell(u)
	}
	g.begin(Stopped, units, withdraw)
	g.begin(Stopped, units, stopUnits)
}

// again is the pause after something that failed.
const again = 100 * time.Millisecond

// begin does something for units, aside, and again until it succeeds, or is not due any more.
func (g *guard) begin(s Step, units []*guarded, do func([]*guarded) error) {
	g.aside.Add(1)
	go func() {
		defer g.aside.Add(-1)
		for told := false; ; units = g.current(units) {
			now := bootTime()
			units = slices.DeleteFunc(slices.Clone(units), func(u *guarded) bool { return !u.owes(s, now) })
			err := do(units)
			if err == nil {
				return
			}
			if !told {
				g.log.Error("a service cannot be stopped yet; retrying", "err", err)
				told = true
			}
			time.Sleep(again)
		}
	}()
}

// current returns units as they are guarded now. srrd may have stopped one meanwhile, and started it under
// a new lease, whose deadlines are in another place.
func (g *guard) current(units []*guarded) []*guarded {
	found := make(chan list, 1)
	g.requests <- func() { // run does not end while anything is under way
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

func stopUnits(units []*guarded) error {
	var all []string
	for _, u := range units {
		all = append(all, u.Systemd...)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	return systemd.Stop(ctx, all)
}

// kill ends what is in the control groups of all units whose time is over, and returns when to
// look again whether something is left, or has come back.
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
		groups := slices.Clone(u.Groups)
		for _, name := range u.Systemd {
			groups = append(groups, found[name]...)
		}
		if g.strike(u, groups) && len(u.Systemd) > 0 && now >= u.asked+later {
			u.asked, back = now, append(back, u) // Restart= of a unit that somebody has started again
		}
	}
	if len(back) > 0 {
		g.begin(Killed, back, stopUnits)
	}
	took := bootTime() - now
	for _, u := range due {
		again = min(again, now+took+u.pause(now, took))
	}
	return again
}

// stubborn is after how many rounds something cannot be killed.
const stubborn = 60

// strike kills what is in the groups of a unit, and reports whether there was something.
func (g *guard) strike(u *guarded, groups []string) bool {
	n := 0
	for _, dir := range groups {
		left := processes(dir)
		if left == 0 {
			continue
		}
		now := bootTime()
		if !u.owes(Killed, now) {
			return n > 0 // srrd has renewed it just now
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
		g.tell(u)
	}
	if u.rounds == stubborn {
		g.log.Error("processes of a service cannot be killed, and its lease is expiring", "service", u.Name, "processes", n)
	}
	return true
}

// processes counts what is in a control group, but for the process that keeps a scope ready.
func processes(dir string) int {
	g := cgroup.At(dir)
	if g.Empty() {
		return 0
	}
	return len(g.Processes()) - len(cgroup.At(filepath.Join(dir, systemd.HolderGroup)).Processes())
}

// clean removes the emptied control groups below those that srrd has made: what is started in
// one that was killed dies at birth (cgroup.Kill). Those of units are systemd's.
func (u *guarded) clean() {
	for _, dir := range u.Groups {
		below, _ := cgroup.At(dir).Children()
		for _, c := range below {
			_ = c.Remove()
		}
	}
}
