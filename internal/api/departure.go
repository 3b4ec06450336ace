package api

import (
	"slices"

	"srr/internal/medium"
)

// ShutdownProgress is the state of the last shutdown command that had to wait for services to move.
type ShutdownProgress struct {
	State  string `json:"state"`
	Reason string `json:"reason,omitempty"` // why it was canceled
}

// The states of a shutdown.
const (
	ShutdownWaiting  = "waiting"
	ShutdownExiting  = "exiting"
	ShutdownCanceled = "canceled"
)

// Reboot is a request of drain --for-reboot.
type Reboot struct {
	Host string `json:"host"` // the responding node, or a witness
	// Waits says why the cluster still needs the host; missing: it may reboot once its services are served elsewhere.
	Waits string `json:"waits,omitempty"`
}

// RebootOf returns the request for a host, or nil.
func (s *Snapshot) RebootOf(host string) *Reboot {
	if k := slices.IndexFunc(s.Reboots, func(r Reboot) bool { return r.Host == host }); k >= 0 {
		return &s.Reboots[k]
	}
	return nil
}

// TurnHolder returns the server that has granted a host its turn to reboot, or "". It works only within srrd.
func (s *Snapshot) TurnHolder(host string) string {
	isGranted := func(q medium.RebootRequest) bool { return q.Granted && q.Host == medium.NameHash(host) }
	for k := range s.Nodes {
		if n := &s.Nodes[k]; slices.ContainsFunc(n.Evidence.Reboots.Requests, isGranted) {
			return n.Title()
		}
	}
	return ""
}

// Witnesses returns the hosts that vote or may do so, and are not known as servers.
func (s *Snapshot) Witnesses() (names []string) {
	if s.Quorum != nil {
		for k := range s.Quorum.Voters {
			if v := &s.Quorum.Voters[k]; !v.IsStorage() && s.IsWitness(v) {
				names = append(names, v.Name)
			}
		}
	}
	if s.Shared != nil {
		for k := range s.Shared.Members {
			if m := &s.Shared.Members[k]; m.Witness && !slices.Contains(names, m.Name) {
				names = append(names, m.Name)
			}
		}
	}
	return names
}
