package shared

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/config/document"
	"srr/internal/daemon/subsystem"
	"srr/internal/journal"
	"srr/internal/node"
	"srr/internal/sharedconfig"
	"srr/internal/sharedconfig/history"
)

const (
	// busyPoll and idlePoll are the converger's intervals while it waits for something, and otherwise.
	busyPoll = 100 * time.Millisecond
	idlePoll = 5 * time.Second
	// retryInterval is how often a definition that has failed is tried again.
	retryInterval = 10 * time.Second
)

// converger brings the head into force on this node. It passes the changes that need an inactive service to the core,
// which decides when to stop it (node.Change). The old definition stays on disk until the service is inactive, so that a
// restarted srrd can still stop it. Each pass derives the next step from the current state.
type converger struct {
	*Shared
	started  time.Duration
	caughtUp bool
	survives bool // it has not caught up, and uses its last revision for what is not strict

	// The last load, which is repeated only if one of its inputs has changed.
	head     history.ID
	config   *subsystem.Config
	inactive map[string]bool // of the blocked services
	loaded   time.Duration
	blocked  []config.Change
	planned  map[string]node.Change // of the blocked services that must be inactive
	failed   map[string]string
	fault    string

	renames renames
	shown   *api.Shared // as last published
}

func newConverger(s *Shared) *converger {
	return &converger{Shared: s, started: s.host.SinceBoot()}
}

func (c *converger) run(ctx context.Context) {
	for ctx.Err() == nil {
		pause := idlePoll
		if busy := c.pass(ctx); busy {
			pause = busyPoll
		}
		select {
		case <-c.wake:
		case <-time.After(pause):
		case <-ctx.Done():
		}
	}
}

// pass reports whether it waits for something that does not wake it.
func (c *converger) pass(ctx context.Context) (busy bool) {
	cfg, statuses, v := c.host.Config(), c.replica.Statuses(), c.view() // The view has what those exchanges have brought.
	if !c.caughtUp {
		// A node that cannot take a later revision is not alone: it knows that its definitions are outdated.
		behind := isBehind(c.replica.Latest(), statuses)
		alone := c.host.SinceBoot()-c.started >= cfg.Join.AloneAfter && (!behind || len(c.replica.Faults()) == 0)
		c.caughtUp = !cfg.OptedIn || alone || v != nil && !behind && hasAskedAll(statuses)
		c.survives = v != nil && !behind && (c.survives || c.isSurvivor(ctx, statuses))
	}
	if v == nil || v.Removed {
		c.setAwaited(ctx, v, nil)
		return !c.caughtUp
	}
	c.ca.Wake()
	latest := c.replica.Latest()
	c.setAwaited(ctx, v, outdatedServices(cfg.Config, latest))
	if latest != v {
		c.restrictAccess(ctx, latest)
	} else if c.needsLoad(ctx, v) {
		c.load(ctx, v)
	}
	outdated := outdatedServices(c.host.Config().Config, latest)
	renamed := c.setAwaited(ctx, v, outdated)
	c.report(ctx, v, outdated, c.waitsFor(ctx, outdated))
	return c.endRollout() || !c.caughtUp || len(c.blocked) > 0 || renamed
}

// appliedDocuments returns the documents that are on disk.
func appliedDocuments(c *config.Config) map[string]string {
	if c.Shared == nil {
		return nil
	}
	return c.Shared.Documents
}

// outdatedServices returns the shared services of this node whose definition is not that of the head, sorted.
func outdatedServices(c *config.Config, v *sharedconfig.View) (names []string) {
	differs := func(doc string) bool { return appliedDocuments(c)[doc] != v.Documents[doc] }
	if v.Documents == nil { // Some have not arrived, so their IDs are compared.
		manifest := v.Head().Manifest()
		differs = func(doc string) bool { return history.Hash(appliedDocuments(c)[doc]) != manifest[doc] }
	}
	for i := range c.Services {
		if s := &c.Services[i]; s.Document != "" && differs(s.Document) {
			names = append(names, s.Name)
		}
	}
	return names
}

// setAwaited keeps services from being activated, and passes on their changes. It reports whether one waits for its former name to stop.
func (c *converger) setAwaited(ctx context.Context, v *sharedconfig.View, outdated []string) (renamed bool) {
	cfg, awaited := c.host.Config().Config, map[string]bool{}
	if !c.caughtUp {
		awaited = sharedServices(cfg)
	}
	if !c.caughtUp && c.survives {
		awaited = strictOf(cfg, awaited)
	}
	for _, name := range outdated {
		awaited[name] = true
	}
	var changes map[string]node.Change
	if len(outdated) > 0 {
		changes = c.pendingChanges(c.replica.Latest(), outdated)
	}
	if v != nil {
		for _, name := range c.renames.stillRunning(v, c.host.Snapshot()) {
			awaited[name], renamed = true, true
		}
	}
	_ = c.host.InLoop(ctx, func() { // It fails only when srrd exits.
		c.catchingUp = !c.caughtUp
		if !maps.Equal(awaited, c.awaited) || !maps.Equal(changes, c.changes) {
			c.awaited = awaited
			c.changes = changes
			c.opt.Daemon.AwaitedChanged()
		}
	})
	return renamed
}

func (c *converger) needsLoad(ctx context.Context, v *sharedconfig.View) bool {
	cfg := c.host.Config()
	if applied := cfg.Shared; applied != nil && reflect.DeepEqual(applied, configOf(v.Head().ID.String(), v.Trust, v.Documents)) {
		c.blocked, c.planned, c.failed, c.fault = nil, nil, nil, ""
		return false
	}
	due := c.host.SinceBoot()-c.loaded >= retryInterval || slices.ContainsFunc(c.blocked, func(b config.Change) bool {
		return b.Taken.IsValid() && c.host.SinceBoot()-c.loaded >= time.Second
	})
	return due || c.head != v.Head().ID || c.config != cfg || !maps.Equal(c.inactive, c.inactiveOf(ctx, c.blocked)) || v.Documents != nil && c.head == history.ID{}
}

func (c *converger) inactiveOf(ctx context.Context, blocked []config.Change) map[string]bool {
	inactive := map[string]bool{}
	_ = c.host.InLoop(ctx, func() {
		for _, b := range blocked {
			inactive[b.Service] = c.host.Inactive(b.Service)
		}
	})
	return inactive
}

// load applies as much of the head as is possible now.
func (c *converger) load(ctx context.Context, v *sharedconfig.View) {
	c.head, c.loaded, c.blocked, c.failed, c.fault = v.Head().ID, c.host.SinceBoot(), nil, map[string]string{}, ""
	c.planned = map[string]node.Change{}
	if v.Documents == nil {
		c.head = history.ID{} // so that their arrival is noticed
	}
	before, snapshot := c.host.Config().Config, c.host.Snapshot()
	var wasActive map[string]bool
	err := c.opt.Daemon.Reconfigure(ctx, func(current *config.Config) (*config.Config, error) {
		next, err := c.feasible(ctx, v, current)
		if err != nil || reflect.DeepEqual(next.Shared, current.Shared) {
			return nil, err
		}
		wasActive = c.holdSuccessors(ctx, before, next)
		return next, config.WriteShared(current.Paths.PKI, next.Shared)
	})
	if err != nil && ctx.Err() == nil {
		c.fault = withoutExcerpt(err)
		c.restrictAccess(ctx, v)
	}
	c.config = c.host.Config()
	c.inactive = c.inactiveOf(ctx, c.blocked)
	for _, b := range c.blocked {
		if b.NeedsInactive() { // If it has become inactive since the plan, that causes another load.
			c.inactive[b.Service] = false
		}
	}
	c.carryOver(ctx, before, c.config.Config, snapshot, wasActive)
}

// restrictAccess brings the section access of a revision into force that this server cannot store or apply. It writes
// nothing, so a restarted srrd repeats it.
func (c *converger) restrictAccess(ctx context.Context, v *sharedconfig.View) {
	applied := c.host.Config().Shared
	if applied == nil {
		return
	}
	next := *applied
	next.Documents = withAccessOf(v, applied.Documents)
	if next.Documents[document.Settings] == applied.Documents[document.Settings] {
		return
	}
	err := c.opt.Daemon.Reconfigure(ctx, func(current *config.Config) (*config.Config, error) {
		return current.WithShared(ctx, &next, nil, c.opt.Prober)
	})
	if err != nil && ctx.Err() == nil {
		c.host.Log.Error("cannot apply the section access", "err", withoutExcerpt(err))
	}
}

// feasible returns the head's configuration, with the applied version of each document that fails or is blocked.
func (c *converger) feasible(ctx context.Context, v *sharedconfig.View, current *config.Config) (*config.Config, error) {
	applied, docs := withAccessOf(v, appliedDocuments(current)), maps.Clone(v.Documents)
	if docs == nil {
		docs = maps.Clone(applied)
	}
	keep := func(name string) bool {
		changed := docs[name] != applied[name]
		setDocument(docs, name, applied[name])
		return changed
	}
	for planned := false; ; {
		revision := v.Head().ID.String()
		if v.Documents == nil || !maps.Equal(docs, v.Documents) {
			revision = ""
			if current.Shared != nil {
				revision = current.Shared.Revision
			}
		}
		next, err := current.WithShared(ctx, configOf(revision, v.Trust, maps.Clone(docs)), nil, c.opt.Prober)
		problems, _ := errors.AsType[config.Problems](err)
		if err == nil {
			// A fence device has its own alarm, and must not keep the other settings, such as access, from this node.
			// Nor does it help to keep settings that differ only in access.
			changed, _ := document.ChangedSections(applied[document.Settings], docs[document.Settings])
			problems = slices.DeleteFunc(next.Unvalidated.Missing(), func(p config.Problem) bool {
				return p.Recheck.Fencing() || p.Document == document.Settings && changed == nil
			})
		}
		reverted := false
		for _, p := range problems {
			if p.Document != "" && keep(p.Document) {
				c.failed[p.Document], reverted = p.Position.String()+": "+p.Message, true
			}
		}
		switch {
		case reverted:
			continue
		case err != nil && !maps.Equal(docs, applied): // The cause is in no changed document. The trust still applies.
			c.fault, docs = withoutExcerpt(err), maps.Clone(applied)
			continue
		case err != nil:
			return nil, err
		}
		plan, err := c.opt.Daemon.Plan(ctx, next)
		if err != nil {
			return nil, err
		}
		for _, b := range plan.Blocked {
			if !keep(document.ServicePrefix + b.Service) {
				continue
			}
			reverted = true
			if !planned {
				c.blocked = append(c.blocked, plan.Of(b.Service)...)
			}
			if !planned && slices.ContainsFunc(plan.Of(b.Service), config.Change.NeedsInactive) {
				c.planned[b.Service] = changeOf(v, current, next, b.Service)
			}
			for _, s := range []*config.Service{current.Service(b.Service), next.Service(b.Service)} {
				if s != nil && s.Group != "" {
					keep(document.GroupPrefix + s.Group)
				}
			}
		}
		planned = planned || reverted
		if !reverted {
			return next, nil
		}
	}
}

// withAccessOf returns a copy of documents with the section access of the head, which waits for no other change.
func withAccessOf(v *sharedconfig.View, documents map[string]string) map[string]string {
	docs := map[string]string{}
	maps.Copy(docs, documents)
	if settings, known := settingsAt(v, v.Head()); known {
		setDocument(docs, document.Settings, document.WithAccess(docs[document.Settings], settings))
	}
	return docs
}

// settingsAt returns the settings after a revision, which a server may have without the other documents.
func settingsAt(v *sharedconfig.View, e *history.Entry) (text string, known bool) {
	for ; e != nil; e = e.Base() {
		if id, changed := e.Documents[document.Settings]; changed {
			return v.Text(id), v.Text(id) != "" || id == history.ID{}
		}
	}
	return "", true
}

func setDocument(docs map[string]string, name, text string) {
	delete(docs, name)
	if text != "" {
		docs[name] = text
	}
}

// withoutExcerpt leaves out the quoted line, which may hold a password: every viewer reads alarms.
func withoutExcerpt(err error) string {
	if ps, ok := errors.AsType[config.Problems](err); ok && len(ps) > 0 {
		return ps[0].Position.String() + ": " + ps[0].Message
	}
	return subsystem.ErrorText(err)
}

// author is that of the converger's commands.
const author = "shared configuration"

func (c *converger) do(ctx context.Context, command api.Command) {
	command.Author = author
	if _, err := c.opt.Daemon.Do(ctx, command); err != nil && ctx.Err() == nil {
		c.host.Log.Warn("a step of a configuration change was refused", "what", command.Verb, "service", cmp.Or(command.Service, command.Unit.Name), "err", err)
	}
}

// report publishes the progress to the snapshot and the other servers.
func (c *converger) report(ctx context.Context, v *sharedconfig.View, outdated []string, detail string) {
	p := &progress{seen: v.Head().ID, outdated: outdated, failed: c.failed, fault: c.fault, detail: detail}
	if applied := c.host.Config().Shared; applied != nil {
		_ = p.applied.UnmarshalText([]byte(applied.Revision)) // empty until the first one is complete
	}
	if v.Documents == nil {
		p.seen, p.detail = p.applied, "it has not received all definitions yet"
	}
	was := c.progress.Swap(p)
	if !reflect.DeepEqual(was, p) {
		c.replica.Wake()
	}
	_ = c.host.InLoop(ctx, func() {
		if e := v.Entry(p.applied); was.applied != p.applied && was.seen != (history.ID{}) && e != nil {
			c.host.Log.Info("a revision is in force", "revision", e.Number, "what", e.Summary, "from", e.User)
			c.host.Record(journal.Event{Reason: "revision", Detail: fmt.Sprintf("%d is in force: %s", e.Number, e.Summary)})
		}
		if view := c.View(); !reflect.DeepEqual(view, c.shown) {
			c.shown = view
			c.host.Changed()
		}
	})
}
