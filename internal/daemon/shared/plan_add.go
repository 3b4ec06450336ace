package shared

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/config"
	"srr/internal/config/document"
	"srr/internal/sharedconfig"
	"srr/internal/sharedconfig/history"
)

func (x *situation) planAdd(c *api.SharedChange) (*plan, error) {
	m, err := x.parseMember(c, nil)
	if err != nil {
		return nil, err
	}
	if exists := x.trust.Member(m.Name); sameSeat(exists, &m) {
		return x.again(&m, c.Replicas)
	} else if exists != nil {
		return nil, refuse("member", "if its host has moved: srrctl node address "+m.Name+"="+m.Address().Addr().String()+"; for another host: srrctl node replace "+m.Name+" "+c.New, "%s is already a member, at %s", m.Name, exists.Address())
	}
	if err := x.oneAtATime(""); err != nil {
		return nil, err
	}
	p := x.newPlan("add the member "+m.Name, c.Down)
	if !x.direct && !m.Witness() && c.RouterID == "" {
		p.effects = append(p.effects, fmt.Sprintf("the ospfd on %s must have the router ID %s; for another one, add --router-id", m.Name, m.RouterID))
	}
	p.insert(&m)
	if err := p.addReplicas(&m, c.Replicas); err != nil {
		return nil, err
	}
	var vote []history.Step
	switch voters := x.voters(); {
	case slices.Contains(voters, m.Name): // the seat of a former member
		vote = []history.Step{{Kind: stepVote, Node: m.Name, Other: m.Name}}
	case len(voters) == 0 && len(x.trust.Members) == 2:
		p.effects = append(p.effects, "the three members become the voters when all have joined")
	case x.hasStorage() && (m.Witness() || x.emptySeat() == ""):
		p.warnings = append(p.warnings, fmt.Sprintf("%s does not vote until it replaces the storage witness: srrctl quorum replace %s %[1]s", m.Name, x.storage().Name))
	case m.Witness() && !slices.ContainsFunc(voters, func(name string) bool { return x.trust.Member(name) == nil }):
		p.warnings = append(p.warnings, m.Name+" does not vote until srrctl quorum set or srrctl quorum replace names it")
	}
	p.setSteps(afterJoining(m.Name, vote, replicate(m.Name, mirrorsOn(p.edited(), m.Name))))
	return p, nil
}

func (x *situation) planReplace(c *api.SharedChange) (*plan, error) {
	old, missing := x.member(c.Node)
	if c.New == "" && missing != nil {
		return nil, missing
	}
	request, like := *c, old
	if name, _, _ := strings.Cut(c.New, "="); old == nil { // The command may be a repetition.
		like = x.trust.Member(name)
		if like == nil {
			return nil, missing
		}
	} else if c.New == "" {
		request.New = old.Name + "=" + old.Address().String()
	}
	next, err := x.parseMember(&request, like)
	if err != nil {
		return nil, err
	}
	exists := x.trust.Member(next.Name)
	succeeds := slices.ContainsFunc(x.trust.Steps, func(s history.Step) bool { return s.Kind == stepRevoke && s.Node == c.Node && s.Other == next.Name })
	switch {
	case sameSeat(exists, &next) && (old == nil && (exists.Vacant() || x.wasRevoked(c.Node)) || succeeds || exists == old && old.Vacant()):
		return x.again(&next, c.Replicas)
	case old == nil:
		return nil, missing
	case exists == old && old.Vacant() && len(c.Replicas) == 0: // as after a restore at another site; no step follows from it
		p := x.newPlan(fmt.Sprintf("expect the member %s at %s", old.Name, next.Address().Addr()), c.Down)
		p.change.Trust.Members = slices.DeleteFunc(p.change.Trust.Members, func(m history.Member) bool { return m.Name == old.Name })
		p.insert(&next)
		return p, nil
	case exists != nil && exists != old:
		return nil, refuse("member", "srrctl node remove "+old.Name+" passes its vote on", "%s is already a member", next.Name)
	case x.responds(old.Name) && (next.Name == old.Name || next.Vote == old.Vote || !old.Witness() && (next.Peer.Addr() == old.Peer.Addr() || next.RouterID == old.RouterID)):
		return nil, refuse("member", "drain "+old.Name+", power it off, and repeat the command on another server; or give its successor another name and address",
			"%s is running, so no other host can take its name, address or router ID", old.Name)
	}
	if err := x.oneAtATime(old.Name); err != nil {
		return nil, err
	}
	if c.KeepDevices && next.Name != old.Name {
		return nil, refuse("member", "leave out the new name", "--keep-devices: a replica belongs to the name of its node")
	}
	if c.KeepDevices {
		x.keepsDevices = old.Name
	}
	return x.succession(c, old, &next)
}

// succession plans that one member takes the place of another.
func (x *situation) succession(c *api.SharedChange, old, next *history.Member) (*plan, error) {
	p, live := x.newPlan("replace the member "+old.Name, c.Down), x.responds(old.Name)
	p.warnOfCAKey(old)
	if !live {
		p.expel(old)
	}
	p.insert(next)
	if next.Name != old.Name {
		p.change.Summary += " by " + next.Name
		err := p.editAll(old.Name, func(text string) (string, error) { return document.CopyNode(text, old.Name, next.Name) })
		if err == nil && !live {
			err = p.leaveDocuments(old.Name)
		}
		if err != nil {
			return nil, err
		}
	}
	if err := p.addReplicas(next, c.Replicas); err != nil {
		return nil, err
	}
	var vote, earlier []history.Step
	if slices.Contains(x.voters(), old.Name) {
		vote = []history.Step{{Kind: stepVote, Node: next.Name, Other: old.Name}}
	}
	for _, s := range x.trust.Steps { // The successor also inherits the place in an unfinished change.
		switch {
		case s.Node == old.Name && s.Kind == stepVote && s.Other != old.Name:
			vote = append(vote, history.Step{Kind: stepVote, Node: next.Name, Other: s.Other})
		case s.Node == old.Name:
		case s.Other == old.Name && s.Kind != stepVote:
			s.Other = next.Name
			fallthrough
		default:
			earlier = append(earlier, s)
		}
	}
	had, gets := mirrorsOn(x.docs, old.Name), replicate(next.Name, mirrorsOn(p.edited(), next.Name))
	if live {
		// The drain precedes the vote: directly after a change of the voters, a handover waits for the lease to expire.
		p.setSteps(afterJoining(next.Name, gets, departure(old, next.Name, had, vote)), earlier)
		return p, nil
	}
	if !old.Vacant() {
		p.warnings = append(p.warnings, old.Name+" does not respond and counts as down: its keys are revoked, and the old host must stay off until it is reinstalled")
	}
	p.setSteps(afterJoining(next.Name, vote, forMirrors(stepDrop, old.Name, "", had), gets), earlier)
	return p, nil
}

// parseMember parses NAME=ADDRESS[+ADDRESS…][,VOTE_PORT]. A replacement has the kind of its predecessor, which may be nil.
func (x *situation) parseMember(c *api.SharedChange, old *history.Member) (m history.Member, err error) {
	name, address, ok := strings.Cut(c.New, "=")
	if !ok {
		return m, refuse("member", "write it as in n3=192.0.2.3", "%.80q is not NAME=ADDRESS", c.New)
	}
	address, votePort, hasPort := strings.Cut(address, ",")
	port, witness := uint16(config.PeersPort), c.Witness || old != nil && old.Witness()
	if witness {
		port = config.VotesPort
	}
	parsed, err := config.ParseMemberAddress(address, port)
	at := parsed.AddrPort
	if err = cmp.Or(config.ValidateName(name), err); err != nil {
		return m, refuse("member", "write it as in n3=192.0.2.3; host names are not resolved", "%v", err)
	}
	m = history.Member{Name: name, Vote: at, Links: parsed.Links}
	if old != nil && old.Address() == at && m.Links == nil {
		m.Links = old.Links
	}
	if witness {
		if c.RouterID != "" || hasPort || old != nil && !old.Witness() {
			return m, refuse("member", "", "a witness has one address and no router ID, and replaces only a witness")
		}
		return m, nil
	}
	m.Peer, m.Vote = at, netip.AddrPortFrom(at.Addr(), config.VotesPort)
	if hasPort {
		n, err := strconv.ParseUint(votePort, 10, 16)
		if err != nil || n == 0 || n == 65535 {
			return m, refuse("member", "write it as in n3=192.0.2.3:9446,9444", "%.20q is not a vote port", votePort)
		}
		m.Vote = netip.AddrPortFrom(at.Addr(), uint16(n))
	} else if old != nil && old.Peer == at {
		m.Vote = old.Vote
	}
	err = x.chooseRouterID(&m, c.RouterID, old)
	return m, err
}

// chooseRouterID gives a server the router ID that the operator has named, that of its predecessor, or one that follows
// from its address.
func (x *situation) chooseRouterID(m *history.Member, given string, old *history.Member) (err error) {
	derived := routerid.OfPeer(m.Name, m.Peer.Addr())
	m.RouterID = derived
	switch same := x.trust.Member(m.Name); {
	case x.direct && given != "" && given != derived.String():
		return refuse("member", "leave out --router-id", "this cluster does not use OSPF, so the router ID of %s is %s", m.Name, derived)
	case x.direct && same != nil && same.Peer == m.Peer:
		m.RouterID, m.Renumbered = same.RouterID, same.Renumbered
	case x.direct:
		hasIt := func(o history.Member) bool { return o.Renumbered && o.RouterID == derived && o.Name != m.Name }
		if slices.ContainsFunc(x.trust.Members, hasIt) { // It has kept the ID of its former address.
			m.RouterID, m.Renumbered = routerid.OfName(m.Name), true
		}
	case given != "":
		m.RouterID, err = routerid.Parse(given)
		if err != nil {
			return refuse("member", "", "--router-id %.40q: want the router ID of its ospfd, such as 10.0.0.3", given)
		}
	case old != nil && (old.Name == m.Name || old.Peer.Addr() == m.Peer.Addr()):
		m.RouterID = old.RouterID
	case !m.Peer.Addr().Is4():
		return refuse("member", "add --router-id ID", "this cluster uses OSPF, and needs the router ID of the ospfd on %s", m.Name)
	}
	return nil
}

func sameSeat(a, b *history.Member) bool {
	return a != nil && a.Name == b.Name && a.Peer == b.Peer && a.Vote == b.Vote && a.RouterID == b.RouterID
}

// again plans a repeated command for a member that exists: a vacancy gets a new token.
func (x *situation) again(m *history.Member, devices map[string]string) (*plan, error) {
	p := x.newPlan("", nil)
	if err := p.addReplicas(m, devices); err != nil {
		return nil, err
	}
	if !maps.Equal(p.edited(), x.docs) {
		return nil, refuse("member", "change nodes and per-node with srrctl config edit SERVICE, then run srrctl mirror add SERVICE NODE", "%s is already a member, with other replicas", m.Name)
	}
	p.change = nil
	if x.trust.Member(m.Name).Vacant() {
		p.invite = m.Name
	}
	return p, nil
}

// planInvitation ends the token of a vacancy on all servers.
func (x *situation) planInvitation(name string, down []string) (*sharedconfig.Change, error) {
	p := x.newPlan("create a new token for "+name, down)
	m := p.change.Trust.Member(name)
	if m == nil || !m.Vacant() {
		return nil, refuse("member", "see srrctl status", "%s has joined or was removed meanwhile", name)
	}
	m.Invitation = rand.Text()
	return p.change, nil
}

// addReplicas adds a member to the nodes of mirrors, and of the other services in their groups.
func (p *plan) addReplicas(m *history.Member, devices map[string]string) (err error) {
	for _, name := range slices.Sorted(maps.Keys(devices)) {
		docs, doc := p.edited(), document.ServicePrefix+name
		info, _ := document.Inspect(docs[doc])
		if !info.Mirror || m.Witness() {
			return refuse("replica", "only a server can have a replica; srrctl config show lists the services", "--replica %.64s: %s cannot have a replica of such a shared mirror", name, m.Name)
		}
		for _, other := range append(groupMembers(docs)[document.GroupPrefix+info.Group], doc) {
			device := devices[strings.TrimPrefix(other, document.ServicePrefix)]
			p.change.Documents[other], err = document.AddReplica(docs[other], m.Name, device)
			if err != nil {
				return refuse("replica", "", "%s: %v", other, err)
			}
		}
	}
	return nil
}

// planAdmit fills a vacancy. The third member founds the voters, unless it only replaces one of two.
func (x *situation) planAdmit(joined *history.Member) (*plan, error) {
	switch m := x.trust.Member(joined.Name); {
	case m == nil || m.RouterID != joined.RouterID:
		return nil, fmt.Errorf("the cluster does not expect %s: run srrctl node add on a server, for a new token", joined.Name)
	case !m.Vacant():
		return nil, fmt.Errorf("a host has already joined as %s: if its keys are lost, run srrctl node replace %[1]s on a server, for a new token", m.Name)
	case m.Invitation != "" && m.Invitation != joined.Invitation:
		return nil, fmt.Errorf("this token was canceled, or a newer one was created: use that, or run srrctl node replace %s on a server", m.Name)
	}
	p := x.newPlan(joined.Name+" has joined", nil)
	t := p.change.Trust
	m := t.Member(joined.Name)
	m.TLSKey, m.RecordKey, m.Invitation = joined.TLSKey, joined.RecordKey, ""
	t.Steps = slices.DeleteFunc(t.Steps, func(s history.Step) bool { return s.Kind == stepJoin && s.Node == m.Name })
	if len(t.Voters) == 0 && len(t.Steps) == 0 && len(t.Members) == 3 && !hasVacancy(t) {
		t.Voters = []string{t.Members[0].Name, t.Members[1].Name, t.Members[2].Name}
		t.Dissolved = false
	}
	expireDown(t)
	return p, nil
}

func hasVacancy(t *history.Trust) bool {
	return slices.ContainsFunc(t.Members, func(m history.Member) bool { return m.Vacant() })
}
