package shared

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"srr/internal/api"
	"srr/internal/base/clock"
	"srr/internal/cluster"
	"srr/internal/cluster/history"
	"srr/internal/config/document"
)

const (
	// changeTimeout bounds a command. It is below the time limit of an API request.
	changeTimeout = 50 * time.Second
	// applyWait is how long a command waits until the reachable servers have applied its revision.
	applyWait = 20 * time.Second
)

// builder derives a revision from the current state. It may add effects and warnings to the result, and is called again
// if another commit comes first.
type builder func(v *cluster.View, result *api.SharedResult) (*cluster.Change, error)

// ChangeShared implements apiserver.SharedAdmin.
func (s *Shared) ChangeShared(ctx context.Context, user string, c api.SharedChange) (api.SharedResult, error) {
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	q := cluster.Request{User: user, Down: c.Down, DryRun: c.DryRun}
	if c.Base != "" && q.Base.UnmarshalText([]byte(c.Base)) != nil {
		return api.SharedResult{}, refuse("revision", "", "base: %.80q is not the ID of a revision", c.Base)
	}
	var build builder
	switch c.Do {
	case api.SharedEnable:
		return s.enable(ctx, q)
	case api.SharedApply:
		build = applyFiles(c.Files, c.Prune)
	case api.SharedRemove:
		build = removeDocuments(c.Names)
	case api.SharedImport:
		build = s.importLocal(ctx, c.Names, c.Down)
	case api.SharedRename:
		build = rename(c.Names)
	case api.SharedRollback:
		build = rollback(c.Revision)
	case api.SharedResolve:
		build = s.resolve(c.Node)
	case api.SharedAddNode, api.SharedReplaceNode, api.SharedRemoveNode, api.SharedLinkNode:
		return s.changeMembers(ctx, q, &c)
	case api.SharedRotateCA:
		if build = rotateCA(s.generator(c.DryRun)); c.Finish {
			build = s.finishRotation
		}
	default:
		return api.SharedResult{}, refuse("command", "", "%.40q is not a command", c.Do)
	}
	return s.commit(ctx, q, build)
}

func refuse(rule, advice, format string, args ...any) error {
	return &api.Refusal{Rule: rule, Text: fmt.Sprintf(format, args...), Advice: advice}
}

// commit commits a change, waits until it is in force, and describes it.
func (s *Shared) commit(ctx context.Context, q cluster.Request, build builder) (result api.SharedResult, err error) {
	r, err := s.replica.Commit(ctx, q, func(v *cluster.View) (*cluster.Change, error) {
		result = api.SharedResult{Base: v.Head().ID.String()}
		if v.Documents == nil {
			return nil, refuse("behind", "give the command on another server", "this node has not received all definitions of revision %d yet", v.Head().Number)
		}
		c, err := build(v, &result)
		if c != nil && err == nil && c.Keep == nil {
			c.Affected = append(c.Affected, affectedServers(v.Trust, v.Documents, c.Documents)...)
		}
		return c, err
	})
	if err != nil {
		return api.SharedResult{}, err
	}
	if r.Change == nil {
		result.Text = cmp.Or(result.Text, fmt.Sprintf("nothing to change; the latest revision is %d", r.Base.Number))
		return result, nil
	}
	s.describe(&result, r)
	if !q.DryRun {
		result.Revision = refOf(r.Revision)
		result.Text = fmt.Sprintf("revision %d: %s", result.Revision.Number, result.Text)
		s.awaitApplied(ctx, r, &result)
	}
	return result, nil
}

// awaitApplied waits for the servers that took part in a commit.
func (s *Shared) awaitApplied(ctx context.Context, r *cluster.Result, result *api.SharedResult) {
	ctx, cancel := context.WithTimeout(ctx, applyWait)
	defer cancel()
	for _, name := range r.Unsynced {
		result.Failing = append(result.Failing, name+" has not stored the revision; it is sent again")
	}
	unsynced := slices.Clone(result.Failing)
	for r.Revision != nil {
		v := s.replica.View()
		has := func(id history.ID) bool { return v.Descends(id, r.Revision.ID) }
		result.Failing, result.Applying = slices.Clone(unsynced), nil
		for _, m := range s.statuses() {
			switch {
			case v.Removed || !slices.Contains(v.Trust.Servers(), m.Name) || slices.Contains(r.Absent, m.Name) || slices.Contains(r.Unsynced, m.Name):
			case has(m.Applied), !has(m.Head) && len(v.Tips()) > 1:
			case has(m.Seen) && m.Fault != "":
				result.Failing = append(result.Failing, m.Name+" cannot apply it: "+m.Fault)
			default:
				result.Applying = append(result.Applying, m.Name)
			}
		}
		if result.Applying == nil || !clock.Pause(ctx, 20*time.Millisecond) {
			return
		}
	}
}

// affectedServers returns those that must not miss a change: one that went on with the old definition would run a
// service under another lease, or without one.
func affectedServers(t *history.Trust, before, changes map[string]string) (names []string) {
	after, relevant := maps.Clone(before), false
	for name, text := range changes {
		setDocument(after, name, text)
		relevant = relevant || strings.HasPrefix(name, document.ServicePrefix) && before[name] != text
	}
	if !relevant {
		return nil
	}
	was, is := leased(before), leased(after)
	add := func(info *document.Info) {
		if names = append(names, info.Nodes...); info.Nodes == nil {
			names = append(names, t.Servers()...)
		}
	}
	for id, old := range was {
		if _, stays := is[id]; !stays {
			add(&old)
		}
	}
	for id, next := range is {
		if _, stays := was[id]; stays {
			continue
		}
		for _, name := range []string{next.Name, id} { // It may exist without a lease, under either name.
			if old, err := document.Inspect(before[document.ServicePrefix+name]); err == nil {
				add(&old)
			}
		}
		for name, text := range changes {
			if old, err := document.Inspect(before[name]); text == "" && err == nil && old.ID == id {
				add(&old)
			}
		}
	}
	return names
}

// leased returns the services that run under a lease, their own or their group's, by ID.
func leased(docs map[string]string) map[string]document.Info {
	strict, groups := map[string]document.Info{}, map[string]bool{}
	collect := func(mention func(text string) bool) {
		for name, text := range docs {
			if !strings.HasPrefix(name, document.ServicePrefix) || !mention(text) { // Parsing a thousand takes too long.
				continue
			}
			if info, err := document.Inspect(text); err == nil && (info.Strict || info.Group != "" && groups[info.Group]) {
				strict[info.ID], groups[info.Group] = info, true
			}
		}
	}
	collect(func(text string) bool { return strings.Contains(text, "exclusion") || strings.Contains(text, "mirror") })
	if delete(groups, ""); len(groups) > 0 {
		collect(func(text string) bool { return strings.Contains(text, "group") })
	}
	return strict
}
