package pacemaker

import (
	"strings"
	"time"

	"srr/internal/migrate"
)

const maxRestarts = 100

// readElsewhere are the meta attributes that the code for groups, clones and placement reads.
const readElsewhere = "critical ordered collocated promotable globally-unique clone-max promoted-max master-max description"

// checkMeta refuses a primitive whose meta attributes forbid what srrd would do.
func (r *resource) checkMeta() {
	for _, v := range r.meta.sorted() {
		text := strings.ToLower(v.text)
		switch {
		case v.name == "is-managed" && isFalse(text), v.name == "maintenance" && isTrue(text):
			r.unit.refuse(v.Place, "%s is not managed (%s), and srrd would start and stop it; let Pacemaker manage it, and export the CIB again", r, v.name)
		case v.name == "remote-node", v.name == "container":
			r.unit.refuse(v.Place, "%s has %s, and srrd has no guest nodes: imported services run only on the servers", r, v.name)
		case v.name == "target-role" && !among(text, "started stopped master promoted default"):
			r.unit.refuse(v.Place, "the target-role of %s keeps it from being promoted, or is not understood", r)
		case among(v.name, "clone-node-max promoted-node-max master-node-max") && text != "1" && r.promotable():
			r.unit.refuse(v.Place, "%s does not have one instance on each node (%s)", r, v.name)
		}
	}
}

// readMeta applies the meta attributes of a primitive. A note does not name the resource, so that one inherited from the
// defaults is reported once.
func (c *cluster) readMeta(r *resource) {
	u := r.unit
	for _, v := range r.meta.sorted() {
		number, numeric := parseScore(v.text)
		switch {
		case among(v.name, readElsewhere+" is-managed maintenance target-role clone-node-max promoted-node-max master-node-max"):
		case v.name == "resource-stickiness" && numeric && number >= 0:
		case v.name == "migration-threshold" && numeric && number >= 0:
			r.limitRestarts(v, number)
		case v.name == "failure-timeout":
			r.expireFailures(v)
		case v.name == "multiple-active" && v.text == "stop_start", v.name == "allow-migrate" && isFalse(v.text), v.name == "priority" && v.text == "0":
		case among(v.name, "notify interleave") && r.promotable():
			u.notes.Add(migrate.Needless, v.Place, "meta attribute %s: srrd notifies an agent that supports it, and orders only within a node", v.name)
		case v.name == "interleave" && r.top().confined:
		case v.name == "allow-migrate":
			u.leftOut(v.Place, "meta attribute allow-migrate: srrd has no live migration, so a move is a stop and a start")
		case v.name == "multiple-active":
			u.leftOut(v.Place, "meta attribute multiple-active: srrd stops the instances that it did not start, and then runs one")
		case v.name == "requires":
			u.leftOut(v.Place, "meta attribute requires: a strict service needs a quorum, any other needs nothing, "+
				"and only shared storage can wait for fencing")
		default:
			u.leftOut(v.Place, "meta attribute %s: srrd has no equivalent, or its value is not understood; agents do not see it", clip(v.name))
		}
	}
}

// own returns the service that runs the agent of a resource; nil if srrd does the agent's work itself.
func (r *resource) own() *service {
	if len(r.services) == 0 || r.services[0].address != "" || r.services[0].mirror != nil {
		return nil
	}
	return r.services[0]
}

func (r *resource) limitRestarts(v value, threshold score) {
	s := r.own()
	switch {
	case threshold == 0 || threshold == infinity: // see noteDifferences
	case s == nil:
		r.unit.notes.Add(migrate.Needless, v.Place, "migration-threshold, for addresses and mirrors: srrd has its own rules for their failures")
	default:
		s.restarts = migrate.Within(&r.unit.notes, v.Place, "the number of restarts", int(threshold)-1, [2]int{0, maxRestarts})
	}
}

func (r *resource) expireFailures(v value) {
	d, ok := parseDuration(v.text)
	if !ok {
		r.unit.leftOut(v.Place, "meta attribute failure-timeout: its value is not understood")
	}
	for _, s := range r.services {
		if d > 0 && s.from == r {
			s.failureTimeout = migrate.Within(&r.unit.notes, v.Place, "failure-timeout", d, [2]time.Duration{time.Second, 24 * time.Hour})
		}
	}
}
