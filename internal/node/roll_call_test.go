package node_test

import (
	"fmt"
	"strconv"
	"strings"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/node"
)

// rollCall sets how a host regards those that it does not see: as called, as lost by a roll call, as frozen, as lost
// while they rejoined, or as lost by the routers (over). It could divert the given services.
func (h *host) rollCall(stage string, services []string) {
	h.unseen = map[string]medium.Reach{
		"called":    {State: medium.ReachUp, Silence: medium.Called},
		"lost":      {State: medium.ReachDown, Silence: medium.Lost},
		"rejoining": {State: medium.ReachDown, Silence: medium.Overdue},
		"confirmed": {State: medium.ReachDown, Silence: medium.Overdue},
		"frozen":    {State: medium.ReachDown, Silence: medium.Lost, FrozenSince: h.w.time().Boot},
	}[stage]
	h.routersLag = stage != "confirmed" && h.unseen.Silence != medium.NotCalled
	divertible := node.Divertible{}
	for _, name := range services {
		divertible[name] = true
	}
	h.step(divertible)
	h.w.levels(h)
}

// setRouters makes a host take part in roll calls, at a site with that many routers.
func (h *host) setRouters(count string) {
	routers, err := strconv.Atoi(count)
	if err != nil {
		panic(err)
	}
	h.routers = routers
	h.step(node.Medium{Event: medium.RollCall{Number: 1}})
	h.w.topology(0)
}

// addRouters adds the routers of the sites to which a host has routes.
func (w *world) addRouters(h *host, reach map[routerid.ID]medium.Reach) {
	for _, o := range w.hosts {
		isApart := w.part[o.name] != w.part[h.name] || h.lacksRoutes && o != h
		if isApart && !h.routersLag {
			continue
		}
		for k := range o.routers {
			reach[o.id+routerid.ID(k+1)<<8] = medium.Reach{State: medium.ReachUp, Source: "spf"}
		}
	}
}

// setNetworks puts the other hosts into other areas, and tells how many networks this one reaches there, at how many distances.
func (h *host) setNetworks(numbers []string) {
	var areas node.OtherAreas
	if _, err := fmt.Sscan(strings.Join(numbers, " ")+" 1", &areas.Networks, &areas.Distances, &areas.Nearest); err != nil {
		panic(err)
	}
	h.isAloneInArea = true
	h.step(areas)
	h.w.levels(h)
}
