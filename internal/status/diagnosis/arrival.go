package diagnosis

import (
	"slices"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/service"
)

// Arrival is how far a service has come on its way to another node.
type Arrival int

// The stages.
const (
	StillHere   Arrival = iota // it runs or stops on a node that it is to leave
	InTransit                  // it starts on another node, or waits there for its first successful check
	Unconfirmed                // it runs there, and evidence that it is served is missing
	Unserved                   // it has left and is not served, although no start is in progress
	Arrived                    // it is served there, or an operator has stopped it
	Failed                     // it has failed on every node that could take it
)

// ArrivalOf says whether a service has arrived on another node than those that it is to leave. The text describes any
// stage but Arrived.
func ArrivalOf(s *api.Snapshot, svc *api.Service, leaves func(routerid.ID) bool) (Arrival, string) {
	isHeard := func(i *api.Instance) bool {
		return !slices.ContainsFunc(s.Nodes, func(n api.Node) bool { return n.RouterID == i.RouterID && n.State == api.NodeDown })
	}
	here := svc.Select(func(i *api.Instance) bool { return leaves(i.RouterID) && i.Occupies() && isHeard(i) })
	there := svc.Select(func(i *api.Instance) bool { return !leaves(i.RouterID) && i.Offered() && isHeard(i) })
	left := slices.DeleteFunc(slices.Clone(there), hasGivenUp)
	switch {
	case len(there) > 0 && len(left) == 0:
		return Failed, "it has failed on " + there[0].Title() + ": " + FailureText(there[0].Failure)
	case len(here) > 0:
		return StillHere, describeState(here[0])
	}
	if k := slices.IndexFunc(left, (*api.Instance).Runs); k >= 0 {
		return arrivalOn(svc, left[k])
	}
	if u := s.Unit(svc.Unit()); svc.StoppedMember != "" || u != nil && u.Stopped() {
		return Arrived, ""
	}
	if on := svc.InTransition(); len(on) > 0 {
		return InTransit, "it is " + on[0].Word() + " on " + on[0].Title()
	}
	return Unserved, "it runs on no other node"
}

// arrivalOn judges a service that runs on its new node. Early versions have no verdicts.
func arrivalOn(svc *api.Service, i *api.Instance) (Arrival, string) {
	switch v := svc.Served; {
	case v != nil && v.Yes() && svc.Outside == api.OutsidePending:
		return Unconfirmed, "it has not responded to a standby yet"
	case v != nil && v.Yes(), v == nil && !ComesUp(i):
		return Arrived, ""
	case v != nil && v.Answer == api.AnswerUnknown:
		return Unconfirmed, v.Reason
	case v == nil, ComesUp(i) && !i.Has(api.FlagUnreached):
		return InTransit, "it has started on " + i.Title() + ", and has not passed its health check or announced its address"
	default:
		return Unserved, v.Reason
	}
}

// ComesUp reports whether a started instance waits for its first successful check, after which it announces its addresses.
func ComesUp(i *api.Instance) bool {
	if len(i.Addresses) > 0 {
		return !i.Has(api.FlagAnnounced)
	}
	return i.Health != "" && i.Health != service.Up.String()
}

// hasGivenUp includes a failed trial, after which the node is a standby again at once, but held off.
func hasGivenUp(i *api.Instance) bool {
	hasFailed := i.State == service.FailedReleased.String() || i.State == service.FailedHeld.String()
	isHeldOff := i.Has(api.FlagHeldOff) && !i.Occupies()
	return i.Failure != nil && (hasFailed || isHeldOff)
}

// describeState returns the state of an instance, with what keeps it in that.
func describeState(i *api.Instance) string {
	state := service.StateWords(i.State)
	switch {
	case i.Stays != "":
		return state + ": " + i.Stays
	case i.Pending != nil:
		return state + ", waits: " + i.Pending.Awaited()
	case i.Failure != nil:
		return state + ": " + i.Failure.Text
	}
	return state
}
