package shared

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"srr/internal/config/document"
	"srr/internal/sharedconfig"
	"srr/internal/sharedconfig/history"
)

// config rename and the node commands edit definitions. An operator's file, or an earlier revision, lacks these edits.
// This file repeats them, so that applying such a text does not undo them by accident.

// succession is the departure of a member.
type succession struct {
	old, next string // next is empty if it has no successor
	pending   bool   // old is still a member
}

// trusts returns the trusts on this member's branch, the oldest first.
func trusts(v *sharedconfig.View) (all []*history.Trust) {
	for _, e := range v.Head().Branch(nil) {
		if e.Trust != nil {
			all = append(all, e.Trust)
		}
	}
	return all
}

// plannedSuccessor returns the member that replaces a running one; empty if there is none.
func plannedSuccessor(t *history.Trust, name string) string {
	for _, s := range t.Steps {
		if s.Kind == stepRevoke && s.Node == name {
			return s.Other
		}
	}
	return ""
}

// successions returns the departures in their order, except those of a name that is in use again.
func successions(v *sharedconfig.View) (all []succession) {
	past := trusts(v)
	for i := 1; i < len(past); i++ {
		was, is := past[i-1], past[i]
		for _, m := range was.Members {
			if is.Member(m.Name) != nil || v.Trust.Member(m.Name) != nil {
				continue
			}
			s := succession{old: m.Name, next: plannedSuccessor(was, m.Name)}
			if k := slices.IndexFunc(is.Members, func(o history.Member) bool { return was.Member(o.Name) == nil }); k >= 0 {
				s.next = is.Members[k].Name
			}
			all = append(all, s)
		}
	}
	for _, m := range v.Trust.Members {
		if next := plannedSuccessor(v.Trust, m.Name); next != "" {
			all = append(all, succession{m.Name, next, true})
		}
	}
	return all
}

// followSuccessions gives the entries of former members to their successors. It leaves a text alone that is malformed, or
// that would lose all its nodes: the validation then names the line.
func followSuccessions(all []succession, text string) (_ string, notes []string) {
	edited := text
	for _, s := range all {
		if !strings.Contains(edited, s.old) {
			continue
		}
		next, err := edited, error(nil)
		if s.next != "" {
			next, err = document.CopyNode(next, s.old, s.next)
		}
		if err == nil && !s.pending {
			next, err = document.RemoveNode(next, s.old)
		}
		switch {
		case err != nil:
			return text, nil
		case next == edited:
		case s.next == "":
			notes = append(notes, s.old+" is no longer a member, and is left out")
		default:
			notes = append(notes, s.next+" takes the place of "+s.old)
		}
		edited = next
	}
	if info, _ := document.Inspect(edited); info.Nodes != nil && len(info.Nodes) == 0 {
		return text, nil
	}
	return edited, notes
}

// adaptation edits the documents of a change.
type adaptation struct {
	*situation
	view    *sharedconfig.View
	current catalog
	docs    map[string]string // an empty text removes one
	notes   map[string]bool
}

func newAdaptation(v *sharedconfig.View, x *situation, docs map[string]string) *adaptation {
	return &adaptation{situation: x, view: v, current: x.inspector.catalog(x.docs), docs: docs, notes: map[string]bool{}}
}

// services returns the names of the documents that define a service, sorted.
func (a *adaptation) services() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(a.docs)), func(name string) bool {
		return !strings.HasPrefix(name, document.ServicePrefix) || a.docs[name] == ""
	})
}

// edit keeps the text after an error, for the validation to report.
func (a *adaptation) edit(name string, edit func(text string) (string, error)) {
	if next, err := edit(a.docs[name]); err == nil {
		a.docs[name] = next
	}
}

func (a *adaptation) rename(old, next string) {
	for _, name := range a.services() {
		if strings.Contains(a.docs[name], old) {
			a.edit(name, func(text string) (string, error) { return document.RenameService(text, old, next) })
		}
	}
	if text := a.docs[document.ServicePrefix+old]; text != "" {
		a.docs[document.ServicePrefix+next] = text
		delete(a.docs, document.ServicePrefix+old)
	}
}

// followRenames applies a text that was committed under a former name to the renamed service. Any other text may be meant
// for a new service.
func (a *adaptation) followRenames() {
	for _, name := range a.services() {
		if a.situation.docs[name] != "" || a.view.Text(history.Hash(a.docs[name])) == "" {
			continue
		}
		old := strings.TrimPrefix(name, document.ServicePrefix)
		d, exists := a.current[a.formerID(name)]
		if _, changed := a.docs[document.ServicePrefix+d.Name]; exists && !changed {
			a.edit(name, func(text string) (string, error) { return document.KeepID(text, d.ID) })
			a.rename(old, d.Name)
			a.notes[old+" has been renamed to "+d.Name] = true
		}
	}
}

// formerID returns the ID that the service of a document has had last; empty if there never was one.
func (a *adaptation) formerID(doc string) string {
	for e := a.view.Head(); e != nil; e = e.Base() {
		if text := a.view.Text(e.Documents[doc]); text != "" {
			return a.inspector.inspect(text).ID
		}
	}
	return ""
}

// keepIDs gives each service without the key id the ID that its name has, or has had last.
func (a *adaptation) keepIDs() {
	for _, name := range a.services() {
		id := a.formerID(name)
		if id == "" || name == document.ServicePrefix+id {
			continue
		}
		owner := document.ServicePrefix + a.current[id].Name
		if text, changed := a.docs[owner]; a.situation.docs[owner] == "" || owner == name || changed && text == "" {
			a.edit(name, func(text string) (string, error) { return document.KeepID(text, id) })
		}
	}
}

// followMembers repeats the edits of the node commands.
func (a *adaptation) followMembers() {
	given, since := a.inspector.catalog(a.docs), successions(a.view)
	for name, text := range a.docs {
		edited, notes := followSuccessions(since, text)
		a.docs[name] = edited
		for _, note := range notes {
			a.notes[note] = true
		}
	}
	for _, id := range slices.Sorted(maps.Keys(a.current)) {
		if mirror := a.current[id]; mirror.Mirror {
			a.keepReplicas(&mirror, given)
		}
	}
}

// keepReplicas keeps the nodes to which a node command has given a replica, in a mirror and the other services of its group.
func (a *adaptation) keepReplicas(mirror *definition, given catalog) {
	for _, d := range given {
		if len(d.Nodes) == 0 || d.ID != mirror.ID && (d.Group == "" || d.Group != mirror.Group) {
			continue
		}
		for _, node := range mirror.Nodes {
			if slices.Contains(d.Nodes, node) || !a.wasGivenReplica(mirror, node) {
				continue
			}
			device := ""
			if d.ID == mirror.ID && d.Mirror {
				device = document.OwnDevice(mirror.text, node)
			}
			a.edit(document.ServicePrefix+d.Name, func(text string) (string, error) { return document.AddReplica(text, node, device) })
			a.notes[fmt.Sprintf("%s stays in the nodes of %s until srrctl mirror remove %[2]s %[1]s", node, mirror.Name)] = true
		}
	}
}

// wasGivenReplica reports whether a node command has given a node a replica that it still has, or is about to get.
func (a *adaptation) wasGivenReplica(mirror *definition, node string) bool {
	planned := func(t *history.Trust) bool {
		return slices.Contains(t.Steps, history.Step{Kind: stepReplica, Node: node, Service: mirror.ID})
	}
	if !slices.ContainsFunc(trusts(a.view), planned) {
		return false
	}
	if planned(a.trust) {
		return true
	}
	m := a.record(mirror.ID, mirror.Name)
	return m == nil || m.Of(node) != nil
}

// warnings tell the operator what to update in the files.
func (a *adaptation) warnings() (all []string) {
	for _, note := range slices.Sorted(maps.Keys(a.notes)) {
		all = append(all, "the definitions are adapted to later commands: "+note)
	}
	return all
}
