package pacemaker

import (
	"cmp"
	"slices"
	"strings"

	"srr/internal/migrate"
)

// ordering runs an action of then after one of first.
type ordering struct {
	*element
	first, then             *resource
	firstAction, thenAction string
	kind                    string // mandatory, optional or serialize
	symmetrical             bool
	assumesStart            bool // then-action is missing, and its default does not apply to then
}

// orderings expands a constraint into pairs.
func (c *cluster) orderings(e *element) (all []ordering) {
	pair := func(first, then []*resource, firstAction, thenAction string, set *element) {
		o := ordering{element: e, firstAction: strings.ToLower(cmp.Or(firstAction, "start"))}
		o.thenAction = strings.ToLower(cmp.Or(thenAction, o.firstAction))
		o.kind = cmp.Or(orderKind(set), orderKind(e), "mandatory")
		o.symmetrical = !isFalse(cmp.Or(set.attr("symmetrical"), e.attr("symmetrical")))
		c.product(first, then, func(f, t *resource) {
			if !c.aboutFenceDevice(e, f, t) {
				o := o
				o.first, o.then = f, t
				if thenAction == "" && o.thenAction == "promote" && !t.promotable() {
					o.thenAction, o.assumesStart = "start", true
				}
				all = append(all, o)
			}
		})
	}
	sets := c.sets(e)
	if len(sets) == 0 {
		pair(c.named(e, e.attr("first")), c.named(e, e.attr("then")), e.attr("first-action"), e.attr("then-action"), nil)
	}
	for i, set := range sets {
		if isFalse(set.attr("require-all")) {
			c.refuseAll(e, set.Place, e.label()+": srrd cannot wait for any one of several resources")
		}
		action := cmp.Or(set.attr("action"), "start")
		for k := 1; set.sequential && k < len(set.resources); k++ {
			pair(set.resources[k-1:k], set.resources[k:k+1], action, action, set.element)
		}
		if i > 0 {
			pair(sets[i-1].resources, set.resources, sets[i-1].attr("action"), action, nil)
		}
	}
	return all
}

func orderKind(e *element) string {
	s, scored := parseScore(e.attr("score"))
	switch {
	case e.attr("kind") != "" || !scored:
		return strings.ToLower(e.attr("kind"))
	case s == 0:
		return "optional"
	}
	return "mandatory"
}

// startOrder returns the order of starts that a symmetrical order of stops implies.
func (o ordering) startOrder() ordering {
	inverse := map[string]string{"stop": "start", "demote": "promote"}
	if first, then := inverse[o.thenAction], inverse[o.firstAction]; o.symmetrical && first != "" && then != "" {
		o.first, o.then, o.firstAction, o.thenAction = o.then, o.first, first, then
	}
	return o
}

func (c *cluster) order(o ordering) {
	o = o.startOrder()
	u, mandatory := o.then.unit, o.kind == "mandatory"
	starts := func(r *resource, action string) bool {
		return action == "start" || action == "promote" && r.promotable()
	}
	ofStarts := starts(o.first, o.firstAction) && starts(o.then, o.thenAction)
	if mandatory && ofStarts {
		for _, r := range o.then.members {
			r.needs = appendNew(r.needs, o.first.members...)
		}
		if o.first.cloned() && o.then.cloned() && o.first.unit != u && o.then.top().meta.flag(false, "interleave") {
			u.clones = appendNew(u.clones, o.first.top()) // each instance needs the one on its own node
		}
	}
	if o.assumesStart {
		u.changed(o.Place, `%s lacks then-action="start", and %s cannot be promoted: the order is imported as if it had that attribute`, o.label(), o.then)
	}
	switch {
	case !among(o.kind, "mandatory optional serialize"):
		c.refuseAll(o.element, o.Place, o.label()+": the kind is not understood")
	case o.kind == "serialize":
		u.leftOut(o.Place, "%s: %s and %s may start and stop at the same time", o.label(), o.first, o.then)
	case !ofStarts && mandatory && among(o.thenAction, "start promote"):
		u.refuse(o.Place, "%s: %s must wait for the action %s of %s, and srrd orders only starts", o.label(), o.then, clip(o.firstAction), o.first)
	case !ofStarts:
		u.leftOut(o.Place, "%s (%s %s, then %s %s): services stop in the reverse order of their starts", o.label(), clip(o.firstAction), o.first, clip(o.thenAction), o.then)
	case o.first.cloned() && !o.then.cloned() && slices.Contains(u.clones, o.first.top()):
		u.changed(o.Place, "%s: %s starts once the check of %s is up, and does not restart with it", o.label(), o.then, o.first)
	case o.first.unit != u || o.then.cloned():
		u.leftOut(o.Place, "%s: srrd has no order between groups, so %s starts without waiting for %s, and does not stop with it", o.label(), o.then, o.first)
	case o.then.promotable() && o.thenAction == "start" && !slices.ContainsFunc(o.then.members, (*resource).isDRBD):
		u.leftOut(o.Place, "%s: the instances of %s start on all nodes without waiting for %s", o.label(), o.then, o.first)
	case !mandatory:
		u.optional = append(u.optional, o)
	default:
		c.depend(o)
	}
}

// depend applies an order within a unit.
func (c *cluster) depend(o ordering) {
	u := o.then.unit
	c.product(o.then.members, o.first.members, func(then, first *resource) { then.after = appendNew(then.after, first) })
	if o.kind != "mandatory" || !o.symmetrical {
		u.changed(o.Place, "%s becomes depends-on, which is mandatory and symmetrical: %s stops before %s, and restarts with it", o.label(), o.then, o.first)
	}
	if o.first.promotable() && o.firstAction == "start" {
		u.changed(o.Place, "%s: %s waits until %s is promoted, not only started", o.label(), o.then, o.first)
	}
}

// applyOptionalOrders applies those that make nothing wait for itself or for a stopped resource.
func (c *cluster) applyOptionalOrders(u *unit) {
	for _, o := range u.optional {
		blocks := false
		c.product(o.first.members, o.then.members, func(first, then *resource) {
			blocks = blocks || first.stopped || !c.spend(len(c.primitives)) || reaches(first, then, func(r *resource) []*resource { return r.after })
		})
		if blocks {
			u.notes.Add(migrate.LeftOut, o.Place, "%s: as depends-on, this optional order would keep %s from starting", o.label(), o.then)
		} else {
			c.depend(o)
		}
	}
}
