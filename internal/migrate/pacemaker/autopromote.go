package pacemaker

import "slices"

// adoptAutoPromoted adopts the DRBD resources that a unit opens and no agent controls, so that DRBD 9 promotes them by
// itself. It returns a stand-in for the agent of each.
func (c *cluster) adoptAutoPromoted(u *unit) (standIns []*resource) {
	for _, e := range c.drbd.all("resource") {
		users := c.usersOf(e, u.members())
		if len(users) == 0 || c.hasAgent(e) || !c.autoPromotes(e) {
			continue
		}
		name := e.attr("name")
		r := &resource{
			element: e, id: name, unit: u, class: "ocf", provider: "linbit", kind: "drbd",
			parameters: values{"drbd_resource": {e.Place, "drbd_resource", name}},
			stopped:    !slices.ContainsFunc(users, func(r *resource) bool { return !r.stopped }),
		}
		c.adoptDRBD(r)
		standIns = append(standIns, r)
	}
	return standIns
}

// hasAgent reports whether a resource of the CIB controls a DRBD resource.
func (c *cluster) hasAgent(e *element) bool {
	return slices.ContainsFunc(c.primitives, func(r *resource) bool { return r.isDRBD() && r.parameters.text("drbd_resource") == e.attr("name") })
}

func (c *cluster) autoPromotes(e *element) bool {
	enabled := true
	visit := func(part *element) {
		if part.name == "option" && part.attr("name") == "auto-promote" {
			enabled = !isFalse(part.attr("value"))
		}
	}
	c.drbd.child("common").walk(visit)
	e.walk(visit)
	return enabled
}

// usersOf returns the resources whose parameters name a device of a DRBD resource.
func (c *cluster) usersOf(e *element, resources []*resource) []*resource {
	paths := []string{"/dev/drbd/by-res/" + e.attr("name")}
	for _, host := range e.all("host") {
		for _, volume := range host.all("volume") {
			paths = append(paths, devicePaths(e.attr("name"), volume)...)
		}
	}
	if !c.spend(len(resources) + len(paths)) {
		return nil
	}
	isOwn := func(path string) bool { return slices.Contains(paths, path) }
	return slices.DeleteFunc(slices.Clone(resources), func(r *resource) bool {
		return !slices.ContainsFunc(r.parameters.sorted(), func(v value) bool { return slices.ContainsFunc(drbdPrefix.FindAllString(v.text, -1), isOwn) })
	})
}
