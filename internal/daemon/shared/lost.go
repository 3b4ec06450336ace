package shared

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"srr/internal/api"
	"srr/internal/config/document"
	"srr/internal/sharedconfig"
	"srr/internal/sharedconfig/history"
)

// A witness stores revisions without their documents. So a server can have a head whose documents only absent servers
// have. Once the operator declares these down, it continues from the latest documents that it has.

// lost describes a revision whose documents this server lacks.
type lost struct {
	head      *history.Entry
	complete  *history.Entry     // nil: it lacks even those of the root, as after it has joined
	available *sharedconfig.View // has the documents of complete, adapted to the members and, if they are known, the settings of the head
}

// lostDocuments returns nil if this server has all documents of the tip of a branch.
func lostDocuments(v *sharedconfig.View, tip *history.Entry) *lost {
	if tip == v.Head() && v.Documents != nil {
		return nil
	}
	l, available := &lost{head: tip, complete: v.LastComplete(tip)}, *v
	if l.complete == tip {
		return nil
	}
	available.Documents = v.Available(tip)
	if settings, known := settingsAt(v, tip); known {
		setDocument(available.Documents, document.Settings, settings)
	}
	since := successions(v)
	for name, text := range available.Documents {
		available.Documents[name], _ = followSuccessions(since, text)
	}
	l.available = &available
	return l
}

// absentServers returns the servers that may have the documents.
func (x *situation) absentServers() []string {
	return slices.DeleteFunc(x.trust.Servers(), func(name string) bool { return name == x.self || x.responds(name) })
}

// abandon makes a change, which may be nil, replace the lost documents by the available ones.
func (l *lost) abandon(x *situation, c *sharedconfig.Change, down []string, result *api.SharedResult) (*sharedconfig.Change, error) {
	absent := x.absentServers()
	undeclared := slices.ContainsFunc(absent, func(name string) bool { return !slices.Contains(down, name) })
	_, hasSettings := settingsAt(l.available, l.head)
	restricts := c != nil && c.Restricts && hasSettings && (undeclared || len(absent) == 0)
	if c != nil {
		c.Restricts = restricts
	}
	switch {
	case c != nil && c.Urgent: // The documents may still arrive, and would then only name a former member.
		c.Documents = nil
		return c, nil
	case restricts: // The operator's other documents equal the available ones, and must not replace the lost ones.
		c.Documents = map[string]string{document.Settings: c.Documents[document.Settings]}
		return c, nil
	case len(absent) == 0 || l.complete == nil:
		return nil, refuse("behind", "try again in a few seconds, or on another server", "this node has not received all definitions of revision %d yet", l.head.Number)
	case undeclared:
		return nil, &api.Refusal{
			Rule: "behind", Text: fmt.Sprintf("this node has not received all definitions of revision %d; nothing was changed", l.head.Number), Down: absent,
			Advice: fmt.Sprintf("bring the servers back; or, only if they are powered off, add --down %s to continue from revision %d", strings.Join(absent, " --down "), l.complete.Number),
		}
	case c == nil:
		c = &sharedconfig.Change{}
	}
	documents := maps.Clone(l.available.Documents)
	for name := range l.head.Manifest() {
		if _, available := documents[name]; !available {
			documents[name] = ""
		}
	}
	maps.Copy(documents, c.Documents)
	c.Documents = documents
	if c.Summary == "" {
		c.Summary = fmt.Sprintf("continue from the definitions of revision %d", l.complete.Number)
	}
	for _, e := range l.head.Branch(l.complete) {
		if !keeps(documents, e) {
			result.Warnings = append(result.Warnings, fmt.Sprintf("the definitions of revision %d (%s) have not reached this server, and are abandoned", e.Number, e.Summary))
		}
	}
	return c, nil
}

// keeps reports whether documents have all changes of a revision.
func keeps(documents map[string]string, e *history.Entry) bool {
	for name, id := range e.Documents {
		if history.Hash(documents[name]) != id {
			return false
		}
	}
	return true
}
