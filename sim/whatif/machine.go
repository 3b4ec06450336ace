package whatif

import (
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/node/membership"
	"srr/internal/service"
)

// machine is the known state of one node.
type machine struct {
	id          routerid.ID
	name        string // in commands and answers; unique
	down        bool   // cannot be reached
	silent      bool   // reachable, but its srrd sends no records
	votes       bool   // on strict services
	witness     bool   // it only votes
	flags       medium.NodeFlags
	incarnation uint64
	instances   []instance // sorted by service
	unknown     []string   // services that it may hold, silently
}

// instance is the known state of one service on one node.
type instance struct {
	spec    service.Spec
	state   service.State
	failure medium.Failure
	heldOff bool
	claim   uint64
	intent  medium.Intent
	paused  medium.Pause
	spent   bool
	down    bool // its check fails, and only ranks the node or withdraws an anycast route
	// colocated: anti-affinity has lowered spec.Preference.
	colocated bool
}

// self returns the local node, whose state is fully known.
func (p *Snapshot) self() *machine {
	m := &machine{id: p.RouterID, name: p.Name, flags: p.Self.Flags, incarnation: p.Self.Incarnation}
	for k := range p.Own {
		v := &p.Own[k]
		i := instance{
			spec: *v.Spec, state: v.State, failure: v.Failure, heldOff: yields(v.Flags), claim: v.Claim, paused: v.Paused,
			intent: p.Intents[v.Spec.Unit()], spent: v.Flags.Has(medium.IntentSpent), down: (v.Spec.Ranked || v.Anycast.Min > 0) && v.Health == service.Down,
		}
		i.colocated = v.Preference == 0 && p.avoids(v.Spec.Unit())
		i.spec.Anycast = v.Anycast.Min
		i.spec.Preference, i.spec.Weighted = v.Preference, false
		i.heldOff = i.heldOff && !i.down
		i.spec.Activation = activation(v.State)
		i.spec.Leader, i.spec.Promotable = false, false
		i.spec.Strict = v.Flags.Has(medium.Strict) && p.Quorum != nil
		m.instances = append(m.instances, i)
	}
	m.sort()
	return m
}

// avoids reports whether a member of a local unit has anti-affinity.
func (p *Snapshot) avoids(u service.Unit) bool {
	return slices.ContainsFunc(p.Own, func(v node.InstanceView) bool { return v.Spec.Unit() == u && len(v.Spec.Avoid) > 0 })
}

// activation returns the activation that reproduces the state of an instance.
func activation(s service.State) service.Activation {
	switch s {
	case service.Disabled:
		return service.ActivateDisabled
	case service.Inactive, service.Deactivated:
		return service.ActivateManual
	}
	return service.ActivateAuto
}

func (m *machine) sort() {
	slices.SortFunc(m.instances, func(a, b instance) int {
		if a.spec.Name < b.spec.Name {
			return -1
		}
		return 1
	})
}

// peer returns another node, as far as its records describe it. own returns the local configuration of a service, or
// nil.
func (p *Snapshot) peer(v *membership.NodeView, own func(string) *service.Spec) *machine {
	m := &machine{id: v.ID, name: v.ID.String(), down: v.Reach.State == medium.ReachDown, silent: v.Node == nil}
	if v.Node != nil {
		m.flags, m.incarnation = v.Node.Node.Flags, v.Node.Version.Incarnation
		if v.Node.Node.Name != "" {
			m.name = v.Node.Node.Name
		}
	}
	for k := range v.Instances {
		b := v.Instances[k].Instance
		spec := specOf(b, own(b.Service))
		spec.Strict = b.Flags.Has(medium.Strict) && p.Quorum != nil
		down := (spec.Ranked || spec.Anycast > 0) && b.Health == service.Down
		m.instances = append(m.instances, instance{
			spec: spec, state: b.State, failure: b.Failure, heldOff: yields(b.Flags) && !down, down: down,
			claim: b.Claim, intent: b.Intent, spent: b.Flags.Has(medium.IntentSpent), colocated: b.Colocated, paused: b.Paused,
		})
	}
	for name := range v.Unknown {
		m.unknown = append(m.unknown, name)
	}
	slices.Sort(m.unknown)
	m.sort()
	return m
}

// specOf reconstructs the configuration of a service on another node from its record. The remaining settings are the
// local ones if the digests match, and otherwise the defaults.
func specOf(b *medium.Instance, own *service.Spec) service.Spec {
	s := defaults()
	if own != nil && own.Digest == b.Digest {
		s = *own
	}
	s.Name, s.Group, s.DependsOn, s.Addresses = b.Service, b.Group, b.DependsOn, b.Addresses
	s.Critical, s.Preference, s.Scope, s.Digest = b.Critical, b.Preference, b.Scope, b.Digest
	s.DeadAfter, s.Activation = b.DeadAfter, service.ActivateAuto
	s.Release, s.Overlap = service.ReleaseAddress, b.Flags.Has(medium.Overlap)
	s.Anycast = b.Anycast.Min
	if s.Anycast == 0 && (b.DeadAfter == 0 || len(b.Addresses) == 0) {
		s.Release = service.ReleaseVerified
	}
	s.HasCheck = b.CheckInterval > 0
	if s.HasCheck {
		s.CheckInterval = b.CheckInterval
	} else {
		s.StandbyCheck = service.StandbyCheck{}
	}
	s.Weighted = false // the record has the preference with its weights
	return s
}

// defaults returns the default configuration, for a service whose primitives are unknown.
func defaults() service.Spec {
	s := service.Spec{
		Recovery: service.Recovery{Restarts: 3, RestartWindow: 10 * time.Minute, FailureTimeout: 10 * time.Minute, FailureMax: 2 * time.Hour},
		Checking: service.Checking{UnknownTimeout: 5 * time.Minute},
	}
	for _, p := range []service.Primitive{service.Activate, service.Deactivate, service.Start, service.Stop, service.Restart} {
		s.Primitives[p] = true
	}
	for p := range s.Timeout {
		s.Timeout[p] = 30 * time.Second
	}
	s.Timeout[service.Start] = time.Minute
	return s
}

// settled reports whether an instance in this state stays as it is by itself.
func settled(s service.State) bool {
	switch s {
	case service.Injected, service.Starting, service.Stopping, service.Deactivated:
		return false
	}
	return true
}

// runs lists the services that run.
func (m *machine) runs(only map[service.Unit]bool) (names []string) {
	for i := range m.instances {
		in := &m.instances[i]
		if wanted(only, in.spec.Unit()) && (in.state == service.Started || in.state == service.FailedHeld) {
			names = append(names, in.spec.Name)
		}
	}
	return names
}

// wanted reports whether a unit is simulated; a nil filter includes all.
func wanted(only map[service.Unit]bool, u service.Unit) bool { return only == nil || only[u] }

// specs are the services that are configured.
func (m *machine) specs(only map[service.Unit]bool) (all []service.Spec) {
	for i := range m.instances {
		if wanted(only, m.instances[i].spec.Unit()) {
			s := m.instances[i].spec
			s.PublishEvery = 0 // periodic calls could keep the cluster from coming to rest
			all = append(all, s)
		}
	}
	return all
}

// saved returns the state that srrd on the node would have saved in its current boot.
func (m *machine) saved(only map[service.Unit]bool, at time.Time, boot medium.BootID) node.SavedState {
	past := node.SavedState{}
	past.Node(m.incarnation, m.flags)
	units := map[service.Unit]node.Saved{}
	for i := range m.instances {
		in := &m.instances[i]
		u := in.spec.Unit()
		if !wanted(only, u) {
			continue
		}
		was := units[u]
		was.Claim = max(was.Claim, in.claim)
		if was.Intent.Version.Less(in.intent.Version) {
			was.Intent = in.intent
		}
		if in.spent && was.Spent.Less(in.intent.Version) {
			was.Spent = in.intent.Version
		}
		units[u] = was
		if settled(in.state) && (in.state != service.Stopped || in.failure.Count > 0 || in.paused != 0) {
			s := node.Saved{State: in.state, Boot: boot, SavedFailure: node.SavedFailure{Failure: in.failure, HeldOff: in.heldOff}}
			s.Paused = in.paused
			if in.failure.Count > 0 {
				s.FailedAt = at
			}
			past.Instance(in.spec.Name, s)
		}
	}
	for u, s := range units {
		past.Unit(u, s)
	}
	return past
}

// yields reports whether an instance preempts no holder. Elections cannot be predicted, so a standby node is assumed to
// be elected only when no other node can run the service.
func yields(f medium.InstanceFlags) bool {
	return f.Has(medium.HeldOff) || f.Has(medium.Standby)
}
