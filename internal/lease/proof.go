package lease

import (
	"slices"
	"time"
)

// A service that requires fencing is not acquired while its record names another holder, even after that lease has
// expired. Only a release or a proof ends the wait. The voters store the record, so the obligation outlasts all restarts.

// obligation is a node's state for a service that requires fencing.
type obligation struct {
	isReportedStopped bool   // see Manager.SetStopped
	isStopped         bool   // and no unit wants it
	clearing          *Claim // see ClaimSpec.Clears
}

// RequireFencing names the services that require fencing. Call it before Set names them.
func (m *Manager) RequireFencing(now time.Duration, services []string) {
	p := m.proposer
	for _, service := range m.required {
		if !slices.Contains(services, service) {
			p.obligations[service].clearing.Release(now)
			delete(p.obligations, service)
		}
	}
	m.required = slices.Compact(slices.Sorted(slices.Values(services)))
	for _, service := range m.required {
		if p.obligations[service] == nil {
			p.obligations[service] = &obligation{clearing: m.clearingClaim(now, service)}
		}
	}
}

// SetStopped names those of them that are verified not to run on this node. Call Tick afterwards.
func (m *Manager) SetStopped(isStopped map[string]bool) {
	for service, o := range m.proposer.obligations {
		o.isReportedStopped = isStopped[service]
	}
}

func (m *Manager) clearingClaim(now time.Duration, service string) *Claim {
	return m.proposer.Claim(now, ClaimSpec{Services: []string{service}, Length: m.length, Clears: true})
}

// stepObligations releases the leases of the clearing claims. They give way to any other claim of this node.
func (m *Manager) stepObligations(now time.Duration) {
	if len(m.required) == 0 {
		return
	}
	p := m.proposer
	for _, o := range p.obligations {
		o.isStopped = o.isReportedStopped
	}
	for _, u := range m.sorted {
		for _, service := range u.want.Services {
			if o := p.obligations[service]; o != nil && u.wanted {
				o.isStopped = false
			}
		}
	}
	for _, service := range m.required {
		o := p.obligations[service]
		if c := o.clearing; c.phase != reading && c.phase != over && p.isClaimed(service) {
			c.finish(Released)
		} else if c.Held(now) {
			c.Release(now)
		}
		if o.clearing.End() != NotOver {
			o.clearing = m.clearingClaim(now, service)
		}
	}
}

// isClaimed reports whether this node asks for the lease of a service in order to use it.
func (p *Proposer) isClaimed(service string) bool {
	return slices.ContainsFunc(p.claims, func(c *Claim) bool {
		return !c.spec.Watch && !c.spec.Clears && slices.Contains(c.spec.Services, service)
	})
}

// hasRecordToClear reports whether a clearing claim has read a holder that it knows to have stopped.
func (c *Claim) hasRecordToClear() bool {
	e := &c.newest[0]
	return e.Record.Holder != "" && c.unproven == nil && !c.proposer.isClaimed(e.Service)
}

// noteProof notes that a service no longer runs under the records that a node has written up to a ballot.
func (p *Proposer) noteProof(now time.Duration, service string, upTo Ballot) {
	p.proofs[proofKey{service: service, node: upTo.Node}] = upTo
	if o := p.obligations[service]; o != nil {
		o.clearing.Refresh(now, nil)
	}
}

type proofKey struct{ service, node string }

func (p *Proposer) isProven(e *Entry) bool {
	upTo, has := p.proofs[proofKey{service: e.Service, node: e.Record.Holder}]
	return has && e.Record.Ballot.Compare(upTo) <= 0
}

// requiresFencing holds for all services of a claim or for none, so that it covers the former name of a service.
func (c *Claim) requiresFencing() bool {
	isRequired := func(service string) bool { return c.proposer.obligations[service] != nil }
	return c.spec.NeedsProof || slices.ContainsFunc(c.spec.Services, isRequired)
}

// Unproven returns the services that require fencing, and that a node may still run.
func (m *Manager) Unproven(node string) (services []string) {
	for _, service := range m.required {
		for _, e := range m.proposer.obligations[service].clearing.unproven {
			if e.Record.Holder == node && !m.proposer.isProven(&e) {
				services = append(services, service)
			}
		}
	}
	return services
}

// lacksProof reports whether the claim must leave a record as it is. A unit may continue a record of its own node,
// because it releases the lease only after a verified stop.
func (c *Claim) lacksProof(e *Entry) bool {
	p := c.proposer
	o := p.obligations[e.Service]
	switch {
	case e.Record.Holder == "":
		return false
	case e.Record.Holder == p.node:
		isStopped := o != nil && o.isStopped
		return !isStopped && !c.spec.OfUnit
	}
	return !p.isProven(e)
}

// noteUnproven evaluates the records that a majority has returned.
func (c *Claim) noteUnproven() {
	c.unproven = nil
	if c.spec.Running != nil || c.taken || !c.requiresFencing() {
		return
	}
	for i := range c.newest {
		if e := &c.newest[i]; c.lacksProof(e) {
			c.unproven = append(c.unproven, *e)
		}
	}
}

// abandon ends a claim that is not held, although the services may still run under an earlier lease of this node.
func (c *Claim) abandon(now time.Duration) {
	if c.requiresFencing() {
		c.finish(Released) // a release would be a proof
		return
	}
	c.Release(now)
}
