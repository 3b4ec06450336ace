package quorum

import (
	"maps"
	"slices"

	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/doctor"
	"srr/internal/service"
)

// memberIDs returns the IDs of the services in some units.
func memberIDs(services []config.Service, units map[service.Unit]bool) map[string]bool {
	ids := map[string]bool{}
	for i := range services {
		if s := &services[i]; len(units) > 0 && units[s.Unit()] {
			ids[s.ID] = true
		}
	}
	return ids
}

func (l *leases) requireFencing(services []config.Service) {
	ids := memberIDs(services, config.FencedUnits(services))
	l.manager.RequireFencing(l.host.SinceBoot(), slices.Collect(maps.Keys(ids)))
}

// reportStops tells the lease goroutine which services that require fencing do not run here.
func (q *Quorum) reportStops() {
	services := q.host.Config().Services
	units := config.FencedUnits(services)
	for unit := range units {
		units[unit] = q.host.Core().IsVerifiedStopped(unit)
	}
	q.leases().stopped.Store(memberIDs(services, units))
}

// AwaitedProof is a service whose lease has expired, and which its former holder may still run.
type AwaitedProof struct {
	Service, Node string
	IsUnreached   bool // clients would not reach it here, so this node fences nobody for it
}

// AwaitedProofs returns one for each unit that waits on this node. It is called in the loop.
func (q *Quorum) AwaitedProofs() (all []AwaitedProof) {
	if q.idle() {
		return nil
	}
	c := q.host.Config()
	for _, s := range q.currentStatus().units {
		if s.Unproven == "" || s.Free != 0 {
			continue
		}
		if svc := c.Service(serviceName(c.Config, s.UnprovenService)); svc != nil {
			all = append(all, AwaitedProof{Service: svc.Name, Node: s.Unproven, IsUnreached: q.wanted[svc.Unit()].Unreached})
		}
	}
	return all
}

// olderVoter returns a voter that is not known to support required fencing, or "".
func (q *Quorum) olderVoter() string {
	if q.idle() {
		return ""
	}
	for _, v := range q.leases().status.Load().voters {
		if !v.IsStorage() && !v.KnowsBar {
			return v.Node
		}
	}
	return ""
}

// CheckSupport refuses the first use of fencing: required, unless all servers and voters support it. It is called in the
// loop.
func (q *Quorum) CheckSupport(next *config.Config) error {
	if len(config.FencedUnits(next.Services)) == 0 || len(config.FencedUnits(q.host.Config().Services)) > 0 {
		return nil
	}
	older := q.olderVoter()
	for _, n := range q.host.Snapshot().Nodes {
		if !n.Self && !q.host.Core().SupportsRequiredFencing(n.RouterID) {
			older = n.Title()
		}
	}
	if older != "" {
		return &api.Refusal{
			Rule: "fencing", Advice: "upgrade or start it first",
			Text: "fencing: required needs a version after 1.1.0 on all servers and voters, but " + older +
				" runs an older one or has not been heard",
		}
	}
	return nil
}

// proofFindings suggests the key for shared storage in a cluster with fence devices.
func proofFindings(c *config.Config) (all []doctor.Finding) {
	storage := strictStorage(c.Services)
	isCovered := config.FencedUnits(c.Services)
	for i := range c.Services {
		s := &c.Services[i]
		if len(c.Fencing) == 0 || isCovered[s.Unit()] || !slices.Contains(storage, s.Name) {
			continue
		}
		isCovered[s.Unit()] = true
		all = append(all, doctor.Finding{
			Name: "fencing-required", On: s.Name, Level: doctor.Warn,
			Is:   "its storage is taken over when the lease ends, even if fencing has failed",
			Want: "fencing: required in the service, if a fence device without power may block its failover",
			Gain: "a paused virtual machine cannot write to the disk after a failover",
		})
	}
	return all
}
