package shared

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"srr/internal/api"
	"srr/internal/base/subnet"
	"srr/internal/config"
	"srr/internal/sharedconfig"
	"srr/internal/sharedconfig/history"
)

// parseAddresses returns the members with the addresses of NAME=ADDRESS[+ADDRESS…]. They keep their ports.
func (x *situation) parseAddresses(given []string) (moved []history.Member, err error) {
	const advice = "write it as in n2=192.0.2.12; host names are not resolved"
	for _, word := range given {
		name, address, _ := strings.Cut(word, "=")
		old, err := x.member(name)
		if err != nil {
			return nil, err
		}
		parsed, err := config.ParseMemberAddress(address, old.Address().Port())
		switch {
		case err != nil:
			return nil, refuse("member", advice, "%s: %v", name, err)
		case parsed.Port() != old.Address().Port():
			return nil, refuse("member", "leave the port out; for other ports, use srrctl node replace OLD NEW=ADDRESS", "%s keeps its port, %d", name, old.Address().Port())
		case slices.ContainsFunc(moved, func(m history.Member) bool { return m.Name == name }):
			return nil, refuse("member", "name each member once", "%s is named twice", name)
		}
		moved = append(moved, withAddress(*old, parsed))
	}
	return moved, nil
}

// withAddress keeps the redundant links of a member, unless the address has its own.
func withAddress(m history.Member, at config.MemberAddress) history.Member {
	if at.Links == nil {
		at.Links = slices.DeleteFunc(slices.Clone(m.Links), func(a netip.Addr) bool { return a == at.Addr() })
	}
	m.Links = at.Links
	if at.AddrPort == m.Address() {
		return m
	}
	m.Renumbered, m.Former = true, m.Address().Addr()
	m.Vote = netip.AddrPortFrom(at.Addr(), m.Vote.Port())
	if !m.Witness() {
		m.Peer = at.AddrPort
	}
	return m
}

// planAddresses gives members other addresses. Their keys, router IDs, votes and replicas stay.
func (x *situation) planAddresses(c *api.SharedChange) (*plan, error) {
	moved, err := x.parseAddresses(c.Addresses)
	if err != nil {
		return nil, err
	}
	if older := x.olderMember(sharedconfig.LevelAddresses); older != "" {
		return nil, refuse("member", "upgrade it first", "%s runs a version of SRR that identifies members by their addresses", older)
	}
	p := x.newPlan("", c.Down)
	var summaries []string
	for _, m := range moved {
		old := p.change.Trust.Member(m.Name)
		if m.Address() == old.Address() && slices.Equal(m.Links, old.Links) {
			continue
		}
		if m.Vacant() && m.Address() != old.Address() {
			return nil, refuse("member", fmt.Sprintf("srrctl node replace %s %[1]s=%s", m.Name, m.Address().Addr()), "no host has joined as %s", m.Name)
		}
		summaries = append(summaries, fmt.Sprintf("%s is at %s", m.Name, m.Address().Addr()))
		p.describeMove(&m)
		p.change.Moved = append(p.change.Moved, m.Name)
		*old = m
	}
	members := p.change.Trust.Members
	onLoopback := func(m history.Member) bool { return m.Address().Addr().IsLoopback() }
	if slices.ContainsFunc(moved, onLoopback) && slices.ContainsFunc(members, func(m history.Member) bool { return !onLoopback(m) }) {
		return nil, refuse("member", "name the address at which the other members reach it", "no other host can reach a member at a loopback address")
	}
	if summaries != nil && slices.ContainsFunc(x.reports, func(m sharedconfig.Status) bool { return m.Format == 0 }) {
		p.warnings = append(p.warnings, "not every member has reported its version; one that is too old to have this command cannot follow")
	}
	p.change.Summary = strings.Join(summaries, ", ")
	if summaries == nil {
		p.change = nil
	}
	return p, nil
}

func (p *plan) describeMove(m *history.Member) {
	switch {
	case p.responds(m.Name):
		p.effects = append(p.effects, m.Name+" keeps its services, vote and replicas")
	case m.Witness():
		p.warnings = append(p.warnings, m.Name+" does not respond; once its host has the new address, restart srr-witness there")
	default:
		p.warnings = append(p.warnings, m.Name+" does not respond; unless it can still reach this server, give the same command there")
	}
}

// addressFault describes a server that reaches no other, and whose host lacks its address; empty for any other.
func (x *situation) addressFault() string {
	self := x.trust.Member(x.self)
	if self == nil || len(x.reachable) > 1 || len(x.reports) == 1 || self.Peer.Addr().IsLoopback() {
		return ""
	}
	if subnet.HasAny(x.interfaces, append([]netip.Addr{self.Peer.Addr()}, self.Links...)) {
		return ""
	}
	return fmt.Sprintf("no interface of this host has %s; restore that address, or name all members that have moved in srrctl node address %s=ADDRESS", self.Peer.Addr(), x.self)
}

// relocation returns the change that gives the voter set the current addresses; nil if none is due. Until then the nodes
// take the addresses from the history, which a cluster that opts out no longer has. A set of one voter cannot be changed
// into another such set.
func (x *situation) relocation() *api.VoterChange {
	q := x.formed()
	if q == nil || len(q.Voters) == 1 || q.Alone != "" || !q.Reached || q.Changing != "" || x.first(x.trust.Servers()) != x.self {
		return nil
	}
	c, due := &api.VoterChange{}, false
	for _, v := range q.Voters {
		m := x.trust.Member(v.Name)
		switch {
		case v.Device != "": // It stays as it is, even while it fails.
			c.Voters = append(c.Voters, v.Name)
		case m == nil || v.Fault != "":
			return nil
		case m.Renumbered && m.Vote.String() != v.Address:
			c.Voters, due = append(c.Voters, v.Name+"="+m.Vote.String()), true
		default:
			c.Voters = append(c.Voters, v.Name)
		}
	}
	if !due {
		return nil
	}
	return c
}
