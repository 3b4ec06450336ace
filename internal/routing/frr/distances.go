package frr

import (
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/ospf/lsdb"
	"srr/internal/ospf/spf"
)

// distances tells which node the routers will prefer when a partition ends with equal metrics (RFC 2328, section 16.4).
// That needs the links from before the partition, which the database still has when a member falls silent.
type distances struct {
	whole    *lsdb.DB      // nil: no member has been silent lately, and there is no partition
	wholeAt  time.Duration // when it was copied
	isSilent bool          // a member, in the last step
	silentAt time.Duration // the last step in which one was

	isNearer    map[routerid.ID]bool // by rival; a cache
	cachedUntil time.Duration
}

// recomputeEvery follows changes on this side of a partition, at the cost of an SPF run for each router.
const recomputeEvery = 10 * time.Second

func (d *distances) step(now time.Duration, others *RemoteState, db *LSDB) {
	wasSilent := d.isSilent
	d.isSilent = len(others.Silent) > 0
	if d.isSilent {
		d.silentAt = now
	}
	switch {
	case d.isSilent && !wasSilent:
		d.whole = db.Clone()
		d.wholeAt = now
		d.cachedUntil = now
	case others.Side == medium.NoPartition && now >= d.silentAt+staleFor:
		d.whole = nil
	}
	if d.whole != nil && now >= d.cachedUntil {
		d.isNearer = map[routerid.ID]bool{}
		d.cachedUntil = now + recomputeEvery
	}
}

// allowsTie reports whether the larger side of a partition keeps its clients with the base metric, to which the smaller side
// returns. That side then keeps its own as well. Its routers may confirm the partition a hello interval later.
func (d *distances) allowsTie(now time.Duration, others *RemoteState, db *LSDB) bool {
	hasOtherSideReturned := len(others.Outnumbered) > 0 && now >= d.silentAt+medium.GuardLasts
	mayAttract := func(rival routerid.ID) bool { return !d.isNearerThan(now, rival, db) }
	return others.Side == medium.LargerSide && hasOtherSideReturned && !slices.ContainsFunc(others.Outnumbered, mayAttract)
}

// isNearerThan reports whether all routers that this node still reaches are known to be nearer to it than to a rival.
func (d *distances) isNearerThan(now time.Duration, rival routerid.ID, db *LSDB) bool {
	if d.whole == nil {
		return false
	}
	if _, isKnown := d.isNearer[rival]; !isKnown {
		d.isNearer[rival] = routersPrefer(now, db, spf.NewTopology(d.whole, d.wholeAt), rival)
	}
	return d.isNearer[rival]
}

func routersPrefer(now time.Duration, db *LSDB, whole *spf.Topology, rival routerid.ID) bool {
	present := spf.NewTopology(db.Clone(), now)
	left := present.Reachability(db.self)
	isLeft := func(id routerid.ID) bool { return left[id].NextHops != nil }
	fromSelf := whole.Reachability(db.self)
	toRival := fromSelf[rival]
	if toRival.Source == spf.FromType4 && hasHiddenRouters(db.OtherAreas(isLeft)) {
		return false
	}
	for router, path := range left {
		if path.Source == spf.FromType4 {
			continue // It follows its border router.
		}
		paths := whole.Reachability(router)
		if router == toRival.Border { // It does not route by its own summaries.
			paths[rival] = spf.Path{Cost: toRival.Cost - fromSelf[router].Cost}
		}
		own, reachesSelf := present.Reachability(router)[db.self]
		theirs, reachesRival := paths[rival]
		if !reachesSelf || !reachesRival || own.Cost >= theirs.Cost {
			return false
		}
	}
	return true
}

// hasHiddenRouters reports whether the routes lead beyond the border routers.
func hasHiddenRouters(areas medium.OtherAreas) bool { return areas.Distances > 1 }
