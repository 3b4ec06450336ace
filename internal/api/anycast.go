package api

import (
	"fmt"
	"strings"

	"srr/internal/base/routerid"
)

// Anycast is the state of a service that runs on every node that has it.
type Anycast struct {
	Min     int `json:"min"`     // anycast.min; the highest, if the nodes differ
	Serving int `json:"serving"` // instances that are announced, and not known to be unhealthy
	// Pending counts the instances that are expected to serve shortly: they are starting, or srrd restarts there.
	Pending int `json:"pending,omitempty"`
	// Nodes are all nodes on which the service is activated, including those that are down, by router ID.
	Nodes []AnycastNode `json:"nodes"`
}

// AnycastNode says whether one node serves an anycast service.
type AnycastNode struct {
	RouterID routerid.ID  `json:"router_id"`
	Node     string       `json:"node"`
	State    AnycastState `json:"state"`
	Reason   string       `json:"reason"` // human-readable form of State
	// Unverified is set if the instance serves, but recent evidence of that is missing.
	Unverified Cause `json:"unverified,omitempty"`
	// Essential: the service is not known to survive the loss of this node.
	Essential bool `json:"essential,omitempty"`
}

// AnycastState is AnycastServing, or the reason why an instance does not serve.
type AnycastState string

// The states of an anycast instance.
const (
	AnycastServing      AnycastState = "serving"
	AnycastWithdrawn    AnycastState = "unhealthy and withdrawn"
	AnycastUnhealthy    AnycastState = "unhealthy but announced"
	AnycastNotAnnounced AnycastState = "not announced"
	AnycastStarting     AnycastState = "starting"
	AnycastRestarting   AnycastState = "restarting"
	AnycastDrained      AnycastState = "drained"
	AnycastStopped      AnycastState = "stopped"
	AnycastFailed       AnycastState = "failed"
	AnycastDiffers      AnycastState = "not anycast"
	AnycastDetached     AnycastState = "srrd restarting"
	AnycastSilent       AnycastState = "srrd silent"
	AnycastUnreachable  AnycastState = "unreachable"
)

// Serves reports whether the node counts as serving.
func (n AnycastNode) Serves() bool { return n.State == AnycastServing }

// Summary returns a text such as "3 of 4 serving".
func (a *Anycast) Summary() string { return fmt.Sprintf("%d of %d serving", a.Serving, len(a.Nodes)) }

// BelowMin reports whether fewer instances serve than the configuration asks for.
func (a *Anycast) BelowMin() bool { return a.Serving < a.Min }

// NotServing lists the nodes that do not serve, each with its state.
func (a *Anycast) NotServing() string {
	var list []string
	for _, n := range a.Nodes {
		if !n.Serves() {
			list = append(list, n.Node+" "+string(n.State))
		}
	}
	return strings.Join(list, ", ")
}

// Describe is Summary followed by NotServing.
func (a *Anycast) Describe() string {
	if rest := a.NotServing(); rest != "" {
		return a.Summary() + " (" + rest + ")"
	}
	return a.Summary()
}

// On returns the entry of a node. It returns nil if there is none, or if a is nil.
func (a *Anycast) On(id routerid.ID) *AnycastNode {
	for k := 0; a != nil && k < len(a.Nodes); k++ {
		if a.Nodes[k].RouterID == id {
			return &a.Nodes[k]
		}
	}
	return nil
}

// AnycastOf returns the state of a unit that is an anycast service, or nil.
func (s *Snapshot) AnycastOf(u *Unit) *Anycast {
	for i := 0; !u.Group && i < len(s.Services); i++ {
		if s.Services[i].Name == u.Name {
			return s.Services[i].Anycast
		}
	}
	return nil
}
