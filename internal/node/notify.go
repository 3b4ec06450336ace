package node

import (
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/service"
)

// publishing is the state of the `publish` primitive, which notifies external systems that the service runs here.
// Another node's `stop` undoes that, and may finish long after the start here: with `release: address` the two
// overlap, and when a partition heals, one of two holders stops. So `publish` is repeated whenever another node may
// have called `stop`, and the serving node's update comes last.
type publishing struct {
	due   bool
	at    time.Duration // earliest time of the next call
	fault string        // why the last call failed, or ""
}

// publishAgain is the retry delay after a failed `publish`.
const publishAgain = 10 * time.Second

// republish schedules another call of `publish`.
func (n *Node) republish(i *instance) {
	if i.state == service.Started && i.spec.Primitives[service.Publish] {
		i.serving.publish.due, i.serving.publish.at = true, 0
		n.mark(i.unit)
	}
}

// nextPublish calls a due `publish` when no other primitive runs and clients can reach the service.
func (n *Node) nextPublish(i *instance) {
	if !i.serving.publish.due || !i.spec.Primitives[service.Publish] || i.call.id != 0 || i.call.again != 0 ||
		i.state != service.Started || i.restart.due || !i.serving.ready || !i.spec.Resource() && !i.address.Announced {
		return
	}
	// Another node may be taking over, and its `publish` must come last.
	if (n.gate.goesOn || n.peers.Alone() || n.offLAN(i.unit)) && !i.spec.Resource() {
		return
	}
	if n.now.Boot < i.serving.publish.at {
		n.wakeAt(i.unit, i.serving.publish.at)
		return
	}
	i.serving.publish.due = false
	n.issueCall(i, Call{Primitive: service.Publish, Timeout: i.spec.Timeout[service.Publish], Reason: i.reason})
}

// published handles the result of `publish`.
func (n *Node) published(i *instance, r service.Result) {
	i.serving.publish.fault = ""
	if r.Outcome != service.OK {
		i.serving.publish.fault = "clients may not find the service on this node: publish " + r.Outcome.String() + ": " + r.Text
		i.serving.publish.due, i.serving.publish.at = true, n.now.Boot+publishAgain
	}
}

// nextNotification runs the queued `join`, `leave` and `failed` calls, serialized with the other primitives. Their results
// never change the state. A stop takes precedence.
func (n *Node) nextNotification(i *instance) {
	if len(i.notifications) == 0 || i.call.id != 0 || i.call.again != 0 || i.state == service.Stopping {
		return
	}
	if !i.state.Active() {
		i.notifications = nil
		return
	}
	for k, c := range i.notifications {
		if c.at > n.now.Boot {
			n.wakeAt(i.unit, c.at)
			continue
		}
		i.notifications = slices.Delete(i.notifications, k, k+1)
		n.issueCall(i, Call{Primitive: c.primitive, Timeout: i.spec.Timeout[c.primitive], Reason: i.reason, Peer: c.peer})
		return
	}
}

// notificationDone handles the result of a notification primitive. An unfinished one is requeued, so it blocks no other call.
func (n *Node) notificationDone(i *instance, c Call, r service.Result) {
	if r.Outcome == service.NotFinished {
		n.requeueNotification(i, c, n.now.Boot+max(r.Recall, 10*time.Millisecond))
		return
	}
	if c.Primitive == service.Publish {
		n.published(i, r)
		return
	}
	n.noteResult(i, c.Primitive, r)
}

// notifyPartner notifies an active instance that another node with the same service has joined or left.
func (n *Node) notifyPartner(i *instance, id routerid.ID, p service.Primitive) {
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
	c := notification{primitive: p, peer: id.String()}
	if len(i.notifications) >= coalesceAt { // a call hangs: keep only the latest notification per peer
		i.notifications = slices.DeleteFunc(i.notifications, func(x notification) bool { return x.peer == c.peer })
	}
	i.notifications = append(i.notifications, c)
	n.mark(i.unit)
}

// coalesceAt is the queue length from which notifications about the same peer are coalesced.
const coalesceAt = 64

// failed calls primitive `failed`.
func (n *Node) failed(i *instance) {
	if i.spec.Primitives[service.Failed] {
		i.notifications = append(i.notifications, notification{primitive: service.Failed})
	}
}
