package script

import (
	"srr/internal/lease"
	"srr/internal/service"
	"srr/sim/host"
	"srr/sim/network"
)

// Network returns the network, made with the timers as they are now.
func (w *World) Network() *network.Network { return w.net() }

// Attach adds a powered-off host to one of the network's routers, without a script line. What-if uses it to model a
// real cluster.
func (w *World) Attach(c host.Config, r *network.Router) *host.Host {
	h := host.New(w.env, r, c)
	w.Hosts = append(w.Hosts, h)
	w.byName[c.Name] = h
	return h
}

// Vote sets the quorum, with leases that it has already granted.
func (w *World) Vote(q *host.Quorum, held []lease.Entry) {
	w.env.Quorum = q
	q.Continue(held)
}

// Declare registers a service that no script line defined, so that commands know its unit.
func (w *World) Declare(s service.Spec) {
	w.services = append(w.services, &definition{spec: s})
}
