package daemon

import (
	"context"
	"errors"
	"fmt"
	"net/netip"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/base/sdnotify"
	"srr/internal/config"
	"srr/internal/daemon/services"
	"srr/internal/daemon/subsystem"
	"srr/internal/keepalived/switchover"
)

// files is how the configuration files relate to the configuration in force.
type files struct {
	stamp    uint64          // of the files before they were read at the start
	pending  *pending        // changes that were read, but are not in force
	errors   config.Problems // of the last reload, if it was refused
	edits    edits
	rechecks map[*config.Recheck]*recheck
	// switching: the reload in progress takes over from keepalived.
	switching bool
}

// Reload reloads the configuration, as SIGHUP does.
func (d *Daemon) Reload(ctx context.Context) error {
	_, err := d.reload(ctx, false)
	return err
}

// reload reads the configuration and applies the changes that are possible now. With pending, the others are applied
// automatically as soon as their services are inactive.
func (d *Daemon) reload(ctx context.Context, pending bool) (reply api.Reply, err error) {
	d.reloading.Lock()
	defer d.reloading.Unlock()
	if switchover.InProgress(d.config.Load().Paths.Run) {
		return d.switchOver(ctx)
	}
	next, err := config.LoadContext(ctx, d.opt.Config, services.Prober{})
	if ctx.Err() != nil { // the client has gone
		return api.Reply{}, fmt.Errorf("read the configuration; nothing was changed: %w", ctx.Err())
	}
	if err != nil {
		problems, _ := errors.AsType[config.Problems](err)
		if loopErr := d.inLoop(ctx, func() { d.setFileErrors(problems) }); loopErr != nil {
			return api.Reply{}, loopErr
		}
		return api.Reply{}, &api.Refusal{Rule: "configuration", Text: "the new configuration has errors", List: problemList(err), Advice: config.HowToCheck(d.opt.Config)}
	}
	if !pending {
		d.awaitDeactivation(ctx, next)
	}
	if loopErr := d.inLoop(ctx, func() { reply, err = d.applyConfig(next, pending) }); loopErr != nil {
		return api.Reply{}, loopErr
	}
	return reply, err
}

// applyConfig is applyChanges with a reply for the client. It runs in the loop.
func (d *Daemon) applyConfig(next *config.Config, all bool) (api.Reply, error) {
	live, err := d.applyChanges(next, all)
	if err != nil {
		return api.Reply{}, err
	}
	d.logWarnings()
	reply, err := d.files.pending.reply(live)
	reply.Warnings = append(reply.Warnings, problemTexts(next.Warnings)...)
	return reply, err
}

// setFileErrors stores the errors of the last reload, and schedules a snapshot.
func (d *Daemon) setFileErrors(problems config.Problems) {
	d.files.errors, d.files.edits.errors = problems, nil
	d.view.schedule(bootTime())
}

// applyChanges applies the changes that are possible now. With all, it defers all others; otherwise only those that
// were deferred before. After an error the configuration is unchanged.
func (d *Daemon) applyChanges(next *config.Config, all bool) (live []config.Change, err error) {
	d.setFileErrors(nil)
	plan := config.PlanReload(d.config.Load().Config, next, d.running())
	if plan.Now == nil {
		return nil, &api.Refusal{
			Rule: "start", Text: "this is the configuration of another node or cluster; nothing was changed", List: changeList(plan.Blocked),
			Advice: "if that is intended: run systemctl stop srrd, which moves services to other nodes, then start srrd again",
		}
	}
	if err := d.activate(plan.Now, newPending(d.files.pending, next, &plan, all, d.host.Inactive)); err != nil {
		return nil, &api.Refusal{Rule: "configuration", Text: err.Error()}
	}
	d.files.edits = edits{}
	return plan.Live, nil
}

// activate brings a configuration into force; left are the changes that it lacks. After an error nothing has changed.
func (d *Daemon) activate(next *config.Config, left *pending) error {
	next = next.WithLateAdvice()
	commit, err := d.prepare(next)
	if err != nil {
		return err
	}
	d.config.Store(subsystem.Index(next))
	d.files.pending = left
	if d.files.switching {
		d.inheritAddresses()
	}
	commit()
	d.reconfigure()
	d.publish() // at once: the next command looks its service up in the snapshot
	return nil
}

// prepare has every subsystem validate a configuration.
func (d *Daemon) prepare(next *config.Config) (commit func(), err error) {
	var commits []func()
	for _, s := range d.subsystems {
		c, err := s.Prepare(next)
		if err != nil {
			return nil, err
		}
		if c != nil {
			commits = append(commits, c)
		}
	}
	return func() {
		for _, c := range commits {
			c()
		}
	}, nil
}

// reconfigure passes the configuration in force to the core.
func (d *Daemon) reconfigure() {
	d.core.Reconfigure(subsystem.Now(), d.options())
	sdnotify.SetWatchdog(d.core.HangLimit())
	d.notifyReconfigured()
}

func (d *Daemon) notifyReconfigured() {
	for _, s := range d.subsystems {
		s.Reconfigured()
	}
	d.quorum.IdentifyAgents(d.lastRead().Services)
}

// lastRead is the configuration in force, with the pending changes.
func (d *Daemon) lastRead() *config.Config {
	if d.files.pending != nil {
		return d.files.pending.next
	}
	return d.config.Load().Config
}

// retryPending applies deferred changes as soon as nothing blocks them.
func (d *Daemon) retryPending() {
	if !d.files.pending.due(d.host.Inactive, d.core.Others().NamedBy) {
		return
	}
	waits := d.files.pending.waitsFor
	now := config.Running{Taken: d.core.Others().NamedBy} // not AnnouncedBy: an address is not announced during a move
	now.Inactive = func(name string) bool { return waits(name) && d.host.Inactive(name) }
	plan := config.PlanReload(d.config.Load().Config, d.files.pending.next, now)
	if err := d.activate(plan.Now, newPending(d.files.pending, d.files.pending.next, &plan, false, d.host.Inactive)); err != nil {
		d.log.Error("the pending configuration cannot be applied", "err", err)
		d.files.pending = nil
		d.reconfigure() // releases the services that were kept inactive
		return
	}
	for _, c := range plan.Live {
		d.log.Info("a change that had waited is in force", "change", c.String())
	}
}

// running describes the active services and announced addresses, which a reload must not disturb.
func (d *Daemon) running() config.Running {
	return config.Running{Inactive: d.host.Inactive, Taken: func(service string, a netip.Addr) string {
		return routerid.Name(d.core.Others().AnnouncedBy(service, a), d.core.Others().NameOf)
	}}
}

func changeList(cs []config.Change) []string {
	out := make([]string, len(cs))
	for i, c := range cs {
		out[i] = c.String()
	}
	return out
}

func problemList(err error) []string {
	var ps config.Problems
	if !errors.As(err, &ps) {
		return []string{err.Error()}
	}
	return problemTexts(ps)
}

func problemTexts(ps config.Problems) []string {
	out := make([]string, len(ps))
	for i := range ps {
		out[i] = ps[i].Error()
	}
	return out
}
