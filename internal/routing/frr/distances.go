package frr

import (
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/ospf/lsdb"
	"srr/internal/ospf/packet"
	"srr/internal/ospf/spf"
)

// distances tells which node the routers will prefer when a partition ends with equal metrics (RFC 2328, section 16.4).
// That needs the links from before the partition, which the database still has when a member falls silent.
type distances struct {
	whole     *lsdb.DB // nil: no member has been silent lately
	keepUntil time.Duration
	isSilent  bool                 // a member, in the last step
	isNearer  map[routerid.ID]bool // by rival; a cache
}

func (d *distances) step(now time.Duration, others *RemoteState, db *LSDB) {
	wasSilent := d.isSilent
	d.isSilent = len(others.Silent) > 0
	switch {
	case d.isSilent && !wasSilent:
		d.whole = db.Clone()
		d.isNearer = map[routerid.ID]bool{}
	case wasSilent:
		d.keepUntil = now + staleFor
	case now >= d.keepUntil:
		d.whole = nil
	}
}

// isNearerThan reports whether all routers that this node still reaches will be nearer to it than to a rival, whichever
// link ends the partition.
func (d *distances) isNearerThan(now time.Duration, rival routerid.ID, db *LSDB) bool {
	if d.whole == nil {
		return false
	}
	if _, isKnown := d.isNearer[rival]; !isKnown {
		d.isNearer[rival] = routersPrefer(now, db, spf.NewTopology(d.whole, now), rival)
	}
	return d.isNearer[rival]
}

func routersPrefer(now time.Duration, db *LSDB, whole *spf.Topology, rival routerid.ID) bool {
	left := spf.Reachability(db.Clone(), now, db.self)
	isLeft := func(id routerid.ID) bool { return left[id].NextHops != nil }
	fromSelf := whole.Reachability(db.self)
	toRival := fromSelf[rival]
	if toRival.Source == spf.FromType4 && hasHiddenRouters(db.OtherAreas(isLeft)) {
		return false
	}
	limit := nearerByAnyLink(whole, db.self, rival)
	for router, path := range left {
		if path.Source == spf.FromType4 {
			continue // It follows its border router.
		}
		paths := whole.Reachability(router)
		if router == toRival.Border { // It does not route by its own summaries.
			paths[rival] = spf.Path{Cost: toRival.Cost - fromSelf[router].Cost}
		}
		own, reachesSelf := paths[db.self]
		theirs, reachesRival := paths[rival]
		isNearer := reachesSelf && reachesRival && own.Cost < theirs.Cost
		// A border router prefers a path outside the backbone at any cost (RFC 2328, section 16.4.1).
		isBorder := fromSelf[router].Flags&packet.RouterB != 0
		mayPreferOtherArea := isBorder && own.Area == packet.Backbone && toRival.Source == spf.FromType4
		if !isNearer || own.Cost > limit || mayPreferOtherArea {
			return false
		}
	}
	return true
}

// nearerByAnyLink returns up to which distance from self a router is nearer to it than to the rival, even over a spare
// link that is down and therefore unknown. Such a path still includes the rival's last hop. Another area hides that hop,
// and is assumed to have the same cost for it as this one.
func nearerByAnyLink(whole *spf.Topology, self, rival routerid.ID) uint32 {
	if cost, isVisible := whole.LastHopCost(rival); isVisible {
		return cost
	}
	cost, _ := whole.LastHopCost(self)
	return cost
}

// hasHiddenRouters reports whether the routes lead beyond the border routers.
func hasHiddenRouters(areas medium.OtherAreas) bool { return areas.Distances > 1 }
