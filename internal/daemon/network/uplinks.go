package network

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/vishvananda/netlink"

	"srr/internal/base/atomicfile"
	"srr/internal/base/clock"
	"srr/internal/base/safepath"
	"srr/internal/routing/lan"
	"srr/internal/routing/uplink"
)

// This file tests the default routes and the routing session. paths.go applies the verdicts.

const (
	// uplinksFile has the uplinkMemories, in paths.state.
	uplinksFile = "uplinks.json"
	// tableShare limits the time that goes into reading a large routing table to one part in this many.
	tableShare = 20
	// hooksEndWithin is how long after a stop its hooks may still remove a route.
	hooksEndWithin = time.Minute
	sessionTimeout = 2 * time.Second
	// After TestPath, the gateway is probed at hurryInterval for hurryFor.
	hurryInterval = 200 * time.Millisecond
	hurryFor      = 1500 * time.Millisecond
)

var families = [...]struct {
	number int
	name   string
}{{number: netlink.FAMILY_V4, name: "IPv4"}, {number: netlink.FAMILY_V6, name: "IPv6"}}

type uplinkMemories [len(families)]uplink.Memory

// uplinkState is the verdict about the default routes of one family.
type uplinkState struct {
	uplink.Verdict
	link     string // the interface that has the best one, or had it
	bypassed bool   // with No: a routing daemon has installed other routes
}

// watchUplinks judges the default routes once a second.
func (n *Network) watchUplinks(ctx context.Context) {
	dir := n.host.Config().Paths.State
	var memories uplinkMemories
	if saved, err := os.ReadFile(filepath.Join(dir, uplinksFile)); err == nil {
		_ = json.Unmarshal(saved, &memories) // what is damaged is learned again
	}
	saves := make(chan uplinkMemories, 1)
	defer close(saves)
	go n.saveUplinks(dir, saves)
	if n.host.InLoop(ctx, n.noteHeld) != nil { // services may have been adopted
		return
	}
	saved := memories
	var filters [len(families)]uplink.Filter
	var states [len(families)]uplinkState
	var hops [len(families)][]uplink.Hop
	var tookBefore time.Duration
	var hurryUntil time.Time
	for {
		began := time.Now()
		next := states
		for k, family := range families {
			read, err := lan.DefaultHops(n.host.Interfaces, family.number, n.gateway.Load())
			if err == nil { // otherwise the last state stays
				hops[k] = read
				next[k] = n.judgeUplink(k, read, &memories[k], &filters[k])
			}
		}
		took := time.Since(began)
		readTime := min(took, tookBefore) // a single long read may have been a stall
		tookBefore = took
		if n.lan.SetDefaultHops(slices.Concat(hops[:]...)) || next != states {
			states = next
			n.updatePaths(func(p *paths) { p.uplinks = next })
		}
		if memories != saved && len(saves) == 0 {
			saved = memories
			saves <- saved
		}
		pause := clock.Until(time.Second)
		if g := n.gateway.Load(); g != nil && time.Now().Before(hurryUntil) {
			g.Ask()
			pause = hurryInterval
		}
		select {
		case <-time.After(max(pause, tableShare*readTime)):
		case <-n.pathDoubted:
			hurryUntil = time.Now().Add(hurryFor)
			n.lan.ProbeLinks()
		case <-ctx.Done():
			return
		}
	}
}

// TestPath makes this node test its links and its gateway at once. It does not block, and is safe for concurrent use.
func (n *Network) TestPath() {
	select {
	case n.pathDoubted <- struct{}{}:
	default:
	}
}

func (n *Network) judgeUplink(family int, hops []uplink.Hop, m *uplink.Memory, f *uplink.Filter) (state uplinkState) {
	now := n.host.SinceBoot()
	heldAt := time.Duration(n.heldAt.Load())
	m.Learn(hops, heldAt != 0 && now < heldAt+hooksEndWithin)
	if slices.ContainsFunc(n.host.Config().ByPriority, setsDefaultRoute) {
		m.Interface = "" // it may have been learned while another program ran that service
	}
	state.link = m.Interface
	if len(hops) > 0 {
		state.link = hops[0].Interface
	}
	v := m.Judge(hops)
	v.Reason += " (" + families[family].name + ")"
	state.Verdict = f.Step(now, n.host.Config().Tolerance, v)
	state.bypassed = state.Answer >= uplink.Pending && lan.HasLearnedRoutes(n.host.Interfaces, families[family].number)
	return state
}

// saveUplinks has its own goroutine, so that a hung disk delays no verdict.
func (n *Network) saveUplinks(dir string, saves <-chan uplinkMemories) {
	for memories := range saves {
		text, _ := json.Marshal(memories) // plain data
		root, err := os.OpenRoot(dir)
		if err == nil {
			err = atomicfile.WriteFile(root, uplinksFile, text, 0o600)
			root.Close()
		}
		if err != nil {
			n.host.Log.Warn("the next srrd will not know that this host has had a default route", "err", err)
		}
	}
}

// watchSession runs routing.check once a second.
func (n *Network) watchSession(ctx context.Context) {
	var filter uplink.Filter
	var last uplink.Verdict
	for {
		v := n.checkSession(ctx)
		v = filter.Step(n.host.SinceBoot(), n.host.Config().Tolerance, v)
		if v != last && ctx.Err() == nil {
			last = v
			n.updatePaths(func(p *paths) { p.session = v })
		}
		if !clock.Pause(ctx, clock.Until(time.Second)) {
			return
		}
	}
}

func (n *Network) checkSession(ctx context.Context) uplink.Verdict {
	c := n.host.Config()
	if len(c.Routing.Check) == 0 {
		return uplink.Verdict{}
	}
	ctx, cancel := clock.WithTimeout(ctx, sessionTimeout+c.Tolerance)
	defer cancel()
	err := n.host.RunRoutingCheck(ctx, c.Routing.Check)
	switch {
	case err == nil: // A filter may still drop the route, which only the probes can show.
		return uplink.Verdict{Reason: "routing.check succeeds"}
	case ctx.Err() != nil:
		return uplink.Verdict{Answer: uplink.No, Reason: "routing.check has timed out"}
	case safepath.Program(c.Routing.Check[0]) != nil: // loading the configuration warns of that
		return uplink.Verdict{Reason: "the routing session is not tested: " + err.Error()}
	}
	return uplink.Verdict{Answer: uplink.No, Reason: "routing.check fails: " + err.Error()}
}

func (n *Network) updatePaths(change func(*paths)) {
	n.host.Do(func() {
		change(&n.paths)
		n.opt.RouteAgain()
	})
}
