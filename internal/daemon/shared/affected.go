package shared

import (
	"slices"

	"srr/internal/cluster"
	"srr/internal/cluster/history"
)

// A server that misses a change goes on with its old definitions. That is dangerous if it then runs a service without the
// lease that the others use, or with one that they no longer use.

// affected returns the servers that must not miss a change.
func (t *transition) affected() (names []string) {
	ids := changedLeases(t.before.services, t.after.services)
	if len(ids) == 0 {
		return nil
	}
	for _, server := range t.trust.Servers() {
		conflicts := func(docs map[string]string) bool {
			return docs == nil || disagrees(t.inspector.catalog(docs), t.after.services, ids, server)
		}
		if conflicts(t.docs) || slices.ContainsFunc(t.mayHave(server), conflicts) {
			names = append(names, server)
		}
	}
	return names
}

// disagreeing returns the servers that must not miss the step from the documents of one branch to those of another.
func (x *situation) disagreeing(from, to map[string]string) []string {
	old, next := x.inspector.catalog(from), x.inspector.catalog(to)
	ids := changedLeases(old, next)
	return slices.DeleteFunc(x.trust.Servers(), func(server string) bool { return !disagrees(old, next, ids, server) })
}

// changedLeases returns the IDs that have a lease in only one of two catalogs.
func changedLeases(before, after catalog) (ids []string) {
	for id, d := range before {
		if d.Strict && !after[id].Strict {
			ids = append(ids, id)
		}
	}
	for id, d := range after {
		if d.Strict && !before[id].Strict {
			ids = append(ids, id)
		}
	}
	return ids
}

// disagrees reports whether a server with the definitions old would run one of these services under another lease than
// next gives it.
func disagrees(old, next catalog, ids []string, server string) bool {
	byName := map[string]definition{}
	for _, d := range old {
		byName[d.Name] = d
	}
	for _, id := range ids {
		want := next[id]
		if d, exists := old[id]; exists && d.Strict != want.Strict && d.runsOn(server) {
			return true
		}
		if d, exists := byName[want.Name]; exists && want.Strict && d.ID != id && d.runsOn(server) {
			return true
		}
	}
	return false
}

// earlierDocuments returns the documents of each revision before the head that an absent server may have in force; nil for
// one whose documents this server lacks. Applied is what the server has last reported; zero if it was not heard since srrd
// started.
func earlierDocuments(v *cluster.View, server string, applied history.ID) (all []map[string]string) {
	for e := v.Head(); e.Base() != nil; e = e.Base() {
		heard := v.Entry(applied) != nil
		if e.ID == applied || slices.Contains(e.Down, server) || !heard && slices.Contains(e.Present, server) {
			break
		}
		if !e.Base().Admits(server) {
			break
		}
		if len(e.Documents) > 0 {
			docs, _ := v.DocumentsAt(e.Base())
			all = append(all, docs)
		}
	}
	return all
}
