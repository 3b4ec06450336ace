package node

import (
	"cmp"
	"fmt"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/discovery"
)

// medium is this node's connection to the others.
type medium struct {
	up           bool
	since        time.Duration // it is up
	lostAt       time.Duration // last
	ever         bool          // up, since srrd began
	awaitedUntil time.Duration // before it is up for the first time
	fault        string        // why it is not up
	cause        string        // of that, if it is known
	refusal      string        // why it does not take the node record
	polling      string        // why it does not tell of changes by itself
}

// firstMediumWait is how long an adopted service runs on until the daemon has
// reached its medium for the first time.
const firstMediumWait = 5 * time.Second

// mediumUp begins a new incarnation: the node is a fresh one to the others.
func (n *Node) mediumUp(e discovery.Up) {
	m := &n.medium
	m.up, m.ever, m.since, m.fault, m.cause = true, true, n.now.Boot, "", ""
	n.flood.overtaken = false
	n.begin(e.OwnHighest)
}

// overtake begins again above a record of our own past that came only now: with
// the first adjacency, after the medium was up. Without a state file, and with a
// wall clock that was set back, this incarnation is lower, and nobody would
// listen. Once: who then speaks above it is somebody else with our router ID.
func (n *Node) overtake(incarnation uint64) {
	n.flood.overtaken = true
	n.begin(incarnation)
}

// begin begins an incarnation above all that was ever seen of this node.
func (n *Node) begin(highest uint64) {
	n.renumber(highest)
	n.duplicate = duplicate{}
	n.event(Event{Kind: EventNode, Subject: n.opt.Name, Detail: fmt.Sprintf("%s, incarnation %d", n.opt.words().connected, n.flood.incarnation)})
	n.medium.refusal = ""
	n.closeGate("joining")
}

// renumber floods everything again, under an incarnation above all others.
func (n *Node) renumber(highest uint64) {
	f := &n.flood
	f.incarnation = 1 + max(f.incarnation, highest)
	f.nonce = mix(n.opt.Seed ^ f.incarnation)
	f.counter, f.settled, f.node = 0, false, ownRecord{}
	for _, i := range n.instances {
		i.record.ownRecord, i.changed, i.entry.counter = ownRecord{}, true, 0
	}
	n.saveNode()
}

// why says why the medium is not up: that it refuses us is newer than its loss.
func (m *medium) why() string {
	if m.up {
		return ""
	}
	return cmp.Or(m.refusal, m.fault)
}

// mediumDown: without the medium nobody hears us, and we hear nobody.
func (n *Node) mediumDown(e discovery.Down) {
	m := &n.medium
	m.fault, m.cause = n.opt.words().lost, ""
	if e.Err != nil {
		m.cause = e.Err.Error()
		m.fault += ": " + m.cause
	}
	if m.up {
		m.lostAt = n.now.Boot
		n.event(Event{Kind: EventNode, Subject: n.opt.Name, Detail: m.fault})
	}
	m.up, m.refusal, m.polling = false, "", ""
	n.others.LoseMedium()
	n.react()
	for _, i := range n.instances {
		i.partners = nil
	}
	for _, u := range n.units {
		u.answered = map[routerid.ID]uint64{}
	}
	n.gate.close(n.opt.words().lost, 0)
	n.markAll()
}
