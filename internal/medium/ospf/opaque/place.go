package opaque

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"srr/internal/medium"
	"srr/internal/service"
)

// target says which LSA type, area and interface a record belongs to.
func (c *Core) target(r *medium.Record) (Name, error) {
	if r.Instance == nil {
		return c.nodeTarget(), nil
	}
	k := Name{Author: c.o.RouterID}
	switch scope := r.Instance.Scope; scope.Kind {
	case service.ScopeAS:
		return c.widestTarget(), nil
	case service.ScopeArea:
		k.Type, k.Area = OfArea, scope.Area
	case service.ScopeLink:
		return c.linkTarget(k, scope.Link)
	default:
		return c.defaultTarget(), nil
	}
	return k, nil
}

// AreaTypes tells whether LSAs of AS scope can leave a router.
type AreaTypes uint8

// The cases.
const (
	AreasUnknown AreaTypes = iota
	AreasOpen              // one of its areas is normal
	AreasClosed            // all are stub areas or NSSAs
)

// SetAreaTypes passes what ospfd's API does not report.
func (c *Core) SetAreaTypes(t AreaTypes) {
	if t != c.areaTypes && c.outbox != nil {
		c.outbox.recheckAll()
	}
	c.areaTypes = t
}

// widestTarget is the AS, or the first area if nothing leaves the router's areas.
func (c *Core) widestTarget() Name {
	if c.areaTypes == AreasClosed && len(c.links.areas) > 0 {
		return Name{Author: c.o.RouterID, Type: OfArea, Area: slices.Min(slices.Collect(maps.Values(c.links.areas)))}
	}
	return Name{Author: c.o.RouterID, Type: OfAS}
}

// defaultTarget is the widest one. While the area types are unknown, it is the only area that ospfd has.
func (c *Core) defaultTarget() Name {
	if area := c.links.onlyArea; area != nil && c.areaTypes == AreasUnknown {
		return Name{Author: c.o.RouterID, Type: OfArea, Area: *area}
	}
	return c.widestTarget()
}

// nodeTarget returns a flooding scope that covers the scopes of all the node's instances: an instance record is ignored
// without its node record.
func (c *Core) nodeTarget() Name {
	var k Name
	for _, r := range c.outbox.wanted {
		if r.Instance == nil || r.Instance.Scope.Kind == service.ScopeLink {
			continue
		}
		switch i := c.place(r); {
		case i.Type == OfArea && !c.links.attached(i.Area): // the instance is not flooded there either
		case k == (Name{}):
			k = i
		case !sameScope(i, k):
			return c.widestTarget()
		}
	}
	if k == (Name{}) {
		return c.defaultTarget()
	}
	return k
}

// place is target without its errors, which prepare reports.
func (c *Core) place(r *medium.Record) Name {
	k, _ := c.target(r)
	return k
}

func (c *Core) linkTarget(k Name, link string) (Name, error) {
	k.Type = OfLink
	if !c.o.AllowLink {
		return k, errors.New("scope link crashes ospfd when the interface goes down (FRR 8.4): " +
			"use scope area, or allow scope link")
	}
	addrs, err := c.o.LinkAddrs(link)
	if err != nil {
		return k, err
	}
	for _, a := range addrs {
		k.IfAddr = a
		if _, known := c.links.areas[a]; known {
			return k, nil
		}
	}
	return k, fmt.Errorf("interface %s is not part of OSPF", link)
}
