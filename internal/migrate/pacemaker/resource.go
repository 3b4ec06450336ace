package pacemaker

import (
	"cmp"
	"slices"
	"strings"

	"srr/internal/migrate"
)

// resource is a primitive, a group, a clone or a bundle.
type resource struct {
	*element
	id         string
	parent     *resource
	members    []*resource // the primitives in it, or itself
	unit       *unit
	meta       values // with those that it inherits
	parameters values // likewise
	confined   bool   // a clone that a colocation keeps on one node

	// Only primitives have the rest.
	class, provider, kind string
	operations            []*element
	scores                map[*node]score // the sum of its location constraints, for the nodes that they name
	exclusive             map[*node]bool  // the nodes with resource-discovery=exclusive
	after                 []*resource     // it starts after these members of its unit
	needs                 []*resource     // it runs only while these run
	loose                 bool            // its failure does not move the resources that it is colocated with
	stopped               bool
	services              []*service // one, except for DRBD
}

func (r *resource) top() *resource {
	for r.parent != nil {
		r = r.parent
	}
	return r
}

// promotable reports whether r is, or is in, a promotable clone.
func (r *resource) promotable() bool {
	top := r.top()
	return top.name == "master" || top.name == "clone" && top.meta.flag(false, "promotable")
}

// cloned reports whether r is, or is in, a clone without roles that may run on several nodes at once.
func (r *resource) cloned() bool {
	top := r.top()
	return top.name == "clone" && !top.confined && !r.promotable()
}

func (r *resource) isFenceDevice() bool { return r.class == "stonith" }

func (r *resource) isOCF(kinds string) bool { return r.class == "ocf" && among(r.kind, kinds) }

func (r *resource) isDRBD() bool { return r.isOCF("drbd") }

func (r *resource) isUnit() bool { return among(r.class, "systemd service lsb") }

func (r *resource) agent() string {
	if r.class == "ocf" {
		return "ocf:" + r.provider + ":" + r.kind
	}
	return r.class + ":" + r.kind
}

func (r *resource) String() string { return clip(r.id) }

func ids(resources []*resource) string {
	var all []string
	for _, r := range resources {
		all = append(all, r.id)
	}
	return list(all)
}

func (c *cluster) readResources() error {
	section := c.configuration.child("resources")
	for _, e := range section.all("template") {
		c.templates[e.attr("id")] = e
	}
	for _, e := range section.elements() {
		if e.name == "template" {
			continue
		}
		u := &unit{}
		c.units = append(c.units, u)
		r, err := c.readResource(e, nil, u)
		if err != nil {
			return err
		}
		u.tops = []*resource{r}
		u.refuseUnknown(c, e)
		if !among(e.name, "primitive group clone master") {
			u.refuse(e.Place, "%s: srrd has no such resources", e.label())
		}
	}
	for _, tag := range c.configuration.child("tags").all("tag") {
		for _, ref := range tag.all("obj_ref") {
			if r := c.resources[ref.attr("id")]; r != nil {
				c.tagged[tag.attr("id")] = append(c.tagged[tag.attr("id")], r)
			}
		}
	}
	return nil
}

func (c *cluster) readResource(e *element, parent *resource, u *unit) (*resource, error) {
	r := &resource{element: e, id: e.attr("id"), parent: parent, unit: u}
	switch {
	case r.id == "":
		return nil, e.Errorf("%s has no id", clip(e.name))
	case c.resources[r.id] != nil:
		return nil, e.Errorf("the id %s is also used in line %d", r, c.resources[r.id].Line)
	case len(c.resources) == maxResources:
		return nil, e.Errorf("more than %d resources", maxResources)
	}
	c.resources[r.id] = r
	template := c.templateOf(r)
	inherited := cmp.Or(parent, &resource{meta: c.resourceDefaults})
	r.meta = c.merged(u.pairs(e, "meta_attributes"), u.pairs(template, "meta_attributes"), inherited.meta)
	r.parameters = c.merged(u.pairs(e, "instance_attributes"), u.pairs(template, "instance_attributes"), inherited.parameters)
	if capacity := cmp.Or(e.child("utilization"), template.child("utilization")); capacity != nil {
		c.readUtilization(r, capacity)
	}
	if e.name == "primitive" {
		c.readPrimitive(r, template)
	}
	for _, child := range e.children {
		if among(child.name, "primitive group") {
			member, err := c.readResource(child, r, u)
			if err != nil {
				return nil, err
			}
			r.members = append(r.members, member.members...)
		}
	}
	if e.name == "group" {
		c.chain(r)
	}
	return r, nil
}

func (c *cluster) templateOf(r *resource) *element {
	id := r.attr("template")
	if id == "" {
		return nil
	}
	template := c.templates[id]
	if template == nil {
		r.unit.refuse(r.Place, "the template %s of %s does not exist", clip(id), r)
		return nil
	}
	r.unit.refuseUnknown(c, template)
	c.tagged[id] = append(c.tagged[id], r)
	return template
}

func (c *cluster) readPrimitive(r *resource, template *element) {
	agent := cmp.Or(template, r.element)
	r.class, r.provider, r.kind = strings.ToLower(agent.attr("class")), agent.attr("provider"), agent.attr("type")
	r.members, r.scores, r.exclusive = []*resource{r}, map[*node]score{}, map[*node]bool{}
	r.loose = !r.meta.flag(true, "critical")
	type key struct{ name, role string }
	own := map[key]bool{}
	for _, section := range r.all("operations") {
		for _, op := range section.all("op") {
			own[key{op.attr("name"), op.attr("role")}] = true
			r.operations = append(r.operations, op)
		}
	}
	for _, section := range template.all("operations") {
		r.operations = append(r.operations, slices.DeleteFunc(section.all("op"), func(op *element) bool {
			return own[key{op.attr("name"), op.attr("role")}]
		})...)
	}
	c.primitives = append(c.primitives, r)
}

func (c *cluster) readUtilization(r *resource, e *element) {
	if strategy := c.properties.text("placement-strategy"); strategy == "" || strategy == "default" {
		c.Add(migrate.Ignored, e.Place, "utilization of %s: the placement-strategy is the default", r)
		return
	}
	r.unit.refuse(e.Place, "%s is placed by utilization, and srrd would overload nodes", r)
}

// chain records the constraints that a group implies. Fence devices are in a group only to be listed together.
func (c *cluster) chain(group *resource) {
	members := slices.DeleteFunc(slices.Clone(group.members), (*resource).isFenceDevice)
	if !group.meta.flag(true, "collocated") {
		group.unit.refuse(group.Place, "the members of %s are not colocated", group)
	}
	for i := 1; i < len(members); i++ {
		members[i].needs = append(members[i].needs, members[i-1])
		if group.meta.flag(true, "ordered") {
			members[i].after = append(members[i].after, members[i-1])
		}
	}
}
