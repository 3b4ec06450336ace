package shared

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/config/document"
	"srr/internal/lease"
	"srr/internal/medium"
	"srr/internal/sharedconfig"
	"srr/internal/sharedconfig/history"
)

// This file has the rules that every commit obeys, whichever command or step has built it. They refuse only harm that the
// change adds, so a cluster that already breaks one can still be repaired. Each server checks the definitions against its
// host afterwards (validate.go).

// state is a cluster before or after a change.
type state struct {
	trust    *history.Trust
	docs     map[string]string
	services catalog
}

// leaves reports whether a member is being removed without a successor.
func (s *state) leaves(name string) bool {
	return s.trust.Member(name) == nil || slices.Contains(s.trust.Steps, history.Step{Kind: stepRevoke, Node: name})
}

// staying returns the nodes of a service that remain members.
func (s *state) staying(id string) []string {
	return slices.DeleteFunc(slices.Clone(s.services[id].Nodes), s.leaves)
}

// hosts is staying without the vacancies, which have no replica.
func (s *state) hosts(id string) []string {
	return slices.DeleteFunc(s.staying(id), func(name string) bool { return s.trust.Member(name).Vacant() })
}

// transition is a change with the states that it connects.
type transition struct {
	*situation
	change        *sharedconfig.Change
	before, after state
	warnings      []string
}

func (x *situation) transition(c *sharedconfig.Change) *transition {
	t := &transition{situation: x, change: c}
	t.before = state{x.trust, x.docs, x.inspector.catalog(x.docs)}
	t.after = state{trust: x.trust, docs: maps.Clone(x.docs)}
	if c.Trust != nil {
		t.after.trust = c.Trust
	}
	for name, text := range c.Documents {
		setDocument(t.after.docs, name, text)
	}
	t.after.services = x.inspector.catalog(t.after.docs)
	return t
}

// guard refuses a harmful change, and completes any other with the servers that must not miss it.
func (x *situation) guard(c *sharedconfig.Change) (warnings []string, err error) {
	if c.Urgent {
		return nil, nil
	}
	t := x.transition(c)
	for _, rule := range []func() error{t.checkLimits, t.checkLastNodes, t.checkReplicas, t.checkMirrorIDs, t.checkStorage, t.checkQuorum} {
		if err := rule(); err != nil {
			return nil, err
		}
	}
	c.Affected = slices.Concat(c.Affected, t.affected())
	t.checkSettings()
	return t.warnings, nil
}

func (t *transition) checkLimits() error {
	count := func(s *state, is func(*definition) bool) (n int) {
		for _, d := range s.services {
			if is(&d) {
				n++
			}
		}
		return n
	}
	exceeds := func(limit int, is func(*definition) bool) (int, bool) {
		n := count(&t.after, is)
		return n, n > limit && n > count(&t.before, is)
	}
	for _, m := range t.after.trust.Members {
		if n, over := exceeds(medium.MaxInstances, func(d *definition) bool { return d.runsOn(m.Name) }); over && !m.Witness() {
			return refuse("size", "spread them over more servers with the key nodes", "%s would have %d services, and the limit is %d", m.Name, n, medium.MaxInstances)
		}
	}
	if n, over := exceeds(lease.MaxServices, func(d *definition) bool { return d.Strict }); over {
		return refuse("size", "split the cluster", "there would be %d strict services, and the limit is %d", n, lease.MaxServices)
	}
	size := func(s *state) int { return configOf(history.ID{}.String(), s.trust, s.docs).Size() }
	if n := size(&t.after); n >= config.MaxSharedSize && n > size(&t.before) {
		return refuse("size", "remove or shorten definitions", "the definitions would take %d MiB, and the limit is %d MiB", n>>20, config.MaxSharedSize>>20)
	}
	return nil
}

// isMistyped reports whether an edit lists a node that is no member. The validation refuses that, and names the line.
func (t *transition) isMistyped(id string) bool {
	unknown := func(name string) bool { return t.trust.Member(name) == nil }
	return t.change.Trust == nil && slices.ContainsFunc(t.after.services[id].Nodes, unknown)
}

// isSuspended reports whether the operator has given a service an empty list of nodes.
func (t *transition) isSuspended(id string) bool {
	nodes := t.after.services[id].Nodes
	return t.change.Trust == nil && nodes != nil && len(nodes) == 0
}

// checkLastNodes refuses to leave a service without a node.
func (t *transition) checkLastNodes() error {
	for _, id := range slices.Sorted(maps.Keys(t.after.services)) {
		d, had := t.after.services[id], t.before.staying(id)
		if d.Nodes == nil || t.isSuspended(id) || t.isMistyped(id) || len(had) == 0 || len(t.after.staying(id)) > 0 {
			continue
		}
		if t.change.Trust == nil {
			return refuse("last-node", "list a server that stays", "all nodes of %s are being removed from the cluster", d.Name)
		}
		return refuse("last-node", "change its nodes with srrctl config edit "+d.Name+", or remove it; or srrctl node replace "+had[0]+" NEW=ADDRESS",
			"%s is the only node of %s", had[0], d.Name)
	}
	return nil
}

// checkReplicas refuses to take away the last up-to-date replica of a mirror that stays defined.
func (t *transition) checkReplicas() error {
	for _, id := range slices.Sorted(maps.Keys(t.after.services)) {
		if !t.before.services[id].Mirror || !t.after.services[id].Mirror || t.isMistyped(id) || t.isSuspended(id) {
			continue
		}
		kept := t.after.hosts(id)
		if name := t.keepsDevices; name != "" && slices.Contains(t.after.staying(id), name) {
			kept = append(kept, name)
		}
		lost := slices.DeleteFunc(t.before.hosts(id), func(name string) bool { return slices.Contains(kept, name) })
		if len(lost) == 0 {
			continue
		}
		if err := t.checkLoss(id, lost, kept); err != nil {
			return err
		}
	}
	return nil
}

func (t *transition) checkLoss(id string, lost, kept []string) error {
	name, m := t.before.services[id].Name, t.record(id, t.before.services[id].Name)
	switch {
	case m == nil && t.addsVacancy(): // The new member may be the way back to a quorum, and a step checks it again.
		return nil
	case m == nil:
		return refuse("last-replica", "restore the quorum first, see srrctl quorum; or srrctl config remove "+name,
			"no majority of the voters responds, so it is not known whether %s has the only up-to-date replica of %s", lost[0], name)
	}
	outdated := func(node string) bool { return m.Of(node) == nil || m.Of(node).State != api.CopyGood }
	for _, node := range lost {
		if m.Of(node) != nil && t.change.Trust == nil {
			t.warnings = append(t.warnings, "the replica of "+name+" on "+node+" is no longer kept up to date; to drop it, run srrctl mirror remove "+name+" "+node)
		}
	}
	lost, good := slices.DeleteFunc(lost, outdated), slices.DeleteFunc(slices.Clone(kept), outdated)
	// The replica of a node that does not respond becomes outdated with the next write.
	if len(lost) == 0 || slices.ContainsFunc(good, t.responds) || len(good) > 0 && !slices.ContainsFunc(lost, t.responds) {
		return nil
	}
	advice, lastResort := "wait for the resync", "srrctl config remove "+name
	if !t.responds(lost[0]) {
		advice = "bring " + lost[0] + " back"
	}
	if i := slices.IndexFunc(kept, func(node string) bool { return m.Of(node) != nil }); i >= 0 {
		lastResort = "srrctl mirror accept " + name + " " + kept[i]
	}
	advice += "; if that replica is lost: " + lastResort
	if t.after.trust.Member(lost[0]) != nil && t.addsVacancy() {
		advice += "; if the reinstalled host still has that device, add --keep-devices"
	}
	return refuse("last-replica", advice, "%s has the only up-to-date replica of %s", lost[0], name)
}

func (t *transition) addsVacancy() bool {
	return slices.ContainsFunc(t.after.trust.Members, func(m history.Member) bool {
		was := t.before.trust.Member(m.Name)
		return m.Vacant() && (was == nil || !was.Vacant())
	})
}

// checkMirrorIDs refuses to give the devices of a mirror to one with another ID, for which the voters have no record.
func (t *transition) checkMirrorIDs() error {
	for _, id := range slices.Sorted(maps.Keys(t.before.services)) {
		old := t.before.services[id]
		if !old.Mirror || t.after.services[id].Name != "" {
			continue
		}
		for _, next := range t.after.services {
			sameDevice := func(node string) bool {
				return next.runsOn(node) && document.Device(next.text, node) == document.Device(old.text, node)
			}
			if !next.Mirror || t.before.services[next.ID].Mirror || !slices.ContainsFunc(old.Nodes, sameDevice) {
				continue
			}
			if m := t.record(id, old.Name); m == nil || len(m.Copies) > 0 {
				return refuse("mirror-id", "write id: "+id+" in the definition of "+next.Name+"; for a new mirror on these devices, run srrctl config remove "+old.Name+" first",
					"%s has the devices of the mirror %s, but not its ID, so it could not start", next.Name, old.Name)
			}
		}
	}
	return nil
}

// checkStorage refuses a storage witness that not every member can follow, and a member that would clash with it.
func (t *transition) checkStorage() error {
	before, after := t.before.trust, t.after.trust
	if !after.HasStorage() {
		return nil
	}
	name, isNew := after.Storage.Name, after.Storage != before.Storage
	if older := t.olderMember(sharedconfig.LevelStorage); older != "" && isNew {
		return refuse("voters", "upgrade it first", "%s", lacksStorageLevel(older))
	}
	if after.Member(name) != nil && (isNew || before.Member(name) == nil) {
		return refuse("voters", "choose another name", "a member and the storage witness cannot both be called %s", name)
	}
	for _, voter := range after.Voters {
		if m := after.Member(voter); m != nil && m.Witness() && (isNew || !slices.Contains(before.Voters, voter) || before.Member(voter) == nil) {
			return refuse("voters", "name two servers", "%s is a witness host, and only servers can share a storage witness", voter)
		}
	}
	return nil
}

func lacksStorageLevel(member string) string {
	return member + " runs a version of SRR without storage witnesses"
}

// checkQuorum refuses the removal of a voter that strict services need.
func (t *transition) checkQuorum() error {
	q := t.formed()
	if q == nil || t.addsVacancy() || !t.needsLeases() {
		return nil
	}
	var leaving []string
	left := 0
	for _, v := range q.Voters {
		if v.Device != "" { // With its help one server can continue alone. One that does so already no longer needs it.
			if q.Alone == "" && v.Fault == "" || q.Alone != "" && !t.after.leaves(q.Alone) {
				left++
			}
			continue
		}
		if !t.before.leaves(v.Name) && t.after.leaves(v.Name) && !t.before.trust.Member(v.Name).Vacant() && !t.wasToBeReplaced(v.Name) {
			leaving = append(leaving, v.Name)
		}
		keepsSeat := !t.after.leaves(v.Name) || passesVote(t.after.trust, v.Name)
		if v.Fault == "" && t.responds(v.Name) && keepsSeat {
			left++
		}
	}
	if leaving == nil || left > len(q.Voters)/2 {
		return nil
	}
	remedy := cmp.Or(waysOutOfRemoval(t.before.trust), "bring the other voters back, or add a member first; see srrctl quorum")
	return refuse("quorum", remedy,
		"without %s only %d of %d voters would respond, and strict services need a majority", strings.Join(leaving, ", "), left, len(q.Voters))
}

// wasToBeReplaced reports whether a member has a successor, to which an earlier step passes its vote.
func (t *transition) wasToBeReplaced(name string) bool {
	return slices.ContainsFunc(t.before.trust.Steps, func(s history.Step) bool { return s.Kind == stepRevoke && s.Node == name })
}

// checkSettings marks a change that only takes access away, and warns of sections that disappear.
func (t *transition) checkSettings() {
	old, next := t.before.docs[document.Settings], t.after.docs[document.Settings]
	if _, removed := document.ChangedSections(old, next); removed != nil && next != "" && t.change.Trust == nil {
		t.warnings = append(t.warnings, "the settings are one definition, so this removes the sections that the file lacks: "+strings.Join(removed, ", "))
	}
	t.change.Restricts = t.change.Trust == nil && len(differences(t.before.docs, t.after.docs)) == 1 && document.Restricts(old, next)
	for _, m := range t.reports {
		if t.change.Restricts && slices.Contains(m.Local, document.Settings) {
			t.warnings = append(t.warnings, "srr.yaml on "+m.Name+" overrides settings; if it has the section access, change that too")
		}
	}
}
