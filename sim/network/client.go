package network

import (
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/ospf/lsdb"
	"srr/internal/ospf/packet"
)

// Client receives the notifications of a router's OSPF API.
type Client interface {
	// Update reports an opaque LSA in the database, with its age. From ShowDatabase the age may be MaxAge.
	Update(l *packet.LSA, age uint16)
	// Delete reports that an instance has left the database, or was replaced.
	Delete(l *packet.LSA)
	// Reach reports all reachable routers, sorted, without this one.
	Reach(routers []routerid.ID)
	// Port reports whether a port is in the state Waiting.
	Port(addr packet.Quad, waiting bool)
	Neighbor(n Neighbor)
	// Frozen reports that the daemon is frozen. A real client could detect that only by a timeout.
	Frozen()
	// Ended reports that the daemon has exited.
	Ended()
}

// Neighbor is the state of one neighbor.
type Neighbor struct {
	At, Addr packet.Quad // addresses of the local port and of the neighbor
	ID       routerid.ID
	State    State
}

// Addrs returns the addresses of the router's ports.
func (r *Router) Addrs() (addrs []uint32) {
	for _, p := range r.ports {
		addrs = append(addrs, uint32(p.addr))
	}
	return addrs
}

// Connect adds a client. Until it listens, it is notified only of the daemon's exit.
func (r *Router) Connect(c Client) { r.clients = append(r.clients, c) }

// Listen subscribes a client to all changes. It reports false if another client listens.
func (r *Router) Listen(c Client) bool {
	if r.listener == nil {
		r.listener, r.listened = c, r.network.queue.Now()
	}
	return r.listener == c
}

// ShowDatabase sends every opaque LSA to the client.
func (r *Router) ShowDatabase() {
	now := r.network.queue.Now()
	for e := range r.db.Of(lsdb.Where{}, packet.TypeOpaqueArea) {
		r.listener.Update(&e.LSA, e.Header(now).Age)
	}
}

// ShowReach sends the reachable routers to the client.
func (r *Router) ShowReach() { r.listener.Reach(r.reach) }

// ShowLinks sends every port and neighbor to the client.
func (r *Router) ShowLinks() {
	r.links = r.linkLevel()
	for _, p := range r.ports {
		r.listener.Port(p.addr, p.waiting())
		for _, e := range p.neighbors {
			r.listener.Neighbor(Neighbor{p.addr, e.of.addr, e.of.router.ID, e.state})
		}
	}
}

// notifyLinks notifies the client of changed adjacencies.
func (r *Router) notifyLinks() {
	if !r.running || r.listener == nil {
		return
	}
	l := r.linkLevel()
	if l.Waiting != r.links.Waiting || l.Exchanging != r.links.Exchanging || !slices.Equal(l.Full, r.links.Full) {
		r.ShowLinks()
	}
}

// Disconnect disconnects a client. As soon as the daemon notices, it flushes the client's LSAs.
func (r *Router) Disconnect(c Client) {
	if r.frozen {
		r.after(0, func() { r.Disconnect(c) })
		return
	}
	r.clients = slices.DeleteFunc(r.clients, func(o Client) bool { return o == c })
	if r.listener != c || !r.running {
		return
	}
	r.listener = nil
	var keys []lsdb.Key
	for e := range r.db.Of(lsdb.Where{}, packet.TypeOpaqueArea) {
		if e.Key.AdvRouter == r.ID {
			keys = append(keys, e.Key)
		}
	}
	for _, k := range keys {
		r.flush(k)
	}
}

// Later schedules do in the daemon, unless that exits first. A frozen daemon runs it when it is thawed.
func (r *Router) Later(d time.Duration, do func()) { r.after(d, do) }
