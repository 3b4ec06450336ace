package shared

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/cluster"
	"srr/internal/cluster/history"
	"srr/internal/config"
	"srr/internal/config/document"
)

// situation is the input of the planning of membership changes, which is pure.
type situation struct {
	self      string
	direct    bool // router IDs derive from addresses
	trust     *history.Trust
	docs      map[string]string
	revoked   []history.Member
	reachable []string // members, including this one
	snapshot  *api.Snapshot
}

// plan is a change of the members.
type plan struct {
	*situation
	change            *cluster.Change // nil: nothing is to be committed
	invite            string          // the vacancy that gets a token
	effects, warnings []string
}

func (x *situation) newPlan(summary string, down []string) *plan {
	t := x.trust.Clone()
	t.Down = x.stillDown(slices.Concat(t.Down, down))
	return &plan{situation: x, change: &cluster.Change{Summary: summary, Trust: t, Documents: map[string]string{}}}
}

// stillDown returns the servers among the names that do not respond.
func (x *situation) stillDown(names []string) []string {
	return slices.DeleteFunc(x.trust.Servers(), func(name string) bool { return !slices.Contains(names, name) || x.responds(name) })
}

func (x *situation) responds(name string) bool { return slices.Contains(x.reachable, name) }

func (x *situation) wasRevoked(name string) bool {
	return slices.ContainsFunc(x.revoked, func(m history.Member) bool { return m.Name == name })
}

// formed returns the quorum; nil if this node knows no voter set.
func (x *situation) formed() *api.Quorum {
	if q := x.snapshot.Quorum; q != nil && q.Set > 0 {
		return q
	}
	return nil
}

// voters returns the actual voters, or else those that are to form the quorum.
func (x *situation) voters() (names []string) {
	if x.formed() == nil {
		return x.trust.Voters
	}
	for _, v := range x.formed().Voters {
		names = append(names, v.Name)
	}
	slices.Sort(names)
	return names
}

// spare returns a reachable member that could take a vote; empty if there is none.
func (x *situation) spare(except string) string {
	for _, m := range x.trust.Members {
		busy := slices.ContainsFunc(x.trust.Steps, func(s history.Step) bool { return s.Node == m.Name && (s.Kind == stepVote || s.Kind == stepRevoke) })
		if m.Name != except && !busy && x.responds(m.Name) && !slices.Contains(x.voters(), m.Name) {
			return m.Name
		}
	}
	return ""
}

// servicesWith describes the services whose definition contains a word, sorted by name.
func servicesWith(docs map[string]string, word string) (all []document.Info) {
	for _, name := range slices.Sorted(maps.Keys(docs)) {
		if strings.HasPrefix(name, document.ServicePrefix) && strings.Contains(docs[name], word) {
			if info, err := document.Inspect(docs[name]); err == nil {
				all = append(all, info)
			}
		}
	}
	return all
}

// mirrorsOn describes the mirrors that have a node among their nodes.
func mirrorsOn(docs map[string]string, node string) []document.Info {
	return slices.DeleteFunc(servicesWith(docs, "mirror"), func(i document.Info) bool { return !i.Mirror || !slices.Contains(i.Nodes, node) })
}

// edited returns the documents after the edits so far.
func (p *plan) edited() map[string]string {
	docs := maps.Clone(p.docs)
	maps.Copy(docs, p.change.Documents)
	return docs
}

// editAll edits the services and groups that mention a node.
func (p *plan) editAll(node string, edit func(text string) (string, error)) (err error) {
	for name, text := range p.edited() {
		if name != document.Settings && strings.Contains(text, node) {
			if p.change.Documents[name], err = edit(text); err != nil {
				return fmt.Errorf("edit %s: %w", name, err)
			}
		}
	}
	return nil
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
			if p.change.Documents[other], err = document.AddReplica(docs[other], m.Name, device); err != nil {
				return refuse("replica", "", "%s: %v", other, err)
			}
		}
	}
	return nil
}

// parseMember parses NAME=ADDRESS[,VOTE_PORT]. A replacement has the kind of its predecessor, which may be nil.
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
	at, err := config.ParseNodeAddress(address, port)
	if err = cmp.Or(config.ValidateName(name), err); err != nil {
		return m, refuse("member", "write it as in n3=192.0.2.3; host names are not resolved", "%v", err)
	}
	m = history.Member{Name: name, Vote: at}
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
	switch derived := (config.Peer{Name: name, Address: at}).RouterID(); {
	case x.direct && c.RouterID != "" && c.RouterID != derived.String():
		return m, refuse("member", "leave out --router-id", "this cluster does not use OSPF, so the router ID of %s is %s", name, derived)
	case x.direct:
		m.RouterID = derived
	case c.RouterID != "":
		if m.RouterID, err = routerid.Parse(c.RouterID); err != nil || m.RouterID == 0 {
			return m, refuse("member", "", "--router-id %.40q: want the router ID of its ospfd, such as 10.0.0.3", c.RouterID)
		}
	case old != nil && (old.Name == name || old.Peer.Addr() == at.Addr()):
		m.RouterID = old.RouterID
	default:
		return m, refuse("member", "add --router-id ID", "this cluster uses OSPF, and needs the router ID of the ospfd on %s", name)
	}
	return m, nil
}

func sameSeat(a, b *history.Member) bool {
	return a != nil && a.Name == b.Name && a.Peer == b.Peer && a.Vote == b.Vote && a.RouterID == b.RouterID
}

func (p *plan) insert(m *history.Member) {
	t := p.change.Trust
	t.Members = append(t.Members, *m)
	slices.SortFunc(t.Members, func(a, b history.Member) int { return strings.Compare(a.Name, b.Name) })
	p.invite = m.Name
}

// expel removes a member and revokes its keys. Its seat among the voters stays until another member takes it.
func (p *plan) expel(m *history.Member) {
	t := p.change.Trust
	t.Members = slices.DeleteFunc(t.Members, func(o history.Member) bool { return o.Name == m.Name })
	t.Down = slices.DeleteFunc(t.Down, func(name string) bool { return name == m.Name })
	if !m.Vacant() {
		p.change.Revoked, p.change.Affected = []history.Member{*m}, []string{m.Name}
	}
}

func (p *plan) leaveDocuments(node string) error {
	return p.editAll(node, func(text string) (string, error) { return document.RemoveNode(text, node) })
}

// setSteps records the remaining steps, each once.
func (p *plan) setSteps(steps ...[]history.Step) {
	t := p.change.Trust
	t.Steps = nil
	for _, s := range slices.Concat(steps...) {
		if !slices.Contains(t.Steps, s) {
			t.Steps, p.effects = append(t.Steps, s), append(p.effects, "then: "+describeStep(s))
		}
	}
}

func forMirrors(kind, node, other string, mirrors []document.Info) (steps []history.Step) {
	for _, info := range mirrors {
		steps = append(steps, history.Step{Kind: kind, Node: node, Other: other, Service: info.ID})
	}
	return steps
}

func replicate(node string, mirrors []document.Info) []history.Step {
	return slices.Concat(forMirrors(stepReplica, node, "", mirrors), forMirrors(stepResync, node, "", mirrors))
}

// afterJoining makes steps wait for a new member.
func afterJoining(node string, steps ...[]history.Step) []history.Step {
	if all := slices.Concat(steps...); len(all) > 0 {
		return slices.Insert(all, 0, history.Step{Kind: stepJoin, Node: node})
	}
	return nil
}

// oneAtATime refuses a change while steps remain, unless it concerns a node that they may wait for.
func (x *situation) oneAtATime(node string) error {
	steps := x.trust.Steps
	named := slices.ContainsFunc(steps, func(s history.Step) bool { return s.Node == node || s.Other == node })
	if len(steps) == 0 || node != "" && (named || slices.Contains(x.trust.Servers(), node) && !x.responds(node)) {
		return nil
	}
	return refuse("busy", "wait for it, see srrctl status; or remove or replace the node that it waits for", "another change of the members is in progress: %s", describeStep(steps[0]))
}

func (x *situation) member(name string) (*history.Member, error) {
	if m := x.trust.Member(name); m != nil {
		return m, nil
	}
	return nil, refuse("not-found", "srrctl status lists the members", "%.64q is not a member", name)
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
	if p.change = nil; x.trust.Member(m.Name).Vacant() {
		p.invite = m.Name
	}
	return p, nil
}

func (x *situation) planAdd(c *api.SharedChange) (*plan, error) {
	m, err := x.parseMember(c, nil)
	if err != nil {
		return nil, err
	}
	if exists := x.trust.Member(m.Name); sameSeat(exists, &m) {
		return x.again(&m, c.Replicas)
	} else if exists != nil {
		return nil, refuse("member", "to reinstall or move it: srrctl node replace "+m.Name+" "+c.New, "%s is already a member, at %s", m.Name, exists.Address())
	}
	if err := x.oneAtATime(""); err != nil {
		return nil, err
	}
	p := x.newPlan("add the member "+m.Name, c.Down)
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
		if like = x.trust.Member(name); like == nil {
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
	case exists != nil && exists != old:
		return nil, refuse("member", "srrctl node remove "+old.Name+" passes its vote on", "%s is already a member", next.Name)
	case x.responds(old.Name) && (next.Name == old.Name || next.Vote == old.Vote || !old.Witness() && (next.Peer.Addr() == old.Peer.Addr() || next.RouterID == old.RouterID)):
		return nil, refuse("member", "drain "+old.Name+", power it off, and repeat the command on another server; or give its successor another name and address",
			"%s is running, so no other host can take its name, address or router ID", old.Name)
	}
	if err := x.oneAtATime(old.Name); err != nil {
		return nil, err
	}
	return x.succession(c, old, &next)
}

// succession plans that one member takes the place of another.
func (x *situation) succession(c *api.SharedChange, old, next *history.Member) (*plan, error) {
	p, live := x.newPlan("replace the member "+old.Name, c.Down), x.responds(old.Name)
	if p.warnOfCAKey(old); !live {
		p.expel(old)
	}
	if p.insert(next); next.Name != old.Name {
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
	for _, info := range had {
		if x.hasLastReplica(old.Name, &info) {
			p.warnings = append(p.warnings, fmt.Sprintf("%s has the only up-to-date replica of %s; if that is lost, the service needs srrctl mirror accept %[2]s NODE", old.Name, info.Name))
		}
	}
	p.setSteps(afterJoining(next.Name, vote, forMirrors(stepDrop, old.Name, "", had), gets), earlier)
	return p, nil
}

// warnOfCAKey advises a rotation if a member that leaves has the key of the CA.
func (p *plan) warnOfCAKey(m *history.Member) {
	if !m.Vacant() && !m.Witness() {
		p.warnings = append(p.warnings, m.Name+" has a copy of the CA key; unless its disk is erased, run srrctl ca rotate afterwards")
	}
}

// departure returns the steps by which a running member leaves. They name its successor, if it has one.
func departure(m *history.Member, successor string, mirrors []document.Info, vote []history.Step) (steps []history.Step) {
	if !m.Witness() {
		steps = []history.Step{{Kind: stepDrain, Node: m.Name, Other: successor}}
	}
	return slices.Concat(steps, forMirrors(stepDrop, m.Name, successor, mirrors), vote, []history.Step{{Kind: stepRevoke, Node: m.Name, Other: successor}})
}

// mirror returns the state of a mirror; nil if this node does not know it.
func (x *situation) mirror(service string) *api.Mirror {
	if svc, err := x.snapshot.FindService(service); err == nil && svc.Mirror != nil && !svc.Mirror.Unheard {
		return svc.Mirror
	}
	return nil
}

func (x *situation) hasLastReplica(node string, info *document.Info) bool {
	m := x.mirror(info.Name)
	return m != nil && m.Of(node) != nil && m.Of(node).State == api.CopyGood &&
		!slices.ContainsFunc(m.Copies, func(c api.MirrorCopy) bool { return c.Node != node && c.UpToDate() })
}

func (x *situation) planRemove(c *api.SharedChange) (*plan, error) {
	m, err := x.member(c.Node)
	if err != nil && x.wasRevoked(c.Node) && !c.Compromised {
		return &plan{situation: x}, nil
	} else if err != nil && x.wasRevoked(c.Node) {
		return nil, refuse("member", "replace the CA: srrctl ca rotate, then srrctl ca rotate --finish", "%s was already removed", c.Node)
	} else if err != nil {
		return nil, err
	}
	live, spare := x.responds(m.Name) && !c.Compromised, x.spare(m.Name)
	if live && slices.Contains(x.trust.Steps, history.Step{Kind: stepRevoke, Node: m.Name}) {
		return &plan{situation: x}, nil
	}
	if err := x.mayRemove(c, m, spare); err != nil {
		return nil, err
	}
	p := x.newPlan("remove the member "+m.Name, c.Down)
	// Without its successor, a running predecessor stays.
	earlier := slices.DeleteFunc(slices.Clone(x.trust.Steps), func(s history.Step) bool { return s.Node == m.Name || s.Other == m.Name && s.Kind != stepVote })
	earlier = append(x.undrainPredecessor(m.Name), earlier...)
	var vote []history.Step
	switch {
	case !slices.Contains(x.voters(), m.Name), slices.ContainsFunc(earlier, func(s history.Step) bool { return s.Other == m.Name }):
	case spare != "":
		vote = []history.Step{{Kind: stepVote, Node: spare, Other: m.Name}}
	default:
		p.warnings = append(p.warnings, "no member can take the vote of "+m.Name+", so the quorum tolerates one failure less until you add a server or a witness")
	}
	if !c.Compromised {
		p.warnOfCAKey(m)
	}
	if live {
		p.change.Summary = "begin to " + p.change.Summary
		p.setSteps(earlier, departure(m, "", mirrorsOn(x.docs, m.Name), vote))
		return p, nil
	}
	p.expel(m)
	p.change.Urgent = c.Compromised
	p.setSteps(vote, earlier, forMirrors(stepDrop, m.Name, "", mirrorsOn(x.docs, m.Name)))
	return p, p.leaveDocuments(m.Name)
}

// undrainPredecessor returns the step that takes a server back into service, if it was drained for this successor.
func (x *situation) undrainPredecessor(successor string) []history.Step {
	for _, s := range x.trust.Steps {
		m, pending := x.trust.Member(s.Node), slices.Index(x.trust.Steps, history.Step{Kind: stepDrain, Node: s.Node, Other: successor}) > 0
		if s.Kind == stepRevoke && s.Other == successor && m != nil && !m.Witness() && !pending {
			return []history.Step{{Kind: stepUndrain, Node: s.Node}}
		}
	}
	return nil
}

func (x *situation) mayRemove(c *api.SharedChange, m *history.Member, spare string) error {
	live, instead := x.responds(m.Name), "srrctl node replace "+m.Name+" NEW=ADDRESS"
	switch {
	case slices.Equal(x.trust.Servers(), []string{m.Name}):
		return refuse("member", instead, "%s is the only server", m.Name)
	case c.Compromised && m.Name == x.self:
		return refuse("member", "give the command on another server", "a compromised server must not create the new CA")
	case c.Compromised:
		return nil
	case !live && !m.Vacant() && !slices.Contains(c.Down, m.Name):
		return refuse("down", "bring it back; or, only if it is powered off and stays off, add --down "+m.Name, "%s does not respond, so it cannot be drained", m.Name)
	}
	if err := x.oneAtATime(m.Name); err != nil {
		return err
	}
	for _, info := range servicesWith(x.docs, m.Name) {
		others := slices.DeleteFunc(slices.Clone(info.Nodes), func(name string) bool { return name == m.Name || x.trust.Member(name) == nil })
		switch {
		case !slices.Contains(info.Nodes, m.Name):
		case len(others) == 0:
			return refuse("last-node", "change its nodes with srrctl config edit "+info.Name+", or remove it; or "+instead, "%s is the only node of %s", m.Name, info.Name)
		case !info.Mirror || m.Vacant():
		case x.hasLastReplica(m.Name, &info):
			return refuse("last-replica", "wait for the resync; if that replica is lost: srrctl mirror accept "+info.Name+" "+others[0], "%s has the only up-to-date replica of %s", m.Name, info.Name)
		case !live && x.mirror(info.Name) == nil: // For a running node the step checks it.
			return refuse("last-replica", "give the command on "+strings.Join(others, " or ")+", while that has quorum", "this node cannot tell whether %s has the only up-to-date replica of %s", m.Name, info.Name)
		}
	}
	if q := x.formed(); q != nil && !m.Vacant() && slices.Contains(x.voters(), m.Name) {
		left := slices.DeleteFunc(slices.Clone(q.Voters), func(v api.Voter) bool {
			return v.Fault != "" || !x.responds(v.Name) || v.Name == m.Name && spare == ""
		})
		if len(left) <= len(q.Voters)/2 {
			return refuse("quorum", "bring the other voters back, or add a member first; see srrctl quorum", "without %s only %d of %d voters respond, and strict services need a majority", m.Name, len(left), len(q.Voters))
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
	}
	p := x.newPlan(joined.Name+" has joined", nil)
	t := p.change.Trust
	m := t.Member(joined.Name)
	m.TLSKey, m.RecordKey = joined.TLSKey, joined.RecordKey
	t.Steps = slices.DeleteFunc(t.Steps, func(s history.Step) bool { return s.Kind == stepJoin && s.Node == m.Name })
	if len(t.Voters) == 0 && len(t.Steps) == 0 && len(t.Members) == 3 && !hasVacancy(t) {
		t.Voters = []string{t.Members[0].Name, t.Members[1].Name, t.Members[2].Name}
	}
	expireDown(t)
	return p, nil
}

func hasVacancy(t *history.Trust) bool {
	return slices.ContainsFunc(t.Members, func(m history.Member) bool { return m.Vacant() })
}

// expireDown ends the operator's statement with the change that it was made for.
func expireDown(t *history.Trust) {
	if len(t.Steps) == 0 && !hasVacancy(t) {
		t.Down = nil
	}
}
