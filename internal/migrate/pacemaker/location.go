package pacemaker

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"srr/internal/migrate"
)

// locate applies a location constraint to each resource that it names.
func (c *cluster) locate(e *element) {
	if id := e.attr("rsc"); id != "" {
		for _, r := range c.named(e, id) {
			c.locateResource(e, r, e.attr("role"))
		}
	}
	for _, r := range c.matching(e) {
		c.locateResource(e, r, e.attr("role"))
	}
	for _, set := range c.sets(e) {
		for _, r := range set.resources {
			c.locateResource(e, r, cmp.Or(set.attr("role"), e.attr("role")))
		}
	}
}

// matching returns the resources without a parent that the rsc-pattern of a constraint selects.
func (c *cluster) matching(e *element) (found []*resource) {
	text, inverted := strings.CutPrefix(e.attr("rsc-pattern"), "!")
	if text == "" || !c.spend(len(c.resources)*(1+len(text)/16)) {
		return nil
	}
	pattern, err := regexp.CompilePOSIX(text)
	for _, u := range c.units {
		if err != nil {
			u.refuse(e.Place, "%s may apply to it, and its pattern is not understood", e.label())
			continue
		}
		for _, r := range u.tops {
			if pattern.MatchString(r.id) != inverted {
				found = append(found, r)
			}
		}
	}
	return found
}

func (c *cluster) locateResource(e *element, r *resource, roleText string) {
	u, id := r.unit, e.attr("id")
	switch {
	case !c.spend(len(c.nodes) * (1 + len(r.members))):
		return
	case r.onlyFenceDevices():
		c.Add(migrate.Needless, e.Place, "%s: every server uses the fence devices of the others", e.label())
		return
	case strings.HasPrefix(id, "cli-prefer-") || strings.HasPrefix(id, "cli-ban-") || strings.HasPrefix(id, "cli-standby-"):
		u.leftOut(e.Place, "%s was left by a move or a ban of %s: repeat it with srrctl move or srrctl disable if you need it", e.label(), r)
		return
	case strings.HasPrefix(id, "drbd-fence-by-handler"):
		u.leftOut(e.Place, "%s says that a replica of %s is outdated: let DRBD finish its resync before you migrate", e.label(), r)
		return
	}
	if discovery := cmp.Or(e.attr("resource-discovery"), "always"); discovery != "always" {
		u.minor(e.Place, "%s: resource-discovery=%s; srrd probes %s on exactly the nodes that may run it", e.label(), clip(discovery), r)
	}
	rules := e.all("rule")
	if len(rules) == 0 {
		c.locateOnNode(e, r, parseRole(roleText))
	}
	for _, rule := range rules {
		c.locateByRule(e, rule, r, parseRole(cmp.Or(rule.attr("role"), roleText)))
	}
}

func (c *cluster) locateOnNode(e *element, r *resource, wanted role) {
	s, ok := parseScore(e.attr("score"))
	switch n := c.node(e.attr("node")); {
	case !ok:
		r.unit.refuse(e.Place, "%s: the score is not understood", e.label())
	case n == nil:
		r.unit.leftOut(e.Place, "%s: %s is not a server of the cluster", e.label(), clip(e.attr("node")))
		if e.attr("resource-discovery") == "exclusive" {
			r.restrict(nil)
		}
	default:
		r.addScore(e, n, s, wanted)
	}
}

// addScore counts a score once for the unit, and for the right of each member to run on the node.
func (r *resource) addScore(e *element, n *node, s score, wanted role) {
	u := r.unit
	if wanted == otherRole || wanted == promoted && (!r.promotable() || s == -infinity) {
		u.refuse(e.Place, "%s applies to one role of %s, and every node with an instance can be promoted in srrd", e.label(), r)
		return
	}
	if u.scores == nil {
		u.scores = map[*node]score{}
	}
	u.scores[n] = u.scores[n].plus(s)
	if wanted == promoted {
		return
	}
	for _, m := range r.members {
		m.scores[n] = m.scores[n].plus(s)
	}
	if e.attr("resource-discovery") == "exclusive" {
		r.restrict(n)
	}
}

// restrict limits a resource to the nodes that it is called with. N may be nil.
func (r *resource) restrict(n *node) {
	for _, m := range r.top().members {
		m.exclusive[n] = true
	}
}

func (c *cluster) locateByRule(e, rule *element, r *resource, wanted role) {
	u := r.unit
	if ping := c.pingOf(rule); ping != nil {
		c.locateByPing(e, rule, r, ping)
		return
	}
	for _, n := range c.nodes {
		s, applies, fault := c.ruleScore(rule, n, n.attributes)
		if fault != "" {
			u.refuse(rule.Place, "%s: %s", e.label(), fault)
			return
		}
		if applies {
			r.addScore(e, n, s, wanted)
		}
	}
}

// pingAttribute is the node attribute that a ping resource sets.
func (r *resource) pingAttribute() string { return cmp.Or(r.parameters.text("name"), "pingd") }

func (r *resource) isPing() bool { return r.isOCF("ping pingd") && r.cloned() }

// pingOf returns the ping resource whose attribute a rule reads, or nil.
func (c *cluster) pingOf(rule *element) (ping *resource) {
	rule.walk(func(e *element) {
		if name := cmp.Or(e.attr("attribute"), e.attr("score-attribute")); ping == nil && c.spend(len(c.pings)) {
			ping = find(c.pings, func(r *resource) bool { return r.pingAttribute() == name })
		}
	})
	return ping
}

// locateByPing accepts a rule that favors every node with connectivity, and does nothing else.
func (c *cluster) locateByPing(e, rule *element, r, ping *resource) {
	u, name := r.unit, ping.pingAttribute()
	multiplier, _ := parseScore(cmp.Or(ping.parameters.text("multiplier"), "1"))
	best := int(multiplier) * len(ping.pingHosts())
	var connected []score
	for _, n := range c.nodes {
		scoreAt := func(reached int) score {
			s, _, fault := c.ruleScore(rule, n, c.merged(values{name: {text: strconv.Itoa(reached)}}, n.attributes))
			if fault != "" {
				u.refuse(rule.Place, "%s: %s", e.label(), fault)
			}
			return s
		}
		up := scoreAt(best)
		if up <= scoreAt(0) || up < 0 {
			u.refuse(rule.Place, "%s: the rule does not simply favor the nodes that reach the hosts of %s", e.label(), ping)
		}
		connected = append(connected, up)
	}
	if slices.Min(connected) != slices.Max(connected) || !c.properties.flag(true, "symmetric-cluster") {
		u.refuse(rule.Place, "%s: the rule selects nodes as well as testing connectivity", e.label())
	}
	u.pings = appendNew(u.pings, ping)
	u.changed(e.Place, "%s becomes weights: %s runs on the node that reaches most hosts of %s, and keeps running if no node reaches any", e.label(), r, ping)
}

func (r *resource) pingHosts() []string { return strings.Fields(r.parameters.text("host_list")) }
