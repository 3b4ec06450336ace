package node

import (
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/service"
)

// publishing is about primitive `publish`, which tells the world outside of the nodes that the
// service runs here. The `stop` of another node takes that back, and may end long after the
// start here: with release: address the two overlap, and when a split network heals, one of two
// that run stops. So it is called again whenever another node may have called `stop` since:
// who serves has the last word.
type publishing struct {
	due   bool
	at    time.Duration // not before
	fault string        // why it failed last time; "": it did not
}

// publishAgain is how long after a failure it is tried again.
const publishAgain = 10 * time.Second

// republish has it called, also if that was done already.
func (n *Node) republish(i *instance) {
	if i.state == service.Started && i.spec.Primitives[service.Publish] {
		i.serving.publish.due, i.serving.publish.at = true, 0
		n.mark(i.unit)
	}
}

// nextPublish calls it in line with the other primitives, while clients reach the service.
func (n *Node) nextPublish(i *instance) {
	if !i.serving.publish.due || !i.spec.Primitives[service.Publish] || i.call.id != 0 || i.call.again != 0 ||
		i.state != service.Started || i.restart.due || !i.serving.ready || !i.spec.Resource() && !i.address.Announced {
		return
	}
	// Another node may be taking over, and its word must be the last.
	if (n.gate.goesOn || n.others.Alone() || n.offLAN(i.unit)) && !i.spec.Resource() {
		return
	}
	if n.now.Boot < i.serving.publish.at {
		n.wakeAt(i.unit, i.serving.publish.at)
		return
	}
	i.serving.publish.due = false
	n.ask(i, Call{Primitive: service.Publish, Timeout: i.spec.Timeout[service.Publish], Reason: i.reason})
}

// published takes its result.
func (n *Node) published(i *instance, r service.Result) {
	i.serving.publish.fault = ""
	if r.Outcome != service.OK {
		i.serving.publish.fault = "clients may not find the service on this node: publish " + r.Outcome.String() + ": " + r.Text
		i.serving.publish.due, i.serving.publish.at = true, n.now.Boot+publishAgain
	}
}

// nextInfo runs join, leave and failed in line with the other primitives;
// their results never change the state. A stop comes first.
func (n *Node) nextInfo(i *instance) {
	if len(i.info) == 0 || i.call.id != 0 || i.call.again != 0 || i.state == service.Stopping {
		return
	}
	if !i.state.Active() {
		i.info = nil
		return
	}
	for k, c := range i.info {
		if c.at > n.now.Boot {
			n.wakeAt(i.unit, c.at)
			continue
		}
		i.info = slices.Delete(i.info, k, k+1)
		n.ask(i, Call{Primitive: c.primitive, Timeout: i.spec.Timeout[c.primitive], Reason: i.reason, Peer: c.peer})
		return
	}
}

// informed: what is not finished comes again, and keeps nothing waiting meanwhile.
func (n *Node) informed(i *instance, c Call, r service.Result) {
	if r.Outcome == service.NotFinished {
		n.informAgain(i, c, n.now.Boot+max(r.Recall, 10*time.Millisecond))
		return
	}
	if c.Primitive == service.Publish {
		n.published(i, r)
		return
	}
	n.noteResult(i, c.Primitive, r)
}

// partner tells an active instance that a node has come on which the service is active, too, or
// that it has gone.
func (n *Node) partner(i *instance, id routerid.ID, p service.Primitive) {
	if here := p == service.Join; i.partners[id] == here {
		return
	} else if i.partners == nil {
		i.partners = map[routerid.ID]bool{id: here}
	} else {
		i.partners[id] = here
	}
	n.republish(i)
	if !i.state.Active() || !i.spec.Primitives[p] {
		return
	}
	c := infoCall{primitive: p, peer: id.String()}
	if len(i.info) >= manyInfo { // one of them hangs: of each partner, the last word remains
		i.info = slices.DeleteFunc(i.info, func(x infoCall) bool { return x.peer == c.peer })
	}
	i.info = append(i.info, c)
	n.mark(i.unit)
}

// manyInfo bounds what waits to be told of partners that come and go.
const manyInfo = 64

// failed calls primitive `failed`.
func (n *Node) failed(i *instance) {
	if i.spec.Primitives[service.Failed] {
		i.info = append(i.info, infoCall{primitive: service.Failed})
	}
}
