package systemd

import (
	"context"
	"slices"

	sd "github.com/coreos/go-systemd/v22/dbus"

	"srr/internal/base/clock"
	"srr/internal/service"
)

// A unit that a socket, timer or path unit merely triggers would outlive its trigger in systemd. srrd stops it, but unless
// a lease requires more, it leaves the timeout and the choice of processes to the unit's TimeoutStopSec= and KillMode=.

// spared returns the members that srrd does not kill by default: those that only a trigger makes members.
func (a *Agent) spared(m members) members {
	if len(m) == 0 || a.SparesJobs == nil || !a.SparesJobs() {
		return nil
	}
	parts := m.reachable(func(s state) []string { return s.parts }).names()
	all := m.reachable(func(s state) []string { return slices.Concat(s.parts, s.triggered) })
	return slices.DeleteFunc(all, func(s state) bool { return slices.Contains(parts, s.id) })
}

// reachable returns the configured unit, the given ones, and the members to which next leads from them.
func (m members) reachable(next func(state) []string, units ...string) (found members) {
	for queue := append([]string{m[0].id}, units...); len(queue) > 0; queue = queue[1:] {
		isNext := func(s state) bool { return s.id == queue[0] }
		if k := slices.IndexFunc(m, isNext); k >= 0 && !slices.ContainsFunc(found, isNext) {
			found = append(found, m[k])
			queue = append(queue, next(m[k])...)
		}
	}
	return found
}

// running returns the members that are not down, or have processes left that srrd has to end.
func (a *Agent) running(m members) members {
	spared := a.spared(m).names()
	return slices.DeleteFunc(slices.Clone(m), func(s state) bool {
		return s.down() && (slices.Contains(spared, s.id) || a.bus.empty(s))
	})
}

// awaitSpared gives the spared members the rest of their own stop timeouts. It takes and returns the result of the
// configured unit's stop job, which systemd may have queued behind theirs.
func (a *Agent) awaitSpared(ctx context.Context, m members, res service.Result) service.Result {
	spared := a.spared(m)
	a.requestStop(ctx, spared)
	a.awaitAll(ctx, spared, state.hasNoJob)
	if len(spared) == 0 || res.Outcome == service.OK {
		return res
	}
	ctx, cancel := clock.WithTimeout(ctx, a.bus.allow(killGrace))
	defer cancel()
	return a.job(ctx, (*sd.Conn).StopUnitContext)
}
