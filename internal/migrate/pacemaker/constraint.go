package pacemaker

import (
	"slices"

	"srr/internal/migrate"
)

// readConstraints first forms the units, since the meaning of the other constraints depends on them.
func (c *cluster) readConstraints() {
	section := c.configuration.child("constraints")
	var colocations []colocation
	for _, e := range section.all("rsc_colocation") {
		colocations = append(colocations, c.colocations(e)...)
	}
	c.confineClones(colocations)
	for _, co := range colocations {
		if co.joins() {
			co.with.unit.join(co.dependent.unit)
		}
	}
	for _, co := range colocations {
		c.colocate(co)
	}
	for _, e := range section.elements() {
		switch e.name {
		case "rsc_colocation":
		case "rsc_order":
			for _, o := range c.orderings(e) {
				c.order(o)
			}
		case "rsc_location":
			c.locate(e)
		default:
			c.refuseAll(e, e.Place, e.label()+": srrd has no such constraints")
		}
		if at, what := c.unknown(e); what != "" {
			c.refuseAll(e, at, what)
		}
	}
}

// refuseAll refuses every resource that a constraint names.
func (c *cluster) refuseAll(e *element, at migrate.Place, why string) {
	var named []*resource
	e.walk(func(part *element) {
		for _, key := range []string{"rsc", "with-rsc", "first", "then"} {
			named = append(named, c.lookUp(part.attr(key))...)
		}
		if part.name == "resource_ref" {
			named = append(named, c.lookUp(part.attr("id"))...)
		}
	})
	for _, r := range append(named, c.matching(e)...) {
		r.unit.refuse(at, "%s", why)
	}
	if len(named) == 0 {
		c.Add(migrate.LeftOut, at, "%s", why)
	}
}

// lookUp returns a resource, or those of a tag or a template.
func (c *cluster) lookUp(id string) []*resource {
	if r := c.resources[id]; r != nil {
		return []*resource{r}
	}
	if !c.spend(len(c.tagged[id])) {
		return nil
	}
	return c.tagged[id]
}

// named is lookUp with a note for an ID that names nothing.
func (c *cluster) named(constraint *element, id string) []*resource {
	found := c.lookUp(id)
	if len(found) == 0 {
		c.Add(migrate.Ignored, constraint.Place, "%s: there is no resource %q", constraint.label(), clip(id))
	}
	return found
}

// resourceSet is a resource_set.
type resourceSet struct {
	*element
	resources  []*resource
	sequential bool
}

func (c *cluster) sets(constraint *element) (sets []resourceSet) {
	for _, e := range constraint.all("resource_set") {
		set := resourceSet{element: e, sequential: !isFalse(e.attr("sequential"))}
		for _, ref := range e.all("resource_ref") {
			set.resources = append(set.resources, c.named(constraint, ref.attr("id"))...)
		}
		sets = append(sets, set)
	}
	return sets
}

// product visits each resource of one list with each of another.
func (c *cluster) product(left, right []*resource, visit func(l, r *resource)) {
	const cost = 20 // a pair may cause a note
	if !c.spend(cost * len(left) * len(right)) {
		return
	}
	for _, l := range left {
		for _, r := range right {
			if l != r {
				visit(l, r)
			}
		}
	}
}

// onlyFenceDevices reports whether r has nothing that becomes a service.
func (r *resource) onlyFenceDevices() bool {
	return len(r.members) > 0 && !slices.ContainsFunc(r.members, func(m *resource) bool { return !m.isFenceDevice() })
}

// aboutFenceDevice notes a constraint that names a fence device, and reports whether it does.
func (c *cluster) aboutFenceDevice(e *element, resources ...*resource) bool {
	device := find(resources, (*resource).onlyFenceDevices)
	if device != nil {
		c.Add(migrate.LeftOut, e.Place, "%s: %s is no service; every server uses the fence devices of the others", e.label(), device)
	}
	return device != nil
}
