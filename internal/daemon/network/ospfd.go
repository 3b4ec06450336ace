package network

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/config"
	"srr/internal/daemon/subsystem"
	"srr/internal/doctor/frrcheck"
	"srr/internal/frr/vty"
	"srr/internal/journal"
	"srr/internal/medium"
	"srr/internal/medium/merge"
	"srr/internal/medium/ospf/opaque"
	"srr/internal/routing/frr"
	"srr/internal/status/tracking"
)

// ospfConfig returns the OSPF announcer's settings, other than the addresses.
func ospfConfig(c *config.Config) frr.Config {
	return frr.Config{MinArrival: c.Routing.MinArrival}
}

func scoped(c *config.Config) []frrcheck.Scoped {
	all := make([]frrcheck.Scoped, len(c.Services))
	for i := range c.Services {
		s := &c.Services[i]
		all[i] = frrcheck.Scoped{Name: s.Name, Scope: s.Scope, Address: len(c.ByOSPFd(s)) > 0, Peers: c.Peers != nil}
	}
	return all
}

// CheckRouter reports conflicts between a valid configuration and this host's ospfd. It returns nil if ospfd cannot be
// queried.
func CheckRouter(ctx context.Context, c *config.Config) error {
	if c.Witness() || c.Direct {
		return nil // such a node does not use ospfd
	}
	arrival, err := frr.Check(ctx, vty.New(vty.Options{RunDir: c.Routing.VTY}), ospfConfig(c), scoped(c))
	if arrival > 0 {
		err = errors.Join(err, fmt.Errorf("routing.frr.min-arrival is %s, but ospfd on this host has %s", c.Routing.MinArrival, arrival))
	}
	return err
}

// areaFaults caches why services must not start in this node's areas.
type areaFaults struct {
	areas     map[string]frrcheck.AreaKind
	config    *config.Config
	outsider  bool
	byService map[string]error
}

// followAreas passes ospfd's areas to the medium, and returns the services that they bar.
func (n *Network) followAreas() map[string]error {
	f, areas, c := &n.areaFaults, n.ospf.Areas(), n.host.Config().Config
	outsider := frrcheck.Closed(areas) && hasOutsider(n.host.Core().Others().Reachable())
	if len(areas) == 0 || maps.Equal(areas, f.areas) && c == f.config && outsider == f.outsider {
		return f.byService
	}
	*f = areaFaults{areas, c, outsider, map[string]error{}}
	for _, s := range scoped(c) {
		s.Outsider = outsider
		if err := frrcheck.AreaFault(areas, []frrcheck.Scoped{s}); err != nil {
			f.byService[s.Name] = err
		}
	}
	if frrcheck.Closed(areas) {
		n.opaque.SetAreaTypes(opaque.AreasClosed)
	} else {
		n.opaque.SetAreaTypes(opaque.AreasOpen)
	}
	if both, is := n.medium.(*bothMedia); is {
		both.configure()
	}
	return f.byService
}

// hasOutsider reports whether ospfd lists routers, but not a member that responds over the peer link.
func hasOutsider(reach map[routerid.ID]medium.Reach) bool {
	sources := map[string]bool{}
	for _, r := range reach {
		sources[r.Source] = true
	}
	return sources[merge.SourcePeerLink] && !sources[merge.SourceAdjacency]
}

// operator passes the OSPF announcer's faults to the loop.
type operator struct{ n *Network }

// Alarm implements frr.Operator.
func (o operator) Alarm(code alarm.Code, about routerid.ID, text string) {
	key, a := string(code), api.Alarm{Text: text}
	if about != o.n.host.Config().RouterID {
		key, a.RouterID, a.Advice = key+" "+about.String(), about, "run srrctl status and srrctl doctor on that node"
	}
	o.n.host.Raise(&o.n.alarms, key, api.NewAlarm(code, a))
}

// ConfigRestored implements frr.Operator.
func (o operator) ConfigRestored(lines int) {
	o.n.host.Do(func() {
		r := restoration{time.Now(), lines}
		o.n.restored = r
		o.n.host.Log.Warn("redistribution was removed from ospfd; restored", "why", r.String())
		o.n.host.Record(journal.Event{Reason: "redistribution made again", Detail: r.String()})
	})
}

// restoration records that srrd has put its configuration back into ospfd.
type restoration struct {
	at    time.Time
	lines int
}

func (r restoration) String() string {
	return fmt.Sprintf("srrd's lines were removed from ospfd, as systemctl reload frr does; srrd restored them (%d lines). Until then routers may have lost the addresses of this node", r.lines)
}

// restorationShown is how long the alarm lasts: the cause may recur.
const restorationShown = alarm.RedistributionFor

func (r restoration) alarms(now time.Time) []subsystem.Alarm {
	if r.at.IsZero() || now.Sub(r.at) > restorationShown {
		return nil
	}
	return tracking.ByCode(api.NewAlarm(alarm.Redistribution, api.Alarm{Since: r.at, Text: r.String()}))
}
