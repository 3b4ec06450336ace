// Package redistribution makes FRR's ospfd announce service addresses: it redistributes connected routes, filtered to
// exactly these addresses by a route-map and prefix-lists named SRR. Only the running configuration changes, and the
// operator's configuration is preserved (docs/internals/decisions/ospf.md).
package redistribution

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"srr/internal/frr/vty"
)

// Metrics of the announcements, AS-external type 2. A level below the base is
// a route-map entry of its own; entries exist before they are needed, because
// one that is added to a route-map in use permits everything until its match
// line is there.
const (
	BaseMetric   = 1000
	LowestMetric = 992
)

// SettleTime after Ensure, before the first SetMetric.
const SettleTime = 2 * time.Second

// redistribute is our line in `router ospf`.
var redistribute = fmt.Sprintf("redistribute connected metric %d metric-type 2 route-map %s", BaseMetric, name)

// name of our route-map and of its prefix-list; the levels' lists are SRR-999 and so on.
const name = "SRR"

// Faults that a caller may branch on.
var (
	ErrNoRouter = errors.New("ospfd has no `router ospf`")
	// ErrForeign: the operator's redistribution announces, so its metric is the operator's.
	ErrForeign = errors.New("redistribution is configured by the operator")
	// ErrUndone: Undo was called, so no further change is made.
	ErrUndone = errors.New("redistribution was undone")
	// ErrUnread: ospfd's configuration could not be read.
	ErrUnread = errors.New("the configuration of ospfd was not read")
)

// Conflict is an operator's redistribution that would not announce our addresses.
type Conflict struct {
	Line     string         // the operator's line
	Prefixes []netip.Prefix // the prefixes that it does not, or may not, announce
	Add      []string       // vtysh lines that make it announce
}

// Error includes the commands that resolve the conflict.
func (e *Conflict) Error() string {
	return fmt.Sprintf("announce %v: the operator's %q does not permit it; add in vtysh:\n%s",
		e.Prefixes, e.Line, strings.Join(e.Add, "\n"))
}

// VTY is the command interface to ospfd; see vty.Client.
type VTY interface {
	Show(ctx context.Context, daemon, command string) ([]byte, error)
	Configure(ctx context.Context, daemon string, lines ...string) error
	Enter(ctx context.Context, daemon, line string) (*vty.Section, error)
}

// Redistributor configures one ospfd. It reads the running configuration for every change
// but that of Retag, so it may be used after a restart of either side. Safe for concurrent use.
type Redistributor struct {
	vty VTY
	// sem, of capacity 1, is held across each read-modify-write: ospfd allows concurrent configuration sessions (8.4.4,
	// measured), so updates could be lost. Unlike a mutex, waiting for it can be cancelled.
	sem     chan struct{}
	undone  atomic.Bool // also stops calls that have read but not yet written
	foreign atomic.Bool // the last Ensure found a redistribution of the operator
	ready   ready       // for Retag; guarded by sem
}

// New returns a Redistributor. It changes nothing.
func New(v VTY) *Redistributor { return &Redistributor{vty: v, sem: make(chan struct{}, 1)} }

// SetsMetrics reports whether SetMetrics has an effect, as of the last Ensure.
func (r *Redistributor) SetsMetrics() bool { return !r.foreign.Load() }

// lock acquires sem; unlock releases it.
func (r *Redistributor) lock(ctx context.Context) error {
	select {
	case r.sem <- struct{}{}:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("wait for ospfd's configuration: %w", ctx.Err())
	}
}

func (r *Redistributor) unlock() { <-r.sem }

// write enters the lines, unless Undo has been called and would miss them.
func (r *Redistributor) write(ctx context.Context, lines []string) error {
	if r.undone.Load() {
		return ErrUndone
	}
	return r.vty.Configure(ctx, vty.OSPFd, lines...)
}

func (r *Redistributor) read(ctx context.Context) (running, error) {
	text, err := r.vty.Show(ctx, vty.OSPFd, "show running-config")
	if err != nil {
		return running{}, fmt.Errorf("%w: %w", ErrUnread, err)
	}
	return parseRunning(string(text)), nil
}

// Ensure makes ospfd announce the prefixes as soon as their addresses are on lo, and nothing else. Call it with every
// service prefix of this node at the start, after each restart of ospfd, and when the configuration changes, before an
// address appears: for an address that is there already, ospfd applies a changed list only after its `timers throttle
// lsa all` (default 5 s). Call it now and then, too: frr-reload, or an operator, removes lines that are in no file. It
// returns the lines that it had to enter, if any. IPv6 prefixes are an error; the others are configured all the same.
func (r *Redistributor) Ensure(ctx context.Context, prefixes []netip.Prefix) (typed []string, err error) {
	var v4 []netip.Prefix
	var errs []error
	for _, p := range prefixes {
		if !p.IsValid() || !p.Addr().Is4() {
			errs = append(errs, fmt.Errorf("announce %s: ospfd carries IPv4 only", p))
			continue
		}
		v4 = append(v4, p.Masked())
	}
	typed, err = r.ensure(ctx, v4)
	return typed, errors.Join(append(errs, err)...)
}

func (r *Redistributor) ensure(ctx context.Context, prefixes []netip.Prefix) (typed []string, err error) {
	if err := r.lock(ctx); err != nil {
		return nil, err
	}
	defer r.unlock()
	is, err := r.read(ctx)
	defer func() { r.keepReady(ctx, err == nil && len(typed) == 0 && is.ours() && is.shortcutOpen()) }()
	switch {
	case err != nil:
		return nil, err
	case !is.router:
		return nil, ErrNoRouter
	case is.redistribute != "" && !is.ours():
		r.foreign.Store(true)
		return r.ensureForeign(ctx, is, prefixes)
	}
	r.foreign.Store(false)
	var lines []string
	if is.ours() && !is.announces() {
		// The route-map was removed while in use. Nothing is announced, and an entry that is made while the map is in
		// use permits everything for a moment.
		lines, is.redistribute = []string{"router ospf", "no redistribute connected", "exit"}, ""
	}
	lines = append(lines, is.listLines(name, cover(prefixes))...)
	levels := 0
	for m := LowestMetric; m < BaseMetric; m++ {
		keep := slices.DeleteFunc(is.levelPrefixes(m), func(p netip.Prefix) bool { return !slices.Contains(prefixes, p) })
		_, gone := is.levelLines(m, keep)
		lines = append(lines, gone...)
		levels += len(keep)
	}
	lines = append(append(lines, is.mapLines()...), is.shortcutLines(levels == 0)...)
	if is.redistribute == "" {
		lines = append(lines, "router ospf", redistribute, "exit")
	}
	return lines, r.write(ctx, lines)
}

// ensureForeign accepts an operator's redistribution that announces. If its
// route-map uses our prefix-list, the list is kept for it.
func (r *Redistributor) ensureForeign(ctx context.Context, is running, prefixes []netip.Prefix) (typed []string, err error) {
	routeMap := parseRedistribution(is.redistribute).routeMap
	if routeMap == "" {
		return nil, nil // it announces every connected route
	}
	if is.refers(routeMap, name) {
		typed = is.listLines(name, cover(prefixes))
		if err := r.write(ctx, typed); err != nil {
			return typed, err
		}
		if is, err = r.read(ctx); err != nil {
			return typed, err
		}
	}
	conflict := &Conflict{Line: is.redistribute}
	for _, p := range prefixes {
		if is.permits(routeMap, p) != permitted {
			conflict.Prefixes = append(conflict.Prefixes, p)
		}
	}
	if conflict.Prefixes == nil {
		return typed, nil
	}
	conflict.Add = []string{
		"configure terminal",
		fmt.Sprintf("route-map %s permit %d", routeMap, is.freeSeq(routeMap)),
		" match ip address prefix-list " + name,
		fmt.Sprintf(" set metric %d", BaseMetric),
		" set metric-type type-2",
		"end",
	}
	return typed, conflict
}

// SetMetrics announces prefixes of Ensure with other metrics, from LowestMetric to BaseMetric. ospfd re-originates
// their LSAs, and no others, once its `timers throttle lsa all` has passed (default 5 s). A prefix that cannot have its
// metric is an error; the others get theirs all the same.
//
// Wait SettleTime after an Ensure that had to add the redistribution: ospfd 8.4.4 evaluates the route-map once more
// about a second later, treats the new metric as already announced, and never originates it (measured). Announced shows
// the actual metric.
func (r *Redistributor) SetMetrics(ctx context.Context, metrics map[netip.Prefix]uint32) (typed []string, err error) {
	return r.changeOwn(ctx, "announce with another metric", func(is *running) ([]string, error) {
		var errs []error
		want := map[netip.Prefix]uint32{}
		for prefix, metric := range metrics {
			switch {
			case metric < LowestMetric || metric > BaseMetric:
				errs = append(errs, fmt.Errorf("announce %s with metric %d: want %d to %d", prefix, metric, LowestMetric, BaseMetric))
			case is.listed(name, prefix) != permitted:
				errs = append(errs, fmt.Errorf("announce %s with metric %d: not a prefix that was ensured", prefix, metric))
			default:
				want[prefix] = metric
			}
		}
		lines := is.metricLines(want)
		if len(lines) > 0 {
			r.ready.close() // the shortcut may close
		}
		return lines, errors.Join(errs...)
	})
}

// ApplyMetrics has ospfd originate the changes of SetMetrics at once, by repeating the line of the redistribution.
func (r *Redistributor) ApplyMetrics(ctx context.Context) error {
	_, err := r.changeOwn(ctx, "apply the metrics", func(is *running) ([]string, error) {
		return []string{"router ospf", is.redistribute, "exit"}, nil
	})
	return err
}

// changeOwn enters the lines computed from the running configuration, even if an error comes with them. It returns
// ErrForeign if the redistribution is the operator's.
func (r *Redistributor) changeOwn(ctx context.Context, what string, lines func(*running) ([]string, error)) (typed []string, err error) {
	if err := r.lock(ctx); err != nil {
		return nil, err
	}
	defer r.unlock()
	is, err := r.read(ctx)
	switch {
	case err != nil:
		return nil, err
	case !is.ours():
		return nil, fmt.Errorf("%s: %w", what, ErrForeign)
	}
	typed, err = lines(&is)
	return typed, errors.Join(err, r.write(ctx, typed))
}

// Undo removes our configuration, except for parts that the operator's configuration uses or has changed. Later calls,
// and calls in progress that have not written yet, change nothing.
func (r *Redistributor) Undo(ctx context.Context) error {
	r.undone.Store(true)
	if err := r.lock(ctx); err != nil {
		return err
	}
	defer r.unlock()
	r.ready.close()
	is, err := r.read(ctx)
	if err != nil {
		return err
	}
	var lines []string
	if is.ours() {
		lines = append(lines, "router ospf", "no redistribute connected", "exit")
	} else if parseRedistribution(is.redistribute).routeMap == name {
		return nil // the operator's line on our route-map: both are theirs now
	}
	for _, e := range is.maps[name] {
		if e.expected() {
			lines = append(lines, fmt.Sprintf("no route-map %s permit %d", name, e.seq))
		}
	}
	for _, list := range ownLists() {
		if len(is.lists[list]) > 0 && !is.usedElsewhere(list) {
			lines = append(lines, "no ip prefix-list "+list)
		}
	}
	return r.vty.Configure(ctx, vty.OSPFd, lines...)
}
