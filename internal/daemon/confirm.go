package daemon

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"srr/internal/api"
	"srr/internal/lease"
)

// confirmStopped carries out an operator's word that a service does not run on a node. Of a
// strict one the voters have to hear it, too: they have promised that node time.
func (d *Daemon) confirmStopped(ctx context.Context, c api.Command) (api.Reply, error) {
	reply, err := d.ask(ctx, c)
	s := d.snapshot.Load()
	if err != nil || d.leases == nil || c.Node == s.RouterID || !s.Strict(c.Service) {
		return reply, err
	}
	text, err := d.leases.stopped(ctx, c.Service, s.NodeTitle(c.Node))
	if err != nil {
		return api.Reply{}, err
	}
	reply.Text = strings.TrimPrefix(reply.Text+"; "+text, "; ")
	return reply, nil
}

// stopped tells the voters, and says what came of it.
func (l *leases) stopped(ctx context.Context, service, node string) (string, error) {
	done := make(chan *lease.StopConfirmation, 1)
	if err := l.do(ctx, func(now time.Duration) {
		w := l.holdings.ConfirmStop(now, service, node)
		l.council.errands = append(l.council.errands, func(now time.Duration) bool {
			over := w.Poll(now) != lease.Pending
			if over {
				done <- w
			}
			return over
		})
	}); err != nil {
		return "", err
	}
	select {
	case w := <-done:
		return told(w, service, node)
	case <-ctx.Done():
		return "", errors.New("the voters did not respond in time; see srrctl quorum")
	}
}

func told(w *lease.StopConfirmation, service, node string) (string, error) {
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
		return refuse("srrctl explain "+service, "%s holds the lease of %s, not %s", w.Holder, service, node)
	case lease.VotersRestarted:
		return refuse("wait; no action is needed", "recently restarted voters honor any lease that they may have granted before, for at most one lease time")
	}
	return refuse("srrctl quorum", "no quorum: %s's lease of %s cannot be revoked, and no node can start the service", node, service)
}
