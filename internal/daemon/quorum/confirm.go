package quorum

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/lease"
)

// ConfirmStopped passes an operator's confirmation that a node does not run a strict service to the voters, who
// then end its lease. It returns the outcome as text. The quorum must be Enabled.
func (q *Quorum) ConfirmStopped(ctx context.Context, service, node string, requiresFencing bool) (string, error) {
	var c *lease.StopConfirmation
	cfg := q.host.Config().Config
	done, err := q.Begin(ctx, func(now time.Duration, m *lease.Manager) (Poll, error) {
		c = m.ConfirmStop(now, cfg.ServiceID(service), node)
		c.NeedsProof = requiresFencing
		return func(now time.Duration) bool {
			isDone := c.Poll(now) != lease.Pending
			if isDone && c.Left == nil { // this node may not be the one that waits
				c.Left = otherMembers(cfg, service, m.Unproven(node))
			}
			return isDone
		}, nil
	})
	if err != nil {
		return "", err
	}
	select {
	case <-done:
		for i, id := range c.Left {
			c.Left[i] = serviceName(cfg, id)
		}
		return confirmationOutcome(c, service, node)
	case <-ctx.Done():
		return "", errors.New("the voters did not respond in time; see srrctl quorum")
	}
}

// otherMembers returns those of some IDs that are in the group of a service.
func otherMembers(c *config.Config, name string, ids []string) (members []string) {
	all := c.WithForeignServices()
	own := slices.IndexFunc(all, func(s config.Service) bool { return s.Name == name })
	for i := range all {
		if own >= 0 && i != own && all[i].Unit() == all[own].Unit() && slices.Contains(ids, all[i].ID) {
			members = append(members, all[i].ID)
		}
	}
	return members
}

func confirmationOutcome(w *lease.StopConfirmation, service, node string) (string, error) {
	refuse := func(advice, format string, args ...any) (string, error) {
		return "", &api.Refusal{Rule: "lease", Text: fmt.Sprintf(format, args...), Advice: advice}
	}
	switch w.Outcome() {
	case lease.Freed:
		text := fmt.Sprintf("%s's lease of %s has ended: the next node may start it now", node, service)
		if w.Left != nil {
			text = fmt.Sprintf("%s's lease of %s has ended; it still holds %s of the same group: srrctl confirm-stopped %s %s", node, service, strings.Join(w.Left, ", "), node, w.Left[0])
		}
		return text, nil
	case lease.NotHeld:
		return fmt.Sprintf("no node holds the lease of %s: the next node may start it now", service), nil
	case lease.HeldElsewhere:
		return fmt.Sprintf("%s holds the lease of %s, not %s, and keeps it", w.Holder, service, node), nil
	case lease.VotersRestarted:
		return refuse("wait; no action is needed", "recently restarted voters honor any lease that they may have granted before, for at most one lease time")
	}
	return refuse("srrctl quorum", "no quorum: %s's lease of %s cannot be revoked, and no node can start the service", node, service)
}
