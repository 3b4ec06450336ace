package pacemaker

import (
	"cmp"
	"strings"
	"time"

	"srr/internal/migrate"
)

var (
	timeoutRange  = [2]time.Duration{time.Second, time.Hour}
	intervalRange = [2]time.Duration{100 * time.Millisecond, 24 * time.Hour}
)

// operation is an op with its meta attributes and the defaults.
type operation struct {
	migrate.Place
	name       string
	settings   values
	parameters values
	interval   time.Duration
}

// operationsOf returns the enabled operations of a primitive. Start and stop are always among them.
func (c *cluster) operationsOf(r *resource) (all []operation) {
	listed := map[string]bool{}
	for _, e := range r.operations {
		own := values{}
		for name, text := range e.attrs {
			own[name] = value{e.Place, name, text}
		}
		op := operation{Place: e.Place, name: e.attr("name"), parameters: r.unit.pairs(e, "instance_attributes")}
		op.settings = c.merged(own, r.unit.pairs(e, "meta_attributes"), c.operationDefaults)
		op.interval = r.duration(op.settings["interval"])
		if !op.settings.flag(true, "enabled") {
			r.unit.notes.Add(migrate.Ignored, e.Place, "%s is disabled", e.label())
			continue
		}
		listed[op.name] = true
		all = append(all, op)
	}
	for _, name := range []string{"start", "stop"} {
		if !listed[name] {
			all = append(all, operation{Place: r.Place, name: name, settings: c.operationDefaults})
		}
	}
	return all
}

// duration returns 0 for a value that is not set.
func (r *resource) duration(v value) time.Duration {
	d, ok := parseDuration(cmp.Or(v.text, "0"))
	if !ok {
		r.unit.leftOut(v.Place, "%s of an operation: its value is not understood", v.name)
	}
	return d
}

func (c *cluster) readOperations(r *resource) {
	u, s := r.unit, r.own()
	var unused []string
	for _, op := range c.operationsOf(r) {
		c.readOnFail(r, op)
		switch {
		case s == nil:
			continue
		case op.name == "monitor" && op.interval > 0:
		case among(op.name, "start stop reload") || r.promotable() && among(op.name, "promote demote"):
			s.takeTimeout(op)
		default:
			unused = append(unused, op.name)
			continue
		}
		op.noteSettings(u)
	}
	switch {
	case s == nil && len(r.operations)+len(c.operationDefaults) > 0:
		u.notes.Add(migrate.Needless, r.Place, "the operations of %s: srrd does the work of this agent itself, with its own timeouts", r)
	case s != nil:
		c.takeMonitors(s)
	}
	if len(unused) > 0 {
		u.minor(r.Place, "the settings of the operations %s of %s: srrd does not call them, or uses other timeouts for them", list(unused), r)
	}
}

func (op operation) noteSettings(u *unit) {
	for _, v := range op.settings.sorted() {
		if d, ok := parseDuration(v.text); v.name == "start-delay" && ok && d == 0 {
			continue
		}
		if !among(v.name, "id description name interval timeout role on-fail enabled record-pending") {
			u.minor(v.Place, "%s of an operation: srrd has no equivalent", clip(v.name))
		}
	}
	for _, v := range op.parameters.sorted() {
		levelIsKept := op.name == "monitor" || v.text == "0"
		switch {
		case v.name == "depth":
			u.notes.Add(migrate.Ignored, v.Place, "depth of an operation: agents read only %s", checkLevel)
		case v.name == checkLevel && levelIsKept:
		default:
			u.refuse(v.Place, "an operation has its own parameter %s, and srrd gives all operations the same", clip(v.name))
		}
	}
}

// takeTimeout sets the timeout of each action of srrd in which the operation runs.
func (s *service) takeTimeout(op operation) {
	r := s.from
	d := r.duration(op.settings["timeout"])
	if d == 0 {
		return
	}
	actions := []string{op.name}
	if r.promotable() {
		actions = map[string][]string{"start": {"activate"}, "promote": {"start"}, "demote": {"stop"}, "stop": {"deactivate", "stop"}, "reload": {"reload"}}[op.name]
	}
	for _, action := range actions {
		s.timeouts[action] = max(s.timeouts[action], migrate.Within(&r.unit.notes, op.Place, "the timeout", d, timeoutRange))
	}
}

// readOnFail refuses a resource whose recovery the operator has forbidden.
func (c *cluster) readOnFail(r *resource, op operation) {
	u, s, v := r.unit, r.own(), op.settings["on-fail"]
	policy := strings.ToLower(v.text)
	switch {
	case op.name == "stop" && (policy == "" || policy == "fence"):
		for _, s := range r.services {
			s.fenceOnFailure = c.fencingEnabled() && s.address == ""
		}
	case op.name == "stop" && policy == "block", op.name != "stop" && (policy == "" || policy == "restart"):
	case op.name == "stop":
		u.changed(v.Place, "on-fail=%s for stop: a service whose stop fails runs nowhere until the stop is verified or confirmed", clip(policy))
	case !among(op.name, "start monitor promote"):
		u.leftOut(v.Place, "on-fail for the operation %s: srrd has its own rule", clip(op.name))
	case among(policy, "fence standby demote"):
		if s != nil && op.name == "monitor" {
			s.restarts = 0
		}
		u.changed(v.Place, "on-fail=%s for %s: a failure moves only the group, and the node is neither fenced nor drained", policy, op.name)
	default:
		u.refuse(v.Place, "on-fail=%s for %s of %s forbids the restart and failover that srrd would do", clip(policy), op.name, r)
	}
}
