package apitest

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"srr/internal/api"
)

// Shared is a shared configuration in memory. It implements apply, remove and rollback; other commands add a revision
// that changes no document. Each applied file is one document: service/NAME for NAME.yaml, unless its text begins with
// the definition of another service.
type Shared struct {
	// Amend, unless nil, is called before a change is committed. It may alter the result, or refuse the change.
	Amend func(api.SharedChange, *api.SharedResult) error

	mu        sync.Mutex
	revisions []api.Revision      // oldest first
	documents []map[string]string // after each revision
	changes   []api.SharedChange
}

// BackupData is the content of a Shared's backup.
const BackupData = "backup\x00\xff"

// NewShared returns a history of two revisions, with the services dns and web.
func NewShared() *Shared {
	s := &Shared{}
	s.commit("root", "enable the shared configuration", map[string]string{}, nil)
	s.commit("anna", "add dns, web", map[string]string{
		"service/dns": "services:\n  dns:\n    addresses: [10.1.0.53]\n",
		"service/web": "services:\n  # the shop\n  web:\n    addresses: [10.1.0.80]\n",
	}, []string{"service/dns", "service/web"})
	return s
}

func (s *Shared) commit(user, summary string, docs map[string]string, changed []string) api.RevisionRef {
	n := len(s.revisions) + 1
	r := api.Revision{
		RevisionRef: api.RevisionRef{Number: uint64(n), ID: fmt.Sprintf("%x", sha256.Sum256([]byte{byte(n)}))},
		Time:        Now.Add(time.Duration(n-60) * time.Minute), Author: "n1", User: user, Summary: summary, Documents: changed,
	}
	if n > 1 {
		r.Parents = []string{s.revisions[n-2].ID}
	}
	s.revisions, s.documents = append(s.revisions, r), append(s.documents, docs)
	return r.RevisionRef
}

func (s *Shared) find(word string) (int, error) {
	for i, r := range slices.Backward(s.revisions) {
		if word == "" || word == strconv.Itoa(i+1) || len(word) >= 4 && strings.HasPrefix(r.ID, word) {
			return i, nil
		}
	}
	return 0, &api.Refusal{Rule: "not-found", Text: fmt.Sprintf("%q does not name one revision", word)}
}

// Changes returns the requests passed to ChangeShared.
func (s *Shared) Changes() []api.SharedChange {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.changes)
}

// History implements apiserver.SharedAdmin.
func (s *Shared) History(_ context.Context, limit int) ([]api.Revision, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := slices.Clone(s.revisions)
	slices.Reverse(all)
	all[0].Heads = []string{"n1", "n2", "n3"}
	if limit > 0 {
		all = all[:min(limit, len(all))]
	}
	return all, nil
}

// Documents implements apiserver.SharedAdmin.
func (s *Shared) Documents(_ context.Context, revision string) (api.Documents, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	i, err := s.find(revision)
	all := api.Documents{Revision: s.revisions[i].RevisionRef, Documents: []api.Document{}}
	for _, d := range compare(nil, s.documents[i]) {
		all.Documents = append(all.Documents, api.Document{Name: d.Name, Text: d.New})
	}
	return all, err
}

// Diff implements apiserver.SharedAdmin.
func (s *Shared) Diff(_ context.Context, from, to string) ([]api.DocumentDiff, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	i, err := s.find(from)
	if err != nil || to == "" {
		return compare(s.documents[max(i-1, 0)], s.documents[i]), err
	}
	k, err := s.find(to)
	return compare(s.documents[i], s.documents[k]), err
}

func compare(before, after map[string]string) (diff []api.DocumentDiff) {
	both := map[string]string{}
	maps.Copy(both, before)
	maps.Copy(both, after)
	for _, name := range slices.Sorted(maps.Keys(both)) {
		if before[name] != after[name] {
			diff = append(diff, api.DocumentDiff{Name: name, Old: before[name], New: after[name]})
		}
	}
	return diff
}

// ChangeShared implements apiserver.SharedAdmin.
func (s *Shared) ChangeShared(_ context.Context, user string, c api.SharedChange) (api.SharedResult, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.changes = append(s.changes, c)
	head := len(s.revisions) - 1
	if c.Base != "" && c.Base != s.revisions[head].ID {
		return api.SharedResult{}, &api.Refusal{Rule: "moved", Text: "the configuration has changed in the meantime"}
	}
	docs, edits, err := s.edit(&c, maps.Clone(s.documents[head]))
	if err != nil {
		return api.SharedResult{}, err
	}
	r := api.SharedResult{Base: s.revisions[head].ID, Text: c.Do, Diff: compare(s.documents[head], docs)}
	var changed []string
	for _, d := range r.Diff {
		changed, r.Text = append(changed, d.Name), r.Text+" "+path.Base(d.Name)
	}
	r.Changed = !edits || changed != nil
	if !r.Changed {
		r.Text = "nothing to change"
	}
	if s.Amend != nil {
		if err := s.Amend(c, &r); err != nil {
			return api.SharedResult{}, err
		}
	}
	if r.Changed && !c.DryRun {
		r.Revision = s.commit(user, r.Text, docs, changed)
		r.Text = fmt.Sprintf("revision %d: %s", r.Revision.Number, r.Text)
	}
	return r, nil
}

// edit returns the documents after a change, and whether the command is one that edits documents.
func (s *Shared) edit(c *api.SharedChange, docs map[string]string) (map[string]string, bool, error) {
	switch c.Do {
	case api.SharedApply:
		if c.Prune {
			clear(docs)
		}
		for _, f := range c.Files {
			name := strings.TrimSuffix(path.Base(f.Name), ".yaml")
			if rest, ok := strings.CutPrefix(f.Text, "services:\n  "); ok && !strings.HasPrefix(rest, "#") {
				name, _, _ = strings.Cut(rest, ":")
			}
			docs["service/"+name] = f.Text
		}
	case api.SharedRemove:
		for _, name := range c.Names {
			delete(docs, "service/"+path.Base(name))
		}
	case api.SharedRollback:
		i, err := s.find(c.Revision)
		return s.documents[i], true, err
	default:
		return docs, false, nil
	}
	return docs, true, nil
}

// Backup implements apiserver.SharedAdmin.
func (s *Shared) Backup(context.Context) ([]byte, error) { return []byte(BackupData), nil }

// ShopShared is a Snapshot.Shared for the Shop cluster, with all servers at the head of NewShared.
func ShopShared() *api.Shared {
	s := &api.Shared{Revision: NewShared().revisions[1].RevisionRef}
	for i, name := range []string{"n1", "n2", "n3"} {
		s.Members = append(s.Members, api.SharedMember{
			Name: name, Address: fmt.Sprintf("10.0.0.%d", i+1), Voter: true, Self: i == 0, State: api.MemberCurrent, Revision: s.Revision,
		})
	}
	return s
}
