package whatif

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"srr/internal/base/routerid"
	"srr/internal/ospf/lsdb"
	"srr/internal/ospf/packet"
)

// topology is the part of the network that is connected to the local node, according to the link-state database. Links
// on which a router has no neighbor are omitted.
type topology struct {
	routers []routerid.ID // sorted
	links   []link
	beyond  []routerid.ID // nodes whose location the database does not show
}

// link is a point-to-point link, or a network with a designated router.
type link struct {
	name       string
	lan        bool
	members    []routerid.ID // sorted
	designated routerid.ID   // of a network
	prefix     netip.Prefix  // of a network
}

var errNoTopology = errors.New("the link-state database shows no network around this node")

// readTopology reads the router and network LSAs of all areas, and keeps the part connected to the local node.
func readTopology(p *Snapshot) (*topology, error) {
	r := reading{networks: map[packet.Quad]*lsdb.Entry{}, pairs: map[[2]routerid.ID]int{}, attached: map[packet.Quad][]routerid.ID{}}
	for e := range p.Database.All() {
		if e.MaxAge(p.DatabaseAt) {
			continue
		}
		switch body := e.LSA.Body.(type) {
		case *packet.Router:
			r.router(e.Key.AdvRouter, body)
		case *packet.Network:
			r.networks[e.Key.ID] = e
		}
	}
	t := &topology{links: append(r.pointToPoint(), r.transit()...)}
	t.joined(p.RouterID)
	if len(t.links) == 0 {
		return nil, errNoTopology
	}
	return t, nil
}

// reading has the links as each end advertises them.
type reading struct {
	networks map[packet.Quad]*lsdb.Entry
	pairs    map[[2]routerid.ID]int // point-to-point links from one to the other
	attached map[packet.Quad][]routerid.ID
}

func (r *reading) router(id routerid.ID, body *packet.Router) {
	for _, l := range body.Links {
		switch l.Type {
		case packet.LinkPointToPoint:
			r.pairs[[2]routerid.ID{id, routerid.ID(l.ID)}]++
		case packet.LinkTransit:
			r.attached[l.ID] = append(r.attached[l.ID], id)
		}
	}
}

// pointToPoint returns the links that both ends advertise.
func (r *reading) pointToPoint() (links []link) {
	for pair, n := range r.pairs {
		back := r.pairs[[2]routerid.ID{pair[1], pair[0]}]
		if pair[0] > pair[1] {
			continue
		}
		for k := range min(n, back) {
			name := fmt.Sprintf("%s-%s", pair[0], pair[1])
			if k > 0 {
				name += fmt.Sprintf("-%d", k+1)
			}
			links = append(links, link{name: name, members: []routerid.ID{pair[0], pair[1]}})
		}
	}
	slices.SortFunc(links, func(a, b link) int { return cmp.Compare(a.name, b.name) })
	return links
}

// transit returns the transit networks. A member must be listed by the designated router and advertise the network
// itself.
func (r *reading) transit() (links []link) {
	for address, e := range r.networks {
		body := e.LSA.Body.(*packet.Network)
		bits, _ := body.Mask.MaskBits()
		l := link{lan: true, designated: e.Key.AdvRouter, prefix: netip.PrefixFrom(address.Addr(), bits).Masked()}
		l.name = l.prefix.String()
		for _, id := range body.Routers {
			if slices.Contains(r.attached[address], id) {
				l.members = append(l.members, id)
			}
		}
		slices.Sort(l.members)
		if len(l.members) > 1 {
			links = append(links, l)
		}
	}
	slices.SortFunc(links, func(a, b link) int { return a.prefix.Compare(b.prefix) })
	return links
}

// joined keeps only the part that is reachable from root.
func (t *topology) joined(root routerid.ID) {
	there := map[routerid.ID]bool{root: true}
	for grew := true; grew; {
		grew = false
		for _, l := range t.links {
			touches := slices.ContainsFunc(l.members, func(id routerid.ID) bool { return there[id] })
			for _, id := range l.members {
				if touches && !there[id] {
					there[id], grew = true, true
				}
			}
		}
	}
	t.links = slices.DeleteFunc(t.links, func(l link) bool { return !there[l.members[0]] })
	for id := range there {
		t.routers = append(t.routers, id)
	}
	slices.Sort(t.routers)
}

func (t *topology) has(id routerid.ID) bool {
	_, ok := slices.BinarySearch(t.routers, id)
	return ok
}

// join puts a node on a network that the database shows.
func (t *topology) join(l *link, id routerid.ID) {
	l.members = append(l.members, id)
	slices.Sort(l.members)
	t.routers = append(t.routers, id)
	slices.Sort(t.routers)
}

// place attaches a reachable node of another area behind a router.
func (t *topology) place(id, behind routerid.ID) {
	t.links = append(t.links, link{name: fmt.Sprintf("%s-%s", behind, id), members: []routerid.ID{behind, id}})
	t.routers = append(t.routers, id)
	slices.Sort(t.routers)
	t.beyond = append(t.beyond, id)
}
