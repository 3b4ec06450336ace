package shared

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"srr/internal/api"
	"srr/internal/base/clock"
	"srr/internal/sharedconfig"
	"srr/internal/sharedconfig/history"
)

const (
	// changeTimeout bounds a command. It is below the time limit of an API request.
	changeTimeout = 50 * time.Second
	// applyWait is how long a command waits until the reachable servers have applied its revision.
	applyWait = 20 * time.Second
)

// builder derives a revision from the current state. It may add effects and warnings to the result, and is called again
// if another commit comes first.
type builder func(v *sharedconfig.View, x *situation, result *api.SharedResult) (*sharedconfig.Change, error)

// ChangeShared implements apiserver.SharedAdmin.
func (s *Shared) ChangeShared(ctx context.Context, user string, c api.SharedChange) (api.SharedResult, error) {
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	q := sharedconfig.Request{User: user, Down: c.Down, DryRun: c.DryRun}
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
		build = rollback(c.Revision, c.Names)
	case api.SharedResolve:
		build = resolve(c.Node)
	case api.SharedAddNode, api.SharedReplaceNode, api.SharedRemoveNode, api.SharedLinkNode, api.SharedAddressNode:
		return s.changeMembers(ctx, q, &c)
	case api.SharedRotateCA:
		build = rotateCA(s.generator(c.DryRun))
		if c.Finish {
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
func (s *Shared) commit(ctx context.Context, q sharedconfig.Request, build builder) (result api.SharedResult, err error) {
	var before *api.Snapshot
	var documents map[string]string // of this server's branch
	r, err := s.replica.Commit(ctx, q, func(v *sharedconfig.View) (*sharedconfig.Change, error) {
		result, before = api.SharedResult{Base: v.Head().ID.String()}, s.host.Snapshot()
		documents = v.Documents
		return s.build(ctx, v, q.Down, &result, build)
	})
	if err != nil {
		return api.SharedResult{}, err
	}
	if r.Change == nil {
		result.Text = cmp.Or(result.Text, fmt.Sprintf("nothing to change; the latest revision is %d", r.Base.Number))
		return result, nil
	}
	s.describe(&result, r, q)
	if !q.DryRun {
		result.Revision = refOf(r.Revision)
		result.Text = fmt.Sprintf("revision %d: %s", result.Revision.Number, result.Text)
		s.awaitApplied(ctx, r, &result)
		s.awaitOutcome(ctx, before, documents, r, &result)
	}
	return result, nil
}

// build is the way of every change into a commit: it runs the builder, and then the guard.
func (s *Shared) build(ctx context.Context, v *sharedconfig.View, down []string, result *api.SharedResult, build builder) (*sharedconfig.Change, error) {
	stored, lost := v, lostDocuments(v, v.Head())
	if lost != nil {
		v = lost.available
	}
	x := s.situation(ctx, v)
	c, err := build(v, x, result)
	switch {
	case err != nil:
		return nil, err
	case c != nil && c.Keep != nil: // It has applied the guard to each branch.
		lost = lostDocuments(stored, c.Keep)
	case c != nil:
		warnings, err := x.guard(c)
		if err != nil {
			return nil, err
		}
		result.Warnings = append(result.Warnings, warnings...)
	}
	if lost != nil {
		return lost.abandon(x, c, down, result)
	}
	return c, nil
}

// awaitApplied waits for the servers that took part in a commit.
func (s *Shared) awaitApplied(ctx context.Context, r *sharedconfig.Result, result *api.SharedResult) {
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
