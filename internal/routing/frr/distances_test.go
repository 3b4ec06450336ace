package frr

import (
	"math/rand/v2"
	"testing"
	"time"

	"srr/internal/base/clock"
	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/ospf/lsdb"
	"srr/internal/ospf/packet"
	"srr/internal/ospf/spf"
	"srr/internal/routing"
)

// The two sites form the chain successor – ownRouter – farRouter – formerHolder.
const successor, formerHolder, ownRouter, farRouter routerid.ID = 1, 2, 3, 4

func install(t *testing.T, db *LSDB, kind packet.Type, by, id routerid.ID, body packet.Body) {
	installIn(t, db, 1, kind, by, id, body)
}

func installIn(t *testing.T, db *LSDB, area packet.AreaID, kind packet.Type, by, id routerid.ID, body packet.Body) {
	l := packet.LSA{Header: packet.Header{Age: 1, Type: kind, AdvRouter: by, ID: packet.Quad(id), Seq: 5}, Body: body}
	raw, err := l.Seal()
	if err != nil {
		t.Fatal(err)
	}
	db.Update(lsdb.Where{Area: area}, raw)
}

// setLinks installs the router LSA of a router with point-to-point links, by the neighbors' costs.
func setLinks(t *testing.T, db *LSDB, id routerid.ID, costs map[routerid.ID]uint16) {
	body := &packet.Router{}
	if id == ownRouter {
		body.Flags = packet.RouterB
	}
	for neighbor, cost := range costs {
		body.Links = append(body.Links, packet.RouterLink{ID: packet.Quad(neighbor), Type: packet.LinkPointToPoint, Metric: cost})
	}
	install(t, db, packet.TypeRouter, id, id, body)
}

// metricAfterTakeover returns the successor's metric once the routers have confirmed the loss of the link between them.
func metricAfterTakeover(t *testing.T, side medium.Side, costToSuccessor uint16) uint32 {
	db := NewLSDB(successor)
	setLinks(t, db, successor, map[routerid.ID]uint16{ownRouter: 10})
	setLinks(t, db, ownRouter, map[routerid.ID]uint16{successor: costToSuccessor, farRouter: 10})
	setLinks(t, db, farRouter, map[routerid.ID]uint16{ownRouter: 10, formerHolder: 10})
	setLinks(t, db, formerHolder, map[routerid.ID]uint16{farRouter: 10})
	a := New(Options{RouterID: successor, LSDB: db}, Config{})
	others := silentWith(HostRoute{Metric: 1000})
	step := func(now time.Duration) uint32 {
		a.metrics.distances.step(now, others, db)
		_, metric := a.wantedMetric(routing.Want{Addr: silentAddr, Announce: true, Newest: true}, others, now)
		return metric
	}
	began := clock.SinceBoot()
	others.Routes[silentAddr] = append(others.Routes[silentAddr], HostRoute{Router: successor, Metric: step(began)})
	setLinks(t, db, ownRouter, map[routerid.ID]uint16{successor: costToSuccessor})
	others.Silent = nil
	others.Side = side
	return step(began + 30*time.Second)
}

func TestSuccessorsMetricInAPartition(t *testing.T) {
	for name, c := range map[string]struct {
		side medium.Side
		cost uint16
		want uint32
	}{
		"it ties with the former holder's guard":        {medium.LargerSide, 10, 998},
		"its router is as near to the former holder":    {medium.LargerSide, 20, 997},
		"its router is nearer to the former holder":     {medium.LargerSide, 100, 997},
		"on the smaller side it returns to the default": {medium.SmallerSide, 10, 1000},
	} {
		if got := metricAfterTakeover(t, c.side, c.cost); got != c.want {
			t.Errorf("%s: metric %d, want %d", name, got, c.want)
		}
	}
}

func TestDistanceToAnotherArea(t *testing.T) {
	for cost, want := range map[uint16]bool{10: true, 20: false} {
		db := NewLSDB(successor)
		setLinks(t, db, successor, map[routerid.ID]uint16{ownRouter: 10})
		setLinks(t, db, ownRouter, map[routerid.ID]uint16{successor: cost})
		install(t, db, packet.TypeSummaryASBR, ownRouter, formerHolder, &packet.Summary{Metric: 20})
		var d distances
		d.step(clock.SinceBoot(), silentWith(HostRoute{}), db)
		if got := d.isNearerThan(clock.SinceBoot(), formerHolder, db); got != want {
			t.Errorf("with cost %d at the border router: nearer is %t, want %t", cost, got, want)
		}
	}
}

func TestSecondRouterInOwnAreaPreventsATie(t *testing.T) {
	const border, siteRouter = ownRouter, farRouter
	db := NewLSDB(successor)
	setLinks(t, db, successor, map[routerid.ID]uint16{siteRouter: 10})
	setLinks(t, db, siteRouter, map[routerid.ID]uint16{successor: 10, border: 10})
	setLinks(t, db, border, map[routerid.ID]uint16{siteRouter: 10})
	install(t, db, packet.TypeSummaryASBR, border, formerHolder, &packet.Summary{Metric: 110})
	var d distances
	d.step(clock.SinceBoot(), silentWith(HostRoute{}), db)
	if d.isNearerThan(clock.SinceBoot(), formerHolder, db) {
		t.Error("the successor counts as nearer, want no tie: a spare link of the border router may be cheap")
	}
}

func TestBorderRouterOfTheBackbonePreventsATie(t *testing.T) {
	db := NewLSDB(successor)
	linkTo := func(id routerid.ID) []packet.RouterLink {
		return []packet.RouterLink{{ID: packet.Quad(id), Type: packet.LinkPointToPoint, Metric: 10}}
	}
	installIn(t, db, packet.Backbone, packet.TypeRouter, successor, successor, &packet.Router{Links: linkTo(ownRouter)})
	installIn(t, db, packet.Backbone, packet.TypeRouter, ownRouter, ownRouter, &packet.Router{Flags: packet.RouterB, Links: linkTo(successor)})
	installIn(t, db, packet.Backbone, packet.TypeSummaryASBR, ownRouter, formerHolder, &packet.Summary{Metric: 110})
	var d distances
	d.step(clock.SinceBoot(), silentWith(HostRoute{}), db)
	if d.isNearerThan(clock.SinceBoot(), formerHolder, db) {
		t.Error("the successor counts as nearer, want no tie: the border router prefers its other area")
	}
}

// graph has the cost of each link, by the router that sends and its neighbor.
type graph map[routerid.ID]map[routerid.ID]uint16

func (g graph) connect(random *rand.Rand, a, b routerid.ID) {
	for _, id := range []routerid.ID{a, b} {
		if g[id] == nil {
			g[id] = map[routerid.ID]uint16{}
		}
	}
	costs := []uint16{1, 5, 10, 10, 100}
	g[a][b] = costs[random.IntN(len(costs))]
	g[b][a] = costs[random.IntN(len(costs))]
}

// drawSite connects a node to a tree of routers, which it returns.
func (g graph) drawSite(random *rand.Rand, node routerid.ID) []routerid.ID {
	routers := []routerid.ID{100 * node}
	g.connect(random, node, routers[0])
	for range random.IntN(3) {
		next := routers[len(routers)-1] + 1
		g.connect(random, next, routers[random.IntN(len(routers))])
		routers = append(routers, next)
	}
	return routers
}

func (g graph) install(t *testing.T) *LSDB {
	db := NewLSDB(successor)
	for id, costs := range g {
		setLinks(t, db, id, costs)
	}
	return db
}

func TestTieHoldsOverAnySpareLink(t *testing.T) {
	now := clock.SinceBoot()
	ties := 0
	for seed := range uint64(500) {
		random := rand.New(rand.NewPCG(seed, 0))
		g := graph{}
		own := g.drawSite(random, successor)
		far := g.drawSite(random, formerHolder)
		connectSites := func() (routerid.ID, routerid.ID) {
			a, b := own[random.IntN(len(own))], far[random.IntN(len(far))]
			g.connect(random, a, b)
			return a, b
		}
		a, b := connectSites()
		var d distances
		d.step(now, silentWith(HostRoute{}), g.install(t))
		delete(g[a], b)
		delete(g[b], a)
		if !d.isNearerThan(now, formerHolder, g.install(t)) {
			continue
		}
		ties++
		connectSites()
		healed := spf.NewTopology(g.install(t).Clone(), now)
		for _, router := range own {
			paths := healed.Reachability(router)
			if got, rival := paths[successor].Cost, paths[formerHolder].Cost; got >= rival {
				t.Errorf("seed %d: %s reaches the successor at cost %d, want less than the rival's %d", seed, router, got, rival)
			}
		}
	}
	if ties < 50 {
		t.Errorf("%d networks allow a tie, want at least 50", ties)
	}
}
