// Package status turns what the core of a node knows into the API's words. It looks at no
// clock and at nothing outside, so that the states of the simulator go through it as those of
// srrd do.
package status

import (
	"net/netip"
	"time"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/node"
	"srr/internal/routing"
)

// Source is what a snapshot is made of.
type Source struct {
	Core      node.Snapshot
	Cluster   string
	RouterID  routerid.ID
	Name      string
	Software  string
	Console   netip.AddrPort // zero: none
	Now       time.Time
	Boot      time.Duration // the same moment on the core's clock
	Addresses map[netip.Addr]routing.State
	Agent     func(service string) string // what carries out its primitives; nil: not known
	// File is where a service is configured, and whether it has the file for itself; nil: not known.
	File func(service string) (place string, own bool)
	// Disk is what the node knows of a service that is a mirrored disk; nil: the service is none.
	Disk func(service string) *Disk
	// Expected are the nodes that the configuration names, whether they are heard or not.
	Expected []Expected
}

// View makes one snapshot after the other. It remembers since when things are as they are, and
// what was heard last of nodes that are silent now. The zero value is ready.
type View struct {
	alarms map[string]time.Time // since when, by key
	gate   since                // of this node
	report report               // of this node
	peers  map[routerid.ID]*heard
	roster roster
}

// since is a state, and when it began; zero: before anybody watched.
type since struct {
	state string
	at    time.Time
}

// is notes the present state.
func (s *since) is(state string, now time.Time) {
	if s.state != state {
		s.state, s.at = state, now
	}
}

// Snapshot returns the cluster as the node sees it. Its alarms are those of the core.
func (v *View) Snapshot(src *Source) api.Snapshot {
	s := api.Snapshot{
		Cluster: src.Cluster, RouterID: src.RouterID, Node: src.Name, Software: src.Software, At: src.Now,
		Medium: mediumView(src), Gate: gateView(&src.Core.Self), Alarms: v.alarmViews(src),
	}
	v.gate.is(s.Gate.State, src.Now)
	s.Gate.Since = v.gate.at
	v.report.take(src.Core.Self.Evidence, src.Core.Self.Incarnation, src)
	v.hear(src)
	s.Nodes = v.nodeViews(src)
	c := newCatalog(src, v.peers)
	s.Services = c.services()
	s.Units = c.units(s.Services)
	name(&s)
	unreachable(&s)
	dropOldReasons(&s)
	pauseVerifications(&s)
	(&assessor{c, &s, &v.report, &v.roster, map[heldGroup]*failover{}}).assess()
	return s
}

func mediumView(src *Source) api.Medium {
	self := &src.Core.Self
	m := api.Medium{Kind: "ospf (frr)", State: api.MediumUp, Error: self.MediumWhy, Neighbors: self.Neighbors}
	if self.Direct {
		m.Kind = api.MediumPeers
	}
	switch {
	case self.Medium:
		m.Since = src.Now.Add(self.MediumSince - src.Boot).Truncate(time.Millisecond)
	case self.MediumWhy == "":
		m.State = api.MediumConnecting
	default:
		m.State = api.MediumDown
	}
	return m
}

func gateView(s *node.SelfView) api.Gate {
	switch {
	case s.CutOff:
		return api.Gate{State: api.GateCutOff, Reasons: []string{s.CutOffWhy}}
	case !s.GateOpen:
		return api.Gate{State: api.GateJoining, Reasons: []string{s.GateWhy}}
	}
	return api.Gate{State: api.GateOpen}
}

func (v *View) alarmViews(src *Source) []api.Alarm {
	seen := map[string]time.Time{}
	out := []api.Alarm{}
	for _, a := range src.Core.Alarms {
		at, ok := v.alarms[a.Name()]
		if !ok {
			at = src.Now
		}
		seen[a.Name()] = at
		out = append(out, api.NewAlarm(a.Code, api.Alarm{Since: at, Service: a.Service, RouterID: a.Node, Text: a.Text}))
	}
	v.alarms = seen
	return out
}
