package systemd

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"srr/internal/agent"
)

// members are the units whose control groups hold the processes of a service: first the configured
// unit, under its real name, then every unit that systemd stops with it. The configured unit may have
// no process at all, like a target or Debian's postgresql.service.
type members []state

// dependencies reads from the properties of a unit which units it activates, and which stop with it
// (systemd.unit(5)). A unit that merely requires it is a client, unless it is also activated by it.
func dependencies(properties map[string]any) (pulls, parts []string) {
	list := func(names ...string) (all []string) {
		for _, name := range names {
			units, _ := properties[name].([]string)
			all = append(all, units...)
		}
		return all
	}
	pulls = list("Wants", "Requires", "BindsTo", "Upholds", "Triggers")
	requiring := slices.DeleteFunc(list("RequiredBy", "RequisiteOf"), func(unit string) bool { return !slices.Contains(pulls, unit) })
	return pulls, append(list("ConsistsOf", "BoundBy", "PropagatesStopTo"), requiring...)
}

// members queries systemd for units and, transitively, for their parts.
func (b *Bus) members(ctx context.Context, units ...string) (all members, err error) {
	seen := map[string]bool{}
	for queue := slices.Clone(units); len(queue) > 0; queue = queue[1:] {
		if seen[queue[0]] {
			continue
		}
		s, err := b.state(ctx, queue[0])
		if err != nil {
			return nil, err
		}
		if !seen[s.id] {
			all, queue = append(all, s), append(queue, s.parts...)
		}
		seen[queue[0]], seen[s.id] = true, true
	}
	return all, nil
}

func (m members) names() (names []string) {
	for i := range m {
		names = append(names, m[i].id)
	}
	slices.Sort(names)
	return names
}

// busy reports whether systemd has a job for any of them.
func (m members) busy() bool { return slices.ContainsFunc(m, func(s state) bool { return s.job != 0 }) }

// running returns the members that are not down, or have processes left.
func (b *Bus) running(m members) members {
	return slices.DeleteFunc(slices.Clone(m), func(s state) bool { return s.down() && b.empty(s) })
}

// daemon reports whether the unit is one that keeps processes while it is active.
func (s state) daemon() bool {
	kind := path.Ext(s.id)
	return kind == ".service" && s.load == "loaded" && s.kind != "oneshot" && !s.remains || kind == ".scope" || kind == ".slice"
}

// wrapper reports whether the unit leaves the work to other units, or to processes that systemd does not track.
func (s state) wrapper() bool {
	return !s.daemon() && slices.Contains([]string{".service", ".target", ".socket", ".timer", ".path"}, path.Ext(s.id))
}

// checkKillable warns if a stop or the enforcer may miss processes of the service.
func (b *Bus) checkKillable(ctx context.Context, m members) error {
	const remedy = "name the unit that runs the processes (such as postgresql@15-main.service), or give that unit PartOf="
	root := m[0]
	if !root.wrapper() {
		return nil
	}
	if !slices.ContainsFunc(m, state.daemon) {
		return &agent.Warning{
			Why:  fmt.Sprintf("unit %s has no processes that srrd can find, so its stop cannot be verified or forced, and the strict service may run twice", root.id),
			Hint: remedy + root.id,
		}
	}
	var outside []string
	for _, unit := range root.pulls {
		if path.Ext(unit) != ".service" || slices.Contains(m.names(), unit) {
			continue
		}
		s, err := b.state(ctx, unit)
		if err != nil {
			return &agent.Unvalidated{Why: err.Error()}
		}
		if s.daemon() && s.file != "enabled" { // one that is enabled at boot belongs to the host
			outside = append(outside, unit)
		}
	}
	if len(outside) == 0 {
		return nil
	}
	slices.Sort(outside)
	return &agent.Warning{
		Why:  fmt.Sprintf("unit %s starts %s but does not stop it, so that part of the strict service may run twice", root.id, strings.Join(outside, ", ")),
		Hint: remedy + root.id,
	}
}

// triggered warns of a socket, timer or path unit that outlasts a stop, and starts a member again without a lease.
func (b *Bus) triggered(ctx context.Context, m members) error {
	for _, member := range m {
		for _, unit := range member.triggers {
			if slices.Contains(m.names(), unit) {
				continue
			}
			s, err := b.state(ctx, unit)
			if err != nil {
				return &agent.Unvalidated{Why: err.Error()}
			}
			if !s.down() || s.file == "enabled" || slices.ContainsFunc(m, func(o state) bool { return slices.Contains(o.pulls, unit) }) {
				return &agent.Warning{
					Why:  fmt.Sprintf("%s does not stop with unit %s and can start %s again, so the strict service may run twice", unit, m[0].id, member.id),
					Hint: fmt.Sprintf("systemctl disable --now %s; if the service needs it, also give it PartOf=%s", unit, m[0].id),
				}
			}
		}
	}
	return nil
}

// members includes the units that were members at any time since the last verified stop: `systemctl
// disable` removes an alias, and a reload a dependency, while the processes go on.
func (a *Agent) members(ctx context.Context) (members, error) {
	a.mu.Lock()
	units := append([]string{a.unit}, a.known...)
	a.mu.Unlock()
	m, err := a.bus.members(ctx, units...)
	if err == nil && len(units) == 1 && m[0].load != "loaded" { // systemd no longer knows the unit's parts
		m, err = a.bus.members(ctx, append(units, a.savedMembers()...)...)
	}
	if err == nil {
		a.remember(m.names())
	}
	return m, err
}

func (a *Agent) remember(names []string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !slices.Equal(a.known, names) {
		a.saveMembers(names)
	}
	a.known = names
}

// report registers the members with the enforcer.
func (a *Agent) report(ctx context.Context) (members, error) {
	m, err := a.members(ctx)
	if err == nil && a.Register != nil {
		err = a.Register(ctx, a.unit, m.names())
	}
	return m, err
}

// followPause is the least time between two reports, however many units of the host change.
const followPause = 500 * time.Millisecond

// follow reports the members whenever a unit of the host changes, until ctx ends: a new instance of a template joins
// its wrapper without a signal from the wrapper. A daemon without parts is reported once.
func (a *Agent) follow(ctx context.Context) {
	changed, cancel := a.bus.subscribe(anyUnit)
	defer cancel()
	for {
		m, err := a.report(ctx)
		if err == nil && len(m) == 1 && !m[0].wrapper() || !pause(ctx, followPause) {
			return
		}
		if err != nil {
			continue
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}
