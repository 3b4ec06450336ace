package host

import (
	"time"

	"srr/internal/node"
	"srr/internal/service"
)

// runner executes the calls of one daemon process, as agent.Runner does: there is one lane per service, and a call that
// is no longer wanted is killed before the next one starts. Processes started by a call outlive the daemon.
type runner struct {
	d     *daemon
	lanes map[string]*lane
	watch map[string]bool
	spent map[string]bool // the exit was reported; only a start or restart rearms the watch
}

type lane struct {
	want     node.Call // ID 0: none
	running  node.Call
	finished uint64
	killed   bool
}

// killTime is how long it takes to end the processes of a call.
const killTime = 5 * time.Millisecond

// Cancelled is the result of a call that was killed because it is no longer wanted.
const Cancelled = "cancelled"

func newRunner(d *daemon) *runner {
	return &runner{d: d, lanes: map[string]*lane{}, watch: map[string]bool{}, spent: map[string]bool{}}
}

// set sets the wanted call of a service; ID 0 for none.
func (r *runner) set(name string, want node.Call) {
	l := r.lanes[name]
	if l == nil {
		if want.ID == 0 {
			return
		}
		l = &lane{}
		r.lanes[name] = l
	}
	l.want = want
	r.advance(name, l)
}

func (r *runner) advance(name string, l *lane) {
	if l.running.ID != 0 && l.running.ID != l.want.ID && !l.killed {
		l.killed = true
		id := l.running.ID
		r.d.host.after(killTime, func() {
			if l.running.ID == id {
				r.end(name, l, service.Result{Outcome: service.CannotRun, Text: Cancelled})
			}
		})
	}
	if l.running.ID == 0 && l.want.ID != 0 && l.want.ID != l.finished {
		r.start(name, l)
	}
}

func (r *runner) start(name string, l *lane) {
	h := r.d.host
	c := l.want
	l.running, l.killed = c, false
	a := h.plan(&c)
	h.emit(Effect{Kind: CallBegan, Service: name, Call: c})
	if c.Primitive == service.Start && !c.Kill {
		h.setProcess(name, true)
	}
	if c.Primitive == service.Restart && h.behaviour(name, service.Restart) == Slow { // it is the start that takes long
		h.after(0, func() { r.d.send(node.Starting{Service: name, Call: c.ID}) })
	}
	boot, emptied := h.boots, h.emptied[name]
	h.after(a.took, func() {
		if h.boots != boot || l.running.ID != c.ID || h.emptied[name] != emptied {
			return // killed, or the machine has lost power
		}
		h.finish(&c, &a)
		if d := h.daemon; d != nil && d != r.d && h.emptied[name] != emptied {
			d.runner.killed(name) // together with the call of a srrd that has died
		}
		r.end(name, l, a.result)
	})
}

// finish applies the side effects of a primitive.
func (h *Host) finish(c *node.Call, a *outcome) {
	switch {
	case c.Kill || c.Primitive == service.Stop || c.Primitive == service.Deactivate:
		if !a.left {
			h.empty(c.Service)
		}
	case c.Primitive == service.Start && a.result.Outcome == service.NotFinished:
	case c.Primitive == service.Start, c.Primitive == service.Restart && a.result.Outcome == service.OK:
		h.setProcess(c.Service, a.left)
	}
}

func (r *runner) end(name string, l *lane, result service.Result) {
	c := l.running
	l.running, l.finished, l.killed = node.Call{}, c.ID, false
	r.d.host.emit(Effect{Kind: CallEnded, Service: name, Call: c, Result: result})
	r.d.send(node.Done{Service: name, ID: c.ID, Result: result})
	if !r.d.alive() {
		return // the srrd that made the call has died, so no next call follows
	}
	if result.Outcome == service.OK && (c.Primitive == service.Start || c.Primitive == service.Restart) {
		delete(r.spent, name)
	}
	r.advance(name, l)
	r.checkExited(name)
}

// killed handles a running call whose processes were killed from outside. Only its own stop can tell whether a resource
// remains.
func (r *runner) killed(name string) {
	l := r.lanes[name]
	if l == nil || l.running.ID == 0 {
		return
	}
	result := service.Result{Outcome: service.Failure, Text: "killed by signal 9", Verified: !r.d.host.spec(name).Resource()}
	if l.running.Kill { // the kill is srrd's own, and finds no process left
		result = service.Result{Outcome: service.OK, Verified: true}
	}
	r.end(name, l, result)
}

// empty kills every process in the control group of a service, including a hung primitive of a srrd that has died.
func (h *Host) empty(name string) {
	h.emptied[name]++
	h.EndStray(name)
	h.setProcess(name, false)
}

// watches sets the services whose exit is reported.
func (r *runner) watches(wanted map[string]bool) {
	was := r.watch
	r.watch = wanted
	for i := range r.d.host.services {
		switch name := r.d.host.services[i].Name; {
		case !wanted[name]:
			delete(r.spent, name)
		case !was[name]:
			r.checkExited(name)
		}
	}
}

// endsProcesses reports whether processes are expected to exit during a call.
func endsProcesses(c *node.Call) bool {
	p := c.Primitive
	return c.ID != 0 && (c.Kill || p == service.Start || p == service.Restart || p == service.Stop || p == service.Deactivate)
}

// checkExited reports an exit that happened while the service was unwatched or such a call ran.
func (r *runner) checkExited(name string) {
	if s := r.d.host.spec(name); r.watch[name] && s != nil && s.Primitives[service.Start] && !r.d.host.procs[name] {
		r.d.host.noticeDeath(name)
	}
}

// died is called when the processes of a service have exited by themselves.
func (r *runner) died(name string) {
	if l := r.lanes[name]; r.watch[name] && !r.spent[name] && !r.d.host.procs[name] && (l == nil || !endsProcesses(&l.running)) {
		r.spent[name] = true
		r.d.send(node.Died{Service: name, Text: "killed by signal 9"})
	}
}

// setProcess makes the processes of a service exist, or not.
func (h *Host) setProcess(name string, exists bool) {
	was := h.procs[name]
	if was == exists {
		return
	}
	if exists {
		h.procs[name] = true
		delete(h.strays, name) // srrd has taken them over
		h.emit(Effect{Kind: ProcessBegan, Service: name})
	} else {
		delete(h.procs, name)
		h.emit(Effect{Kind: ProcessEnded, Service: name})
	}
	if h.daemon != nil {
		h.daemon.checks.changed(name)
	}
	h.probeResultChanged(name)
}
