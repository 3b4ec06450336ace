package whatif

import (
	"fmt"
	"net/netip"
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/lease"
	"srr/internal/ospf/lsdb"
	"srr/internal/ospf/packet"
	"srr/internal/service"
	"srr/sim/host"
)

// Quorum describes the voters for strict services.
type Quorum struct {
	Voters   []Voter
	Lease    time.Duration
	StopTime time.Duration `json:",omitzero"`
	Alone    string        // the server of a storage witness that continues alone, or may
}

// Voter is one member of a Quorum.
type Voter struct {
	lease.Member
	Answers bool // it responds to the local node
}

// addVoters marks the nodes that vote, and places the witnesses, which have no records and run no OSPF.
func (m *Model) addVoters() {
	if m.snapshot.Quorum == nil {
		return
	}
	for _, v := range m.snapshot.Quorum.Voters {
		if v.IsStorage() {
			m.assumed = append(m.assumed, storageAssumption(&v))
			continue
		}
		if i := slices.IndexFunc(m.machines, func(x *machine) bool { return x.name == v.Node }); i >= 0 {
			m.machines[i].votes = v.Answers || m.machines[i].down
			continue
		}
		x := &machine{id: m.free(v.Address.Addr()), name: v.Node, votes: true, witness: true, down: !v.Answers}
		m.machines = append(m.machines, x)
		m.placeWitness(x, v.Address.Addr())
	}
}

func storageAssumption(v *Voter) string {
	if !v.Answers {
		return "the storage witness " + v.Node + " stays unusable"
	}
	return "both servers keep their access to the storage witness " + v.Node + ", whatever happens to the network"
}

// free returns an unused router ID for a witness: its address, if possible.
func (m *Model) free(a netip.Addr) routerid.ID {
	id := routerid.ID(1)
	if a.Is4() {
		id = routerid.FromAddr(a)
	}
	for m.net.has(id) || m.machine(id) != nil {
		id++
	}
	return id
}

// placeWitness attaches a witness to the network of its address, or behind the router that advertises a route to it.
func (m *Model) placeWitness(x *machine, a netip.Addr) {
	for k := range m.net.links {
		if l := &m.net.links[k]; l.lan && l.prefix.Contains(a) {
			m.net.join(l, x.id)
			return
		}
	}
	behind, bits := m.snapshot.RouterID, -1
	for e := range m.snapshot.Database.All() {
		if e.MaxAge(m.snapshot.DatabaseAt) || !m.net.has(e.Key.AdvRouter) {
			continue
		}
		for _, p := range prefixes(e) {
			if p.Contains(a) && p.Bits() > bits {
				behind, bits = e.Key.AdvRouter, p.Bits()
			}
		}
	}
	m.net.place(x.id, behind)
	if bits < 0 {
		m.assumed = append(m.assumed, fmt.Sprintf("no router tells the way to the witness %s: it stands right behind this node", x.name))
	}
}

// prefixes returns the prefixes that an LSA advertises.
func prefixes(e *lsdb.Entry) (all []netip.Prefix) {
	add := func(network, mask packet.Quad) {
		if p, ok := packet.Prefix(network, mask); ok {
			all = append(all, p)
		}
	}
	switch body := e.LSA.Body.(type) {
	case *packet.Router:
		for _, l := range body.Links {
			if l.Type == packet.LinkStub {
				add(l.ID, l.Data)
			}
		}
	case *packet.Summary:
		if e.Key.Type == packet.TypeSummary {
			add(e.Key.ID, body.Mask)
		}
	case *packet.External:
		add(e.Key.ID, body.Mask)
	}
	return all
}

// strictUnits returns the units that run only under a lease.
func (m *Model) strictUnits() map[service.Unit]bool {
	units := map[service.Unit]bool{}
	for _, x := range m.machines {
		for k := range x.instances {
			if s := &x.instances[k].spec; s.Strict {
				units[s.Unit()] = true
			}
		}
	}
	return units
}

// vote initialises the voters with the leases of the services that run in the snapshot.
func (w *world) vote() {
	q := w.model.snapshot.Quorum
	if q == nil {
		return
	}
	quorum := &host.Quorum{Length: q.Lease, StopTime: q.StopTime, Hosts: map[string]*host.Host{}, Alone: q.Alone}
	for _, v := range q.Voters {
		quorum.Voters = append(quorum.Voters, v.Member)
		if v.IsStorage() && !v.Answers {
			quorum.StorageFault = v.Device + " is unusable"
		}
	}
	var held []lease.Entry
	for h, x := range w.hosts {
		if x.votes {
			quorum.Hosts[h.Name] = h
		}
		for _, name := range x.strictOnes(w.only) {
			held = append(held, lease.Entry{Service: name, Record: lease.Record{
				Ballot: lease.Ballot{Counter: 1, Node: h.Name}, Epoch: 1, Holder: h.Name, Length: q.Lease,
			}})
		}
	}
	w.Vote(quorum, held)
}

// strictOnes are the services that run under a lease.
func (x *machine) strictOnes(only map[service.Unit]bool) (names []string) {
	if x.down || x.silent {
		return nil
	}
	for _, name := range x.runs(only) {
		if x.instance(name).spec.Strict {
			names = append(names, name)
		}
	}
	return names
}

// grantLeases gives a machine the leases of its running services.
func (w *world) grantLeases(h *host.Host, x *machine) {
	epochs := map[service.Unit]map[string]uint64{}
	for _, name := range x.strictOnes(w.only) {
		u := x.instance(name).spec.Unit()
		if epochs[u] == nil {
			epochs[u] = map[string]uint64{}
		}
		epochs[u][name] = 1
	}
	for u, e := range epochs {
		h.Holds(u, e)
	}
}

// anyStrict reports whether some of these units need a lease; nil: of all.
func (m *Model) anyStrict(only map[service.Unit]bool) bool {
	for u := range m.strict {
		if wanted(only, u) {
			return true
		}
	}
	return false
}
