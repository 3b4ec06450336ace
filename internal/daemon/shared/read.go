package shared

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"srr/internal/api"
	"srr/internal/sharedconfig"
	"srr/internal/sharedconfig/history"
)

func refOf(e *history.Entry) api.RevisionRef {
	if e == nil {
		return api.RevisionRef{}
	}
	return api.RevisionRef{Number: e.Number, ID: e.ID.String()}
}

// findRevision resolves a number on this node's branch, or a prefix of an ID. Empty is the head.
func findRevision(v *sharedconfig.View, word string) (*history.Entry, error) {
	number, err := strconv.ParseUint(word, 10, 64)
	for e := v.Head(); e != nil; e = e.Base() {
		if word == "" || err == nil && e.Number == number {
			return e, nil
		}
	}
	found := slices.DeleteFunc(slices.Concat(v.Entries(), v.Quarantined()), func(e *history.Entry) bool {
		return len(word) < 4 || !strings.HasPrefix(e.ID.String(), word)
	})
	if len(found) != 1 {
		return nil, refuse("not-found", "srrctl config history lists the numbers and IDs", "%.70q does not name one revision", word)
	}
	return found[0], nil
}

// History implements apiserver.SharedAdmin.
func (s *Shared) History(_ context.Context, limit int) (all []api.Revision, err error) {
	v := s.view()
	if v == nil {
		return nil, sharedconfig.ErrNotShared
	}
	states, heads := map[history.ID]string{}, map[history.ID][]string{}
	for _, e := range v.Quarantined() {
		states[e.ID] = "quarantined"
	}
	for _, e := range v.Entries() {
		states[e.ID] = "abandoned"
	}
	for _, tip := range v.Tips() {
		for e := tip; e != nil; e = e.Base() {
			states[e.ID] = "branch"
		}
	}
	for e := v.Head(); e != nil; e = e.Base() {
		states[e.ID] = ""
	}
	for _, m := range s.statuses() {
		heads[m.Head] = append(heads[m.Head], m.Name)
	}
	entries := slices.Concat(v.Entries(), v.Quarantined())
	slices.SortStableFunc(entries, func(a, b *history.Entry) int { return cmp.Compare(b.Number, a.Number) })
	for _, e := range entries[:min(len(entries), cmp.Or(max(limit, 0), len(entries)))] {
		r := api.Revision{
			RevisionRef: refOf(e), Time: e.Time, Author: e.Author, User: e.User, Summary: e.Summary,
			Documents: slices.Sorted(maps.Keys(e.Documents)), State: states[e.ID], Heads: heads[e.ID],
		}
		for _, id := range e.Parents {
			r.Parents = append(r.Parents, id.String())
		}
		all = append(all, r)
	}
	return all, nil
}

func (s *Shared) documentsAt(word string) (*history.Entry, map[string]string, error) {
	v := s.view()
	if v == nil {
		return nil, nil, sharedconfig.ErrNotShared
	}
	e, err := findRevision(v, word)
	if err != nil {
		return nil, nil, err
	}
	if l := lostDocuments(v, v.Head()); l != nil && word == "" && l.complete != nil { // These are the ones that a change starts from.
		return e, l.available.Documents, nil
	}
	docs, err := v.DocumentsAt(e)
	return e, docs, err
}

// Documents implements apiserver.SharedAdmin.
func (s *Shared) Documents(_ context.Context, revision string) (api.Documents, error) {
	e, docs, err := s.documentsAt(revision)
	all := api.Documents{Revision: refOf(e), Documents: []api.Document{}}
	for _, name := range slices.Sorted(maps.Keys(docs)) {
		all.Documents = append(all.Documents, api.Document{Name: name, Text: docs[name]})
	}
	return all, err
}

// Diff implements apiserver.SharedAdmin.
func (s *Shared) Diff(_ context.Context, from, to string) ([]api.DocumentDiff, error) {
	e, old, err := s.documentsAt(from)
	if err != nil {
		return nil, err
	}
	next := old
	if to == "" {
		old, err = s.replica.View().DocumentsAt(e.Base())
	} else {
		_, next, err = s.documentsAt(to)
	}
	if err != nil {
		return nil, err
	}
	diff := []api.DocumentDiff{}
	for _, name := range slices.Sorted(maps.Keys(differences(old, next))) {
		diff = append(diff, api.DocumentDiff{Name: name, Old: old[name], New: next[name]})
	}
	return diff, nil
}
