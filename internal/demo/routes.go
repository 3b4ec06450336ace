package demo

import (
	"fmt"
	"slices"

	"srr/internal/api"
	"srr/internal/console/backend"
	"srr/internal/daemon/network"
	"srr/internal/ospf/lsdb"
	"srr/internal/ospf/packet"
	"srr/internal/ospf/spf"
	"srr/sim/host"
)

// Route implements console.Simulation.
func (c *cluster) Route() (from, to string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.world.Net.Router(client).ID.String(), c.members[0].host.Spec(routed).Addresses[0].String()
}

// survey returns the network according to a server's link-state database.
func (c *cluster) survey(at *member, q backend.Ways) (api.Survey, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !at.awake() {
		return api.Survey{}, errNoAnswer
	}
	db := at.host.Router.Database().Clone()
	for _, m := range c.members {
		if err := c.addHostRoutes(db, m.host); err != nil {
			return api.Survey{}, fmt.Errorf("add the routes of %s: %w", m.host.Name, err)
		}
	}
	s := network.SurveyOf(spf.NewTopology(db, c.world.Queue.Now()), q.From, q.To...)
	for i := range s.Points {
		if r := c.world.Net.ByID(s.Points[i].RouterID); r != nil {
			s.Points[i].Name = r.Name
		}
	}
	return s, nil
}

// addHostRoutes adds the addresses that a server announces to its router LSA. The simulator does not flood them.
func (c *cluster) addHostRoutes(db *lsdb.DB, h *host.Host) error {
	now := c.world.Queue.Now()
	e, known := db.Get(lsdb.Key{Type: packet.TypeRouter, ID: packet.Quad(h.ID), AdvRouter: h.ID})
	if !known || e.MaxAge(now) {
		return nil
	}
	l := e.At(now)
	body := &packet.Router{Links: slices.Clone(l.Body.(*packet.Router).Links)}
	for _, s := range h.Services() {
		if !h.Announces(s.Name) {
			continue
		}
		for _, a := range s.Addresses {
			body.Links = append(body.Links, packet.RouterLink{Type: packet.LinkStub, ID: packet.QuadFrom(a), Data: 0xffffffff})
		}
	}
	l.Body = body
	l.Header.Seq++
	if _, err := l.Seal(); err != nil {
		return err
	}
	_, err := db.Install(now, lsdb.Where{}, l)
	return err
}
