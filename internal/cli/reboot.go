package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"srr/internal/api"
	"srr/internal/api/command"
)

const (
	// rebootTimeout is the default of --timeout with --for-reboot.
	rebootTimeout = 10 * time.Minute
	// rebootProgressEvery limits the lines about a resync, whose figures change with each snapshot.
	rebootProgressEvery = 5 * time.Second
	withdrawWithin      = 5 * time.Second
)

// rebootWait is the state of drain --for-reboot.
type rebootWait struct {
	a     *app
	host  string
	waits string // as of the last snapshot
}

// drainForReboot succeeds when a host may reboot. Otherwise it withdraws the request, so that another host can have its turn.
func (a *app) drainForReboot(ctx context.Context, spec *command.Spec, v command.Values, limit time.Duration) error {
	s, err := a.snapshotBeforeCommand(ctx)
	if err != nil {
		return err
	}
	w := &rebootWait{a: a, host: cmp.Or(v.Get("node"), s.Node)}
	limited, cancel := withLimit(ctx, limit)
	defer cancel()
	err = w.drain(limited, spec, v, limit)
	if err == nil {
		if a.format != formatJSON {
			a.print.line(text(w.host + " may be rebooted now"))
		}
		return nil
	}
	earlier := s.RebootOf(w.host)
	if wasGranted := earlier != nil && earlier.Waits == ""; !wasGranted {
		w.withdraw(ctx, v)
	}
	if errors.Is(err, errTimedOut) {
		a.printError("%s", joinFact(fmt.Sprintf("%s must not be rebooted yet, after %v", w.host, limit), w.waits))
		return errDegraded
	}
	return err
}

// drain repeats the request until srrd has granted it and drains the node.
func (w *rebootWait) drain(ctx context.Context, spec *command.Spec, v command.Values, limit time.Duration) error {
	a := w.a
	for {
		before, err := a.snapshotBeforeCommand(ctx)
		if err != nil {
			return err
		}
		reply, err := a.send(ctx, spec, v)
		if err == nil && !reply.Deferred {
			err = a.printReply(reply)
		}
		if err == nil && !reply.Deferred && w.host == before.Node {
			err = a.newDrainWait(&before, purposeOf(v)).await(ctx, limit, a.client.Watch)
		}
		if err == nil {
			err = w.awaitTurn(ctx) // also after the drain, during which a voter or a replica may have failed
		}
		if err != nil || !reply.Deferred {
			return err
		}
	}
}

func (w *rebootWait) awaitTurn(ctx context.Context) error {
	shown := ""
	quietUntil := 2500 * time.Millisecond // the servers confirm a request within that time
	return follow(ctx, w.a.client.Watch, w.host+" may still be needed", func(s *api.Snapshot, now time.Duration) (bool, error) {
		request := s.RebootOf(w.host)
		if request == nil {
			const format = "srrd on %s holds no request to reboot %s: it was withdrawn, or that srrd (%s) is too old for --for-reboot"
			return true, fmt.Errorf(format, s.Node, w.host, s.Software)
		}
		w.waits = request.Waits
		if isNew := w.waits != "" && w.waits != shown; isNew && now >= quietUntil && w.a.format != formatJSON {
			w.a.print.line(text("waiting: " + w.waits))
			shown = w.waits
			quietUntil = now + rebootProgressEvery
		}
		return w.waits == "", nil
	})
}

// withdraw also works after an interrupt. It sends nothing to an srrd without the request, since an earlier version would
// undrain the node.
func (w *rebootWait) withdraw(ctx context.Context, v command.Values) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), withdrawWithin)
	defer cancel()
	s, err := w.a.client.Snapshot(ctx)
	if err == nil && s.RebootOf(w.host) != nil {
		request := &api.Request{Verb: api.Undrain, ForReboot: true, Node: v.Get("node"), OnBehalf: w.a.onBehalf()}
		_, err = w.a.client.Send(ctx, request)
	}
	if err != nil {
		w.a.printError("warning: the request may keep other hosts from rebooting until srrctl undrain %s: %v", w.host, err)
	}
}

// snapshotBeforeCommand fails after an interrupt, so that no reboot follows.
func (a *app) snapshotBeforeCommand(ctx context.Context) (api.Snapshot, error) {
	s, err := a.client.Snapshot(ctx)
	if errors.Is(ctx.Err(), context.Canceled) {
		return s, errors.New("interrupted; nothing was done")
	}
	return s, err
}
