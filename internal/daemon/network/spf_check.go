package network

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/doctor"
	"srr/internal/medium"
	"srr/internal/ospf/spf"
)

// agreeAfter is how long the two results may differ while the network converges.
const agreeAfter = 2 * time.Second

// checkSPF compares the routers that ospfd can reach, on which all decisions are based, with srrd's own SPF calculation
// on the cached database. It is only a diagnostic (docs/internals/decisions/ospf.md).
func (n *Network) checkSPF(ctx context.Context) (doctor.Finding, error) {
	var f doctor.Finding
	for began := time.Now(); ; {
		var theirs map[routerid.ID]medium.Reach
		var self routerid.ID
		if err := n.host.InLoop(ctx, func() { theirs, self = n.host.Core().Others().Reachable(), n.host.Config().RouterID }); err != nil {
			return f, err
		}
		theirs = maps.Clone(theirs)
		maps.DeleteFunc(theirs, func(_ routerid.ID, r medium.Reach) bool { return !r.IsRouted() })
		db := n.lsdb.Clone()
		if db.Len() == 0 {
			return doctor.Finding{Name: "reachability", Level: doctor.Unknown, Is: "the database of ospfd has not been received yet"}, nil
		}
		f = agreement(theirs, spf.Reachability(db, n.host.SinceBoot(), self))
		if f.Level == doctor.OK || time.Since(began) > agreeAfter {
			return f, nil
		}
		select {
		case <-time.After(agreeAfter / 4):
		case <-ctx.Done():
			return f, ctx.Err()
		}
	}
}

// agreement describes the differences between the two results.
func agreement(theirs map[routerid.ID]medium.Reach, ours map[routerid.ID]spf.Path) doctor.Finding {
	f := doctor.Finding{Name: "reachability", Level: doctor.OK, Is: fmt.Sprintf("ospfd and its database agree on %d routers", len(theirs))}
	var only []string
	add := func(format string, ids []routerid.ID) {
		if len(ids) > 0 {
			slices.Sort(ids)
			only = append(only, fmt.Sprintf(format, strings.Trim(fmt.Sprint(ids), "[]")))
		}
	}
	add("ospfd reaches %s, and the database has no path", slices.Collect(missing(theirs, ours)))
	add("the database has a path to %s, and ospfd does not reach it", slices.Collect(missing(ours, theirs)))
	if only != nil {
		f.Level, f.Is, f.Want = doctor.Warn, strings.Join(only, "; "), "the same"
		f.Lines = []string{"show ip ospf route", "show ip ospf database"}
		f.Gain = "services of a node that ospfd can reach are not started elsewhere; those of a node that it cannot reach fail over"
	}
	return f
}

func missing[A, B any](a map[routerid.ID]A, b map[routerid.ID]B) func(yield func(routerid.ID) bool) {
	return func(yield func(routerid.ID) bool) {
		for id := range maps.Keys(a) {
			if _, both := b[id]; !both && !yield(id) {
				return
			}
		}
	}
}
