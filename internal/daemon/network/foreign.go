package network

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/daemon/subsystem"
	"srr/internal/routing/frr"
)

// foreignAfter is how long a router must announce a service address. A new member's route may precede its records.
const foreignAfter = 5 * time.Second

// maxForeignAlarms bounds the alarms, since any router can flood LSAs under any router ID.
const maxForeignAlarms = 16

// foreignRoutes tracks the routers outside the cluster that announce service addresses by OSPF.
type foreignRoutes struct {
	since   map[hostRoute]time.Duration
	pending bool                   // one of them is too new to count
	rivals  map[string]routerid.ID // by service: the router whose route attracts clients
	alarms  subsystem.AlarmSet
}

// checkForeignRoutes compares the host routes of the link-state database with the members.
func (n *Network) checkForeignRoutes(now time.Duration, there map[netip.Addr][]frr.HostRoute, served []remoteAddr) {
	known, self := n.host.Core().Others(), n.host.Config().RouterID
	f, since := &n.foreign, n.foreign.since
	*f = foreignRoutes{since: map[hostRoute]time.Duration{}, rivals: map[string]routerid.ID{}}
	announced := map[netip.Addr]bool{}
	for _, s := range served {
		announced[s.addr] = announced[s.addr] || s.announced
	}
	byRouter := map[routerid.ID][]netip.Addr{}
	for _, s := range n.host.Config().ByPriority {
		for _, a := range s.Addresses {
			if s.Anycast > 0 || s.LAN[a].Is() { // other sites may serve an anycast address
				continue
			}
			var own, foreign []frr.HostRoute
			for _, r := range there[a] {
				switch {
				case r.Router == self || known.Up(r.Router) && known.Node(r.Router) != nil:
					own = append(own, r)
				case known.Up(r.Router):
					foreign = append(foreign, r)
				}
			}
			for _, r := range slices.DeleteFunc(foreign, func(r frr.HostRoute) bool { return r.MayTranslate(own, announced[a]) }) {
				h := hostRoute{r.Router, a}
				f.since[h] = now
				if first, seen := since[h]; seen {
					f.since[h] = first
				}
				if now < f.since[h]+foreignAfter {
					f.pending = true
					continue
				}
				byRouter[r.Router] = append(byRouter[r.Router], a)
				if !slices.ContainsFunc(own, func(o frr.HostRoute) bool { return o.Beats(r) }) {
					f.rivals[s.Name] = max(f.rivals[s.Name], r.Router)
				}
			}
		}
	}
	f.raise(byRouter)
}

func (f *foreignRoutes) raise(byRouter map[routerid.ID][]netip.Addr) {
	routers := slices.Sorted(maps.Keys(byRouter))
	for _, id := range routers[:min(len(routers), maxForeignAlarms)] {
		text := fmt.Sprintf("router %s announces %s, and is not a member of this cluster", id, listAddresses(byRouter[id]))
		f.alarms.Set(string(alarm.ForeignRoute)+" "+id.String(), api.NewAlarm(alarm.ForeignRoute, api.Alarm{Text: text}))
	}
}
