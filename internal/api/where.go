package api

import (
	"slices"

	"srr/internal/service"
)

// Runs says whether a service runs.
type Runs string

// The values of Runs.
const (
	Running    Runs = "running"
	NotRunning Runs = "not running"
	NotKnown   Runs = "not known"
)

// Why is the reason why a service is not running, or why that is unknown.
type Why string

// The reasons for NotRunning. Only the last three are outages.
const (
	WhyStopped    Why = "stopped by an operator"
	WhyNotOffered Why = "not activated on any node"
	WhyJoining    Why = "the nodes that have it are joining"
	WhyChanging   Why = "starting or stopping"
	WhyIneligible Why = "no node may run it"
	WhyNowhere    Why = "runs nowhere"
)

// The reasons for NotKnown.
const (
	WhyBlind    Why = "this node does not see the others"
	WhyDetached Why = "left running without srrd"
	WhyUnclear  Why = "a node does not say whether it runs there"
	WhyNotHeard Why = "no node that has it is heard"
	WhyNoQuorum Why = "this node has no quorum, and does not hear all nodes that have it"
)

// Select returns the instances that match a predicate.
func (s *Service) Select(is func(*Instance) bool) (list []*Instance) {
	for i := range s.Instances {
		if is(&s.Instances[i]) {
			list = append(list, &s.Instances[i])
		}
	}
	return list
}

// Runs reports whether the instance is started. The last known state of an unreachable node does not count.
func (i *Instance) Runs() bool {
	return i.State == service.Started.String() && i.Hold != Released && i.Hold != Unknown && i.LastKnown.IsZero()
}

// Offered reports whether the instance's node is a candidate for the service, or has tried to become one.
func (i *Instance) Offered() bool {
	switch i.State {
	case service.Disabled.String(), service.Inactive.String(), service.Deactivated.String():
		return false
	}
	return true
}

// Running returns the running instances. Of the two in an overlapping move only one counts: the holder, until its
// successor is announced.
func (s *Service) Running() []*Instance {
	on := s.Select((*Instance).Runs)
	gives := func(i *Instance) bool { return i.Has(FlagHandsOver) }
	prepared := func(i *Instance) bool { return i.Has(FlagPrepared) }
	switch {
	case len(on) == 2 && prepared(on[0]) != prepared(on[1]): // also if the move is stalled or was canceled
		return slices.DeleteFunc(on, prepared)
	case !slices.ContainsFunc(on, gives):
		return on
	case slices.ContainsFunc(on, func(i *Instance) bool { return !gives(i) && i.Has(FlagAnnounced) }):
		return slices.DeleteFunc(on, gives)
	}
	return slices.DeleteFunc(on, func(i *Instance) bool { return !gives(i) })
}

// InTransition returns the instances that are starting or stopping.
func (s *Service) InTransition() []*Instance {
	return s.Select(func(i *Instance) bool {
		return i.LastKnown.IsZero() && (i.State == service.Starting.String() || i.State == service.Stopping.String())
	})
}

// Occupies reports whether the service is or may be present on the instance's node. That includes an instance that no
// longer blocks other nodes but is still being stopped.
func (i *Instance) Occupies() bool {
	var s service.State
	return i.Hold != Released || s.UnmarshalText([]byte(i.State)) == nil && s.Held()
}
