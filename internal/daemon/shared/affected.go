package shared

import (
	"iter"
	"slices"

	"srr/internal/sharedconfig"
	"srr/internal/sharedconfig/history"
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
		affected := disagrees(t.before.services, t.after.services, ids, server)
		for docs := range t.mayHave(server) {
			if affected {
				break
			}
			affected = docs == nil || disagrees(t.inspector.catalog(docs), t.after.services, ids, server)
		}
		if affected {
			names = append(names, server)
		}
	}
	return names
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

// oldestInForce returns the earliest revision that an absent server may have in force. Applied is what it has last
// reported; zero if it was not heard since srrd started.
func oldestInForce(v *sharedconfig.View, server string, applied history.ID) *history.Entry {
	e := v.Head()
	for ; e.Base() != nil; e = e.Base() {
		if e.ID == applied || slices.Contains(e.Down, server) || !e.Base().Admits(server) {
			return e
		}
		if slices.Contains(e.Current, server) {
			return e.Base()
		}
	}
	return e
}

// documentsSince yields the documents of a revision and of each later one that changes any, in one map that it reuses.
// It ends with nil at a revision whose documents this server lacks.
func documentsSince(v *sharedconfig.View, oldest *history.Entry) iter.Seq[map[string]string] {
	return func(yield func(map[string]string) bool) {
		docs, _ := v.DocumentsAt(oldest)
		if !yield(docs) || docs == nil {
			return
		}
		for _, e := range v.Head().Branch(oldest) {
			for name, id := range e.Documents {
				if v.Text(id) == "" && id != (history.ID{}) {
					yield(nil)
					return
				}
				setDocument(docs, name, v.Text(id))
			}
			if len(e.Documents) > 0 && !yield(docs) {
				return
			}
		}
	}
}

// noDocumentsOf is situation.mayHave for servers that have the head in force.
func noDocumentsOf(string) iter.Seq[map[string]string] { return slices.Values([]map[string]string{}) }
