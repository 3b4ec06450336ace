package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"path/filepath"
	"slices"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/config"
	"srr/internal/keepalived/switchover"
	"srr/internal/node"
	"srr/internal/service"
)

// use takes a configuration over as the present one.
func (d *Daemon) use(c *config.Config) {
	d.cfg = c
	d.byName = make(map[string]*config.Service, len(c.Services))
	for i := range c.Services {
		d.byName[c.Services[i].Name] = &c.Services[i]
	}
	d.inOrder = slices.SortedFunc(maps.Values(d.byName), func(a, b *config.Service) int {
		return cmp.Or(-cmp.Compare(a.Priority, b.Priority), cmp.Compare(a.Name, b.Name))
	})
}

// Reload is the reload of a signal.
func (d *Daemon) Reload(ctx context.Context) error {
	_, err := d.reload(ctx, false)
	return err
}

// reload reads the configuration again and takes over what may change now. pending: the
// rest follows by itself, as soon as the services that it is about are inactive.
func (d *Daemon) reload(ctx context.Context, pending bool) (reply api.Reply, err error) {
	d.changing.Lock()
	defer d.changing.Unlock()
	if switchover.InProgress(filepath.Dir(d.agents.host.RunDir)) {
		return d.switchOver(ctx)
	}
	next, err := config.LoadContext(ctx, d.opt.Config, Prober{})
	if ctx.Err() != nil { // nobody waits for an answer any more
		return api.Reply{}, fmt.Errorf("read the configuration; nothing was changed: %w", ctx.Err())
	}
	if err != nil {
		mistakes, _ := errors.AsType[config.Problems](err)
		if late := d.inLoop(ctx, func() { d.note(mistakes) }); late != nil {
			return api.Reply{}, late
		}
		return api.Reply{}, &api.Refusal{Rule: "configuration", Text: "the new configuration has errors", List: problemList(err), Advice: config.HowToCheck(d.opt.Config)}
	}
	if !pending {
		d.awaitDeactivation(ctx, next)
	}
	if late := d.inLoop(ctx, func() { reply, err = d.adopt(next, pending) }); late != nil {
		return api.Reply{}, late
	}
	return reply, err
}

// adopt takes over what may change now, and answers for the rest: all of it is to follow
// by itself, or only what was to do so before. It runs in the loop.
func (d *Daemon) adopt(next *config.Config, all bool) (api.Reply, error) {
	live, err := d.change(next, all)
	if err != nil {
		return api.Reply{}, err
	}
	d.logDoubts()
	reply, err := d.pending.answer(live)
	reply.Warnings = append(reply.Warnings, problemTexts(next.Warnings)...)
	return reply, err
}

// note keeps what is wrong with the file that was read last, and has it shown soon.
func (d *Daemon) note(mistakes config.Problems) {
	d.mistakes, d.edits.mistakes = mistakes, nil
	d.view.soon(bootTime())
}

// change is adopt for who has not asked for the rest. An error says that nothing was changed.
func (d *Daemon) change(next *config.Config, all bool) (live []config.Change, err error) {
	d.note(nil)
	plan := config.PlanReload(d.cfg, next, d.running())
	if plan.Now == nil {
		return nil, &api.Refusal{
			Rule: "start", Text: "this is the configuration of another node or cluster; nothing was changed", List: changeList(plan.Blocked),
			Advice: "if that is intended: run systemctl stop srrd, which moves services to other nodes, then start srrd again",
		}
	}
	if err := d.enforce(plan.Now, newPending(d.pending, next, &plan, all, d.inactive)); err != nil {
		return nil, &api.Refusal{Rule: "configuration", Text: err.Error()}
	}
	d.edits = edits{}
	return plan.Live, nil
}

// enforce brings a configuration into force; left is what of the file is not in it. After
// an error everything is as it was.
func (d *Daemon) enforce(next *config.Config, left *pending) error {
	commit, err := d.prepare(next.Services)
	if err == nil {
		err = d.adoptIdentity(next)
	}
	if err != nil {
		return err
	}
	commit()
	was, had := d.cfg.Notify, d.addresses()
	d.use(next)
	d.pending = left
	d.adoptNotices(was)
	if d.switching {
		d.inheritAddresses()
	}
	d.reconfigure(had)
	d.adoptWeights()
	d.adoptHooks()
	return nil
}

// reconfigure hands what is the present configuration now to the core, and to the announcer. Nothing
// starts before that has told its router of an address that this node did not have.
func (d *Daemon) reconfigure(had map[netip.Addr]bool) {
	if d.ospf != nil && slices.ContainsFunc(slices.Collect(maps.Keys(d.addresses())), func(a netip.Addr) bool { return !had[a] }) {
		d.applied.ready = readiness{asking: true}
		d.core.Step(d.now(), node.Ready{Pending: true})
	}
	d.core.Reconfigure(d.now(), d.options())
	d.planPreflight()
	d.tellPreflight() // the core has replaced inactive instances, and their results with them
	d.reconfigureLeases()
	d.ospf.Configure(announcing(d.cfg))
	d.applier.RouteAgain()
}

// addresses are those of all services.
func (d *Daemon) addresses() map[netip.Addr]bool {
	all := map[netip.Addr]bool{}
	for _, s := range d.byName {
		for _, a := range s.Addresses {
			all[a] = true
		}
	}
	return all
}

// prepare makes all that a configuration needs, and what takes it over: what
// fails on the way has changed nothing.
func (d *Daemon) prepare(services []config.Service) (commit func(), err error) {
	agents, err := d.agents.prepare(services)
	if err != nil {
		return nil, err
	}
	checkers, err := d.prepareCheckers(services, agents)
	agents.called = agentsToCall(services, agents, checkers, d.agents.host.RunDir)
	if err == nil {
		err = d.agents.addPublish(services, agents.called)
	}
	return func() {
		d.agents.use(agents)
		d.checkers = checkers
	}, err
}

// retryPending brings into force what has waited, as soon as nothing blocks it.
func (d *Daemon) retryPending() {
	if !d.pending.due(d.inactive, d.core.Others().NamedBy) {
		return
	}
	waits := d.pending.waitsFor
	now := config.Running{Taken: d.core.Others().NamedBy} // while it is moved, nobody announces it
	now.Inactive = func(name string) bool { return waits(name) && d.inactive(name) }
	plan := config.PlanReload(d.cfg, d.pending.next, now)
	if err := d.enforce(plan.Now, newPending(d.pending, d.pending.next, &plan, false, d.inactive)); err != nil {
		d.log.Error("the pending configuration cannot be applied", "err", err)
		d.pending = nil
		d.reconfigure(d.addresses()) // what stayed inactive for it need not
		return
	}
	for _, c := range plan.Live {
		d.log.Info("a change that had waited is in force", "change", c.String())
	}
}

// running is what a reload must leave alone.
func (d *Daemon) running() config.Running {
	return config.Running{Inactive: d.inactive, Taken: func(service string, a netip.Addr) string {
		return routerid.Name(d.core.Others().AnnouncedBy(service, a), d.core.Others().NameOf)
	}}
}

func (d *Daemon) inactive(name string) bool {
	s, ok := d.core.State(name)
	return !ok || s == service.Inactive || s == service.Disabled || s == service.Refused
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
