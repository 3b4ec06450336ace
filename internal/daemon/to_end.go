package daemon

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"srr/internal/base/clock"
	"srr/internal/config"
	"srr/internal/enforcer"
	"srr/internal/lease"
	"srr/internal/service"
)

// toEnd is what the fence has to end of each strict unit.
type toEnd struct {
	units map[string]enforcer.Unit // as the file says
	keys  map[string]service.Unit
	named map[string]string // the unit of each service that is in one of these
	// left is what was guarded under an earlier file, and still may run. What any service of the present
	// one has is not among it: that one ends it.
	left map[string]enforcer.Unit
	has  map[string]bool
	// members are, for each configured systemd unit, the units that hold its processes, as its agent has reported them.
	members map[string][]string
}

// toEndOf is what the present configuration says.
func toEndOf(d *Daemon) *toEnd {
	t := &toEnd{units: map[string]enforcer.Unit{}, keys: map[string]service.Unit{}, named: map[string]string{}, left: map[string]enforcer.Unit{}, has: map[string]bool{}}
	t.members = map[string][]string{}
	for i := range d.cfg.Services {
		s := &d.cfg.Services[i]
		one := enforcer.Unit{Addresses: s.Addresses}
		if s.Agent.Unit != "" {
			one.Systemd = []string{s.Agent.Unit}
		}
		if s.Agent.Traits().Groups {
			one.Groups = []string{d.agents.host.Groups.Group(s.Name).Dir()}
		}
		t.note(&one)
		if s.Spec.Strict || slices.ContainsFunc(d.cfg.Services, func(o config.Service) bool { return o.Spec.Strict && o.Unit() == s.Unit() }) {
			name := s.Unit().String()
			t.units[name], t.keys[name], t.named[s.Name] = joined(t.units[name], one), s.Unit(), name
		}
	}
	return t
}

// note has nothing of it count as left.
func (t *toEnd) note(u *enforcer.Unit) {
	for _, a := range u.Addresses {
		t.has[a.String()] = true
	}
	for _, name := range slices.Concat(u.Systemd, u.Groups) {
		t.has[name] = true
	}
}

func joined(a, b enforcer.Unit) enforcer.Unit {
	a.Addresses, a.Systemd, a.Groups = slices.Concat(a.Addresses, b.Addresses), slices.Concat(a.Systemd, b.Systemd), slices.Concat(a.Groups, b.Groups)
	return a
}

// orphaned is what a unit had under an earlier file, and no service has now.
func (t *toEnd) orphaned(name string) enforcer.Unit {
	old := t.left[name]
	return enforcer.Unit{
		Addresses: slices.DeleteFunc(slices.Clone(old.Addresses), func(a netip.Addr) bool { return t.has[a.String()] }),
		Systemd:   slices.DeleteFunc(slices.Clone(old.Systemd), func(name string) bool { return t.has[name] }),
		Groups:    slices.DeleteFunc(slices.Clone(old.Groups), func(dir string) bool { return t.has[dir] }),
	}
}

// of is all that the fence has to know of a unit under a lease.
func (t *toEnd) of(name string, s *lease.Status) enforcer.Unit {
	u := joined(t.units[name], t.orphaned(name))
	for _, unit := range t.units[name].Systemd {
		u.Systemd = append(u.Systemd, t.members[unit]...)
	}
	slices.Sort(u.Systemd)
	u.Systemd = slices.Compact(u.Systemd)
	u.Name, u.At, u.Text = name, fenceAt(s), left{s.Epochs}.text()
	return u
}

// regrouped sorts what an earlier srrd has left under leases into the units of the present file, so that a
// service that has another group now keeps its lease. One that the file does not have strict stays where it was.
func (t *toEnd) regrouped(units []enforcer.Unit) (all []enforcer.Unit) {
	next, epochs := map[string]enforcer.Unit{}, map[string]map[string]uint64{}
	for _, u := range units {
		if u.At.Kill == 0 {
			continue // it was given back
		}
		var was left
		if json.Unmarshal([]byte(u.Text), &was) != nil || len(was.Epochs) == 0 {
			next[u.Name] = endedWith(u, next[u.Name])
			continue
		}
		names := map[string]bool{}
		for member, epoch := range was.Epochs {
			name := cmp.Or(t.named[member], u.Name)
			if epochs[name] == nil {
				epochs[name] = map[string]uint64{}
			}
			names[name], epochs[name][member] = true, max(epochs[name][member], epoch)
		}
		for name := range names {
			next[name] = endedWith(u, next[name])
		}
	}
	for name, u := range next {
		u.Name, u.Text = name, left{epochs[name]}.text()
		all = append(all, u)
	}
	return all
}

// endedWith is one unit made of two, which ends when the first of them has to. The second one may be zero.
func endedWith(a, b enforcer.Unit) enforcer.Unit {
	if b.At.Kill != 0 {
		a.At = lease.Deadlines{Stop: min(a.At.Stop, b.At.Stop), Kill: min(a.At.Kill, b.At.Kill), Reset: min(a.At.Reset, b.At.Reset), End: min(a.At.End, b.At.End)}
	}
	a.Done = max(a.Done, b.Done)
	return joined(a, b)
}

func (l left) text() string {
	text, _ := json.Marshal(l) // numbers always have a form
	return string(text)
}

// follow takes over from an earlier file what is guarded.
func (t *toEnd) follow(was *toEnd, guarded map[string]lease.Status) {
	for name, s := range guarded {
		t.left[name] = was.of(name, &s)
	}
	for unit, members := range was.members {
		if t.has[unit] {
			t.members[unit] = members
		}
	}
	for name, key := range was.keys { // the core still knows what runs
		t.keys[name] = key
	}
}

// fenceMembers implements systemd.Fence. The fence finds control groups by name, without systemd, which may hang.
func (d *Daemon) fenceMembers(ctx context.Context, unit string, members []string) error {
	l := d.leases
	if l == nil || slices.Equal(members, []string{unit}) {
		return nil
	}
	for {
		armed := false
		err := l.do(ctx, func(time.Duration) {
			if !slices.Equal(l.members[unit], members) {
				l.members[unit] = members
				l.arm()
			}
			armed = !l.fences(unit) || l.arming == nil && l.council.unfenced == ""
		})
		if err == nil && armed {
			return nil
		}
		if !clock.Pause(ctx, 10*time.Millisecond) {
			return fmt.Errorf("the fence has not confirmed the members of unit %s: see the log of srrd", unit)
		}
	}
}

// fences reports whether a systemd unit belongs to a strict service, or to the group of one.
func (t *toEnd) fences(unit string) bool {
	for _, u := range t.units {
		if slices.Contains(u.Systemd, unit) {
			return true
		}
	}
	return false
}

// leaseOf is what a start of the unit has to wait for.
func (l *leases) leaseOf(unit string) func(context.Context) error {
	return func(ctx context.Context) error {
		return awaitLease(ctx, func() lease.Deadlines { return l.fence.Deadlines(unit) })
	}
}

// awaitLease returns when a service may be started, or when nobody wants that any more. Whoever decided on the
// start may have been asleep since then, and sooner or later finds out; this is asked at the last moment.
func awaitLease(ctx context.Context, deadlines func() lease.Deadlines) error {
	for bootTime() >= deadlines().Stop {
		select {
		case <-ctx.Done():
			return errors.New("its lease has ended")
		case <-time.After(10 * time.Millisecond):
		}
	}
	return nil
}
