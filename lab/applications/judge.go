package applications

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"srr/internal/api"
	apiclient "srr/internal/api/client"
	"srr/internal/status/diagnosis"
	"srr/lab/poll"
)

// patience allows for the detection of a hang, a stop timeout and a start.
var patience = poll.Policy{Timeout: 4 * time.Minute, Interval: time.Second}

// remaining returns the applications that have not failed.
func (j *journey) remaining() []*application {
	return slices.DeleteFunc(slices.Clone(j.apps), func(a *application) bool { return a.failed })
}

// each calls do for the remaining applications. One that fails takes no further part.
func (j *journey) each(do func(*application) error) {
	for _, a := range j.remaining() {
		if err := do(a); err != nil {
			a.failed = true
			j.say("%s FAILED: %v", a.service, err)
		}
	}
}

// await is like each, but repeats try until it has succeeded once for each application.
func (j *journey) await(ctx context.Context, try func(*application) error) {
	j.awaitWithin(ctx, patience, try)
}

func (j *journey) awaitWithin(ctx context.Context, limit poll.Policy, try func(*application) error) {
	waiting := j.remaining()
	errs := map[*application]error{}
	_ = limit.WaitTrue(ctx, "the applications", func() bool { // errs has the reasons
		waiting = slices.DeleteFunc(waiting, func(a *application) bool {
			errs[a] = try(a)
			return errs[a] == nil
		})
		return len(waiting) == 0
	})
	j.each(func(a *application) error { return errs[a] })
}

// settle waits until the applications work on the active node, and only there, and the status is green.
func (j *journey) settle(ctx context.Context) error {
	began := time.Now()
	j.await(ctx, func(a *application) error {
		if err := a.client.steady(began); err != nil {
			return err
		}
		active := j.active
		standby := j.standby
		if a.failedOver {
			active, standby = standby, active
		}
		if err := active.runs(ctx, a); err != nil {
			return err
		}
		return inOrder(ctx, command{active, a.verify}, command{standby, findProcesses(a) + `test -z "$pids"`})
	})
	if len(j.remaining()) < len(j.apps) {
		return ctx.Err() // the status cannot be green
	}
	return patience.Wait(ctx, "a green status", func() error {
		return errors.Join(j.active.green(ctx), j.standby.green(ctx))
	})
}

func (h *host) snapshot(ctx context.Context) (api.Snapshot, error) {
	c := apiclient.New(h.machine.Path("/run/srr/srrd.sock"))
	defer c.Close()
	return c.Snapshot(ctx)
}

// green returns the first problem in the host's status. The stand-ins for mirrors ask for a watchdog, which no machine has.
func (h *host) green(ctx context.Context) error {
	snapshot, err := h.snapshot(ctx)
	if err != nil {
		return err
	}
	for _, p := range diagnosis.Problems(&snapshot) {
		if p.Severity != api.Notice && p.Code != "no-watchdog" {
			return fmt.Errorf("%s reports of %s: %s [%s]", h.name, p.Subject, p.Text, p.Code)
		}
	}
	if notes := diagnosis.DriftNotes(&snapshot); len(notes) > 0 {
		return fmt.Errorf("%s finds differences between identical installations: %q", h.name, notes)
	}
	for _, s := range snapshot.Services {
		if !s.Served.Green() || !s.Protected.Green() {
			return fmt.Errorf("%s does not report %s as served and protected", h.name, s.Name)
		}
	}
	return nil
}

// runs returns an error unless SRR has started the application on the host.
func (h *host) runs(ctx context.Context, a *application) error {
	snapshot, err := h.snapshot(ctx)
	if err != nil {
		return err
	}
	state := "missing"
	for _, s := range snapshot.Services {
		for _, i := range s.Instances {
			if s.Name == a.service && i.Node == h.name {
				state = i.State
			}
		}
	}
	if state != "active/started" {
		return fmt.Errorf("it is %s on %s, want active/started", state, h.name)
	}
	return nil
}
