package network

import (
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/ospf/lsdb"
)

// Router is one OSPF daemon: that of a router, or ospfd of a host.
type Router struct {
	ID       routerid.ID
	Name     string
	network  *Network
	host     bool
	priority int // in the election of designated routers
	running  bool
	frozen   bool
	life     int      // changes with each start and end of the process
	deferred []func() // events that came due while it was frozen
	ports    []*port
	db       *lsdb.DB
	clients  []Client
	listener Client        // the subscribed client
	listened time.Duration // when it connected

	sequence     map[lsdb.Key]int32 // last one used of each own LSA
	originatedAt time.Duration      // own router and network LSAs; negative: not yet
	originateDue bool
	digest       uint64 // of the router and network LSAs in db

	spfDue   bool
	spfAt    time.Duration // of the last one
	reach    []routerid.ID
	since    map[routerid.ID]time.Duration // since when each router in reach is reachable
	links    medium.Links
	alone    time.Duration // since when no neighbor is Full; negative: one is
	expiring bool
	aged     []*lsdb.Entry // of age MaxAge, not yet removed
	// unacknowledged counts, for each LSA, the neighbors to which it will be retransmitted.
	unacknowledged map[*lsdb.Entry]int
}

// Running reports whether the process runs.
func (r *Router) Running() bool { return r.running }

// Frozen reports whether the process is suspended.
func (r *Router) Frozen() bool { return r.frozen }

// Start starts the process, with an empty database.
func (r *Router) Start() {
	if r.running {
		return
	}
	r.running, r.frozen, r.deferred = true, false, nil
	r.life++
	r.db = lsdb.New(lsdb.Limits{})
	r.sequence = map[lsdb.Key]int32{}
	r.originatedAt, r.originateDue, r.digest, r.reach = -time.Hour, false, 0, nil
	r.since = map[routerid.ID]time.Duration{}
	r.spfDue, r.spfAt, r.expiring, r.aged = false, -time.Hour, false, nil
	r.unacknowledged = map[*lsdb.Entry]int{}
	r.links, r.alone = medium.Links{}, r.network.queue.Now()
	for _, p := range r.ports {
		p.start()
	}
	r.reoriginate()
	r.changed()
	if r.network.timers.LSRefresh > 0 {
		r.refreshLater()
	}
}

// Stop kills the process. Its LSAs stay in the other routers' databases.
func (r *Router) Stop() {
	if !r.running {
		return
	}
	clients := r.clients
	r.running, r.frozen, r.listener, r.clients = false, false, nil, nil
	r.life++
	r.changed()
	for _, c := range clients {
		c.Ended()
	}
}

// Freeze suspends or resumes the process. Packets that arrive meanwhile are lost.
func (r *Router) Freeze(frozen bool) {
	if r.running && r.frozen != frozen {
		r.frozen = frozen
		r.changed()
		for _, c := range r.clients {
			if frozen {
				c.Frozen()
			}
		}
		due := r.deferred
		r.deferred = nil
		for _, do := range due {
			r.after(0, do)
		}
	}
}

// changed re-evaluates all links of the router.
func (r *Router) changed() {
	for _, p := range r.ports {
		p.link.changed()
	}
}

// Reaches reports whether the router's last computation reaches another one.
func (r *Router) Reaches(id routerid.ID) bool {
	_, ok := slices.BinarySearch(r.reach, id)
	return r.running && ok
}

// ReachedSince is when the router began to reach another one; false if it does not.
func (r *Router) ReachedSince(id routerid.ID) (time.Duration, bool) {
	if !r.Reaches(id) {
		return 0, false
	}
	return r.since[id], true
}

// ListenedSince is when the present client of the API connected.
func (r *Router) ListenedSince() time.Duration { return r.listened }

// Database returns the router's database. Callers must not modify it.
func (r *Router) Database() *lsdb.DB { return r.db }

// HasNeighbor reports whether any neighbor is Full.
func (r *Router) HasNeighbor() bool {
	return r.running && slices.ContainsFunc(r.ports, func(p *port) bool { return len(p.full()) > 0 })
}

// AloneSince is since when no neighbor has been Full; false if one is.
func (r *Router) AloneSince() (time.Duration, bool) { return r.alone, r.running && r.alone >= 0 }

// noteNeighbors tracks since when this router has had no Full neighbor.
func (r *Router) noteNeighbors() {
	switch {
	case r.HasNeighbor():
		r.alone = -1
	case r.alone < 0:
		r.alone = r.network.queue.Now()
	}
}

// after schedules do, unless the process exits first. Events wait while it is frozen.
func (r *Router) after(d time.Duration, do func()) {
	life := r.life
	r.network.queue.After(d, func() {
		switch {
		case r.life != life:
		case r.frozen:
			r.deferred = append(r.deferred, do)
		default:
			do()
		}
	})
}

// linkLevel summarises the adjacencies.
func (r *Router) linkLevel() medium.Links {
	var l medium.Links
	for _, p := range r.ports {
		if p.waiting() {
			l.Waiting++
		}
		for _, e := range p.neighbors {
			switch e.state {
			case Exchange:
				l.Exchanging++
			case Full:
				l.Full = append(l.Full, e.of.router.ID)
			}
		}
	}
	slices.Sort(l.Full)
	l.Full = slices.Compact(l.Full)
	return l
}
