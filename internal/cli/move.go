package cli

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"

	"github.com/spf13/cobra"

	"srr/internal/api"
	"srr/internal/routerid"
	"srr/internal/service"
)

// moveWaits gives the command move the flag --wait, for scripts that go on only after the move.
func (a *app) moveWaits(move *cobra.Command) {
	var wait bool
	move.Flags().BoolVar(&wait, "wait", false, "return when it runs there, or when the move has failed")
	timeout := timeoutFlag(move)
	give := move.RunE
	move.RunE = func(cmd *cobra.Command, given []string) error {
		limit, err := parseSpan(*timeout)
		if err != nil {
			return a.usage(err)
		}
		if !wait && !cmd.Flags().Changed("timeout") {
			return give(cmd, given)
		}
		before, err := a.client.Snapshot(cmd.Context())
		if err != nil {
			return err
		}
		if err := give(cmd, given); err != nil {
			return err
		}
		m, err := newMoving(&before, given[0], given[1])
		if err != nil {
			return fmt.Errorf("the move goes on, but cannot be followed: %w", err)
		}
		ctx, cancel := limited(cmd.Context(), limit)
		defer cancel()
		return a.awaitMove(ctx, m, a.client.Watch(ctx))
	}
}

// awaitMove follows the snapshots until the move is over. However the wait ends, the move goes on.
func (a *app) awaitMove(ctx context.Context, m *moving, snapshots iter.Seq2[api.Snapshot, error]) error {
	over, err := follow(snapshots, m.see)
	switch {
	case over && err == nil && a.format != formatJSON:
		a.print.line(textf("%s runs on %s", m.unit, m.title))
		return nil
	case over:
		return err
	case ctx.Err() == context.DeadlineExceeded:
		a.complain("%s has not moved to %s in time; the move goes on", m.unit, m.title)
		a.complainMore("srrctl explain " + m.word)
		return errDegraded
	case ctx.Err() == nil:
		return fmt.Errorf("the move goes on, but it is no longer known how it ends: %w", err)
	}
	return errors.New("interrupted; the move goes on")
}

// moving is a move that is waited for.
type moving struct {
	unit   service.Unit
	word   string // names the unit in a command
	target routerid.ID
	title  string      // of the target
	before *api.Intent // what operators wanted before the command
}

// newMoving takes a snapshot from before the command, and the command's arguments.
func newMoving(before *api.Snapshot, unit, node string) (*moving, error) {
	key, err := before.FindUnit(unit)
	if err != nil {
		return nil, err
	}
	target, err := before.FindNode(node)
	if err != nil {
		return nil, err
	}
	m := &moving{unit: key, word: unit, target: target.RouterID, title: target.Title()}
	if u := before.Unit(key); u != nil {
		m.before = u.Intent
	}
	return m, nil
}

// see reports whether the move is over, and with an error that it has failed.
func (m *moving) see(s *api.Snapshot) (over bool, err error) {
	u := s.Unit(m.unit)
	if u == nil {
		return true, fmt.Errorf("%s is not configured any more", m.unit)
	}
	there, elsewhere := m.instances(s)
	if w := s.WhereUnit(u); w.Runs == api.Running && !slices.ContainsFunc(elsewhere, (*api.Instance).Occupies) && serves(there) {
		return true, nil
	}
	if isDown(s, m.target) {
		return true, fmt.Errorf("%s has not moved: %s cannot be reached; the move goes on when it is back, until srrctl unmove %s", m.unit, m.title, m.word)
	}
	// A snapshot may be older than the command. And a move counts as over as soon as its target has started.
	inForce := u.Moved() != nil && u.Moved().Node == m.target
	if inForce || sameCommand(u.Intent, m.before) || slices.ContainsFunc(there, func(i *api.Instance) bool { return i.Occupies() && !hasFailed(i) }) {
		return false, nil
	}
	for _, i := range there {
		if hasFailed(i) {
			return true, fmt.Errorf("%s has not moved: it failed on %s: %s", m.unit, m.title, joinFact(i.Failure.Code, i.Failure.Text))
		}
	}
	return true, fmt.Errorf("%s has not moved to %s: the move was called off, or has expired", m.unit, m.title)
}

// instances are those of the unit's members, on the target and on the other nodes that can be reached.
func (m *moving) instances(s *api.Snapshot) (there, elsewhere []*api.Instance) {
	for k := range s.Services {
		svc := &s.Services[k]
		if svc.Unit() != m.unit {
			continue
		}
		for j := range svc.Instances {
			if i := &svc.Instances[j]; i.RouterID == m.target {
				there = append(there, i)
			} else if !isDown(s, i.RouterID) {
				elsewhere = append(elsewhere, i)
			}
		}
	}
	return there, elsewhere
}

func isDown(s *api.Snapshot, node routerid.ID) bool {
	n, err := s.FindNode(node.String())
	return err == nil && n.State == api.NodeDown
}

func hasFailed(i *api.Instance) bool {
	return i.Failure != nil && (i.State == service.FailedReleased.String() || i.State == service.FailedHeld.String())
}

// serves reports whether nothing is left to do for the members on a node: none is still starting, and
// those that run have had their first good check, after which their addresses are announced.
func serves(members []*api.Instance) bool {
	return !slices.ContainsFunc(members, func(i *api.Instance) bool {
		return i.State == service.Starting.String() || i.Runs() && len(i.Addresses) > 0 && !i.Has(api.FlagAnnounced)
	})
}

// sameCommand reports whether two intents are those of one command. Each move has its own end.
func sameCommand(a, b *api.Intent) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.Kind == b.Kind && a.Node == b.Node && a.Until.Equal(b.Until)
}
