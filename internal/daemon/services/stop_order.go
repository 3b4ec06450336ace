package services

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"srr/internal/agent"
	"srr/internal/agent/systemd"
	"srr/internal/base/clock"
	"srr/internal/config"
	"srr/internal/daemon/subsystem"
	"srr/internal/service"
)

const (
	// stopOrderMargin is what a shutdown may take beyond the stops of a group, as for the handover of its addresses.
	stopOrderMargin = 30 * time.Second
	stopOrderRetry  = 2 * time.Second
)

// stopOrder defers systemd's stop of a dependency at a shutdown of the host, until srrd stops it; see systemd.StopOrder.
// Only units and mounts need that: systemd stops the scopes of other agents after srrd.
type stopOrder struct {
	host    subsystem.Host
	changed chan struct{}

	mu           sync.Mutex
	dependencies map[string]dependency // by service; immutable
	started      map[string]bool       // all services that are started; immutable
	running      map[string]bool       // the dependencies that were started, and whose stop has not been called
}

// dependency is a service that others depend on.
type dependency struct {
	unit  string            // that systemd would stop
	group []*config.Service // all members
}

func newStopOrder(host subsystem.Host) *stopOrder {
	return &stopOrder{host: host, changed: make(chan struct{}, 1), running: map[string]bool{}}
}

// configure takes the services of a new configuration.
func (o *stopOrder) configure(services []config.Service, agents map[string]agent.Agent) {
	groups := map[string][]*config.Service{}
	needed := map[string]bool{}
	for i := range services {
		s := &services[i]
		groups[s.Group] = append(groups[s.Group], s)
		for _, name := range s.DependsOn {
			needed[name] = true
		}
	}
	dependencies := map[string]dependency{}
	for i := range services {
		s := &services[i]
		if unit := unitOf(s, agents[s.Name]); needed[s.Name] && unit != "" {
			dependencies[s.Name] = dependency{unit, groups[s.Group]}
		}
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.dependencies = dependencies
	maps.DeleteFunc(o.running, func(name string, _ bool) bool { return dependencies[name].unit == "" })
	o.addStarted()
	wake(o.changed)
}

// unitOf returns the unit by which systemd would stop a service, or "".
func unitOf(s *config.Service, a agent.Agent) string {
	if m, mounts := a.(agent.Mounter); mounts && m.MountPoint() != "" {
		return systemd.MountUnit(m.MountPoint())
	}
	return s.Agent.Unit
}

// hold takes the services that are started. It does not block.
func (o *stopOrder) hold(started map[string]bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.started = started
	o.addStarted()
}

func (o *stopOrder) addStarted() {
	for name := range o.dependencies {
		if o.started[name] && !o.running[name] {
			o.running[name] = true
			wake(o.changed)
		}
	}
}

// release is called when srrd stops a service. It does not block.
func (o *stopOrder) release(name string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.running[name] {
		delete(o.running, name)
		wake(o.changed)
	}
}

func (o *stopOrder) wanted() (running map[string]bool, dependencies map[string]dependency) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return maps.Clone(o.running), o.dependencies
}

// run keeps the scopes current, until ctx ends.
func (o *stopOrder) run(ctx context.Context) {
	bus := o.host.Systemd.Optional()
	if bus == nil {
		return
	}
	scopes, err := systemd.NewStopOrder(bus, o.host.Config().Paths.Cgroup)
	if err != nil {
		o.warn(err)
		return
	}
	defer scopes.Close()
	for failures := 0; ; {
		var retry <-chan time.Time
		if err := o.reconcile(ctx, scopes); err == nil {
			failures = 0
		} else if !bus.ShuttingDown(ctx) {
			failures++
			retry = time.After(stopOrderRetry)
			if failures == 2 { // the first attempt may meet the scope of the previous srrd
				o.warn(err)
			}
		}
		select {
		case <-o.changed:
		case <-retry:
		case <-ctx.Done():
			return
		}
	}
}

func (o *stopOrder) warn(err error) {
	o.host.Log.Warn("a shutdown of the host may stop a service before its dependents", "err", err)
}

func (o *stopOrder) reconcile(ctx context.Context, scopes *systemd.StopOrder) (errs error) {
	running, dependencies := o.wanted()
	scopes.Retain(running)
	for name := range running {
		if !scopes.Defers(name) {
			errs = errors.Join(errs, o.deferStop(ctx, scopes, name, dependencies[name]))
		}
	}
	return errs
}

// deferStop lets the stop of a dependency wait for as long as the stops of its whole group may take. The unit of a
// dependent may be among its parts (BindsTo=), and must not wait.
func (o *stopOrder) deferStop(ctx context.Context, scopes *systemd.StopOrder, name string, d dependency) error {
	own, err := queryParts(ctx, o.host, d.unit)
	if err != nil {
		return err
	}
	limit := stopOrderMargin
	for _, s := range d.group {
		limit += s.Timeout[service.Stop] + o.host.Config().Tolerance
		if s.Agent.Unit == "" || s.Name == name {
			continue
		}
		other, err := queryParts(ctx, o.host, s.Agent.Unit)
		if err != nil {
			return err
		}
		limit += other.StopTime
		if !slices.Contains(other.All, own.Unit) {
			own.All = slices.DeleteFunc(own.All, func(unit string) bool { return slices.Contains(other.All, unit) })
		}
	}
	ctx, cancel := clock.WithTimeout(ctx, partsTimeout)
	defer cancel()
	return scopes.Defer(ctx, name, own.All, limit)
}
