package node

import (
	"cmp"
	"fmt"
	"time"

	"srr/internal/medium"
)

// mediumState is this node's connection to the others.
type mediumState struct {
	up           bool
	since        time.Duration   // when it came up
	lostAt       time.Duration   // when it was last lost
	ospfLostAt   time.Duration   // since when the peer links stand in for ospfd; 0: they do not
	ever         bool            // it has been up since srrd started
	awaitedUntil time.Duration   // deadline for the first connection
	fault        string          // why it is not up
	cause        string          // the underlying error, if known
	refusal      string          // why it rejects the node record
	polling      string          // why it must be polled for changes
	rollCall     medium.RollCall // for the node record
	divertible   Divertible
}

// firstMediumWait is how long an adopted service runs on until the daemon has
// reached its medium for the first time.
const firstMediumWait = 5 * time.Second

// mediumUp begins a new incarnation, so the peers treat this node as restarted.
func (n *Node) mediumUp(e medium.Up) {
	m := &n.medium
	m.up, m.ever, m.since, m.fault, m.cause = true, true, n.now.Boot, "", ""
	n.flood.overtaken = false
	n.begin(e.OwnHighest)
}

// overtake begins an incarnation above a stale own record that arrived late, with the first adjacency. Without a
// state file and with a wall clock set back, the current incarnation may be lower, and the peers would ignore it.
// This happens once; any later record with a higher incarnation indicates a duplicate router ID.
func (n *Node) overtake(incarnation uint64) {
	n.flood.overtaken = true
	n.begin(incarnation)
}

// begin starts an incarnation above all known ones of this node, and closes the join gate.
func (n *Node) begin(highest uint64) {
	n.renumber(highest)
	n.duplicate = duplicate{}
	n.event(Event{Kind: EventNode, Subject: n.opt.Name, Detail: fmt.Sprintf("%s, incarnation %d", n.opt.texts().connected, n.flood.incarnation)})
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
		i.record.ownRecord = ownRecord{}
		i.entry.counter = 0
	}
	n.saveNode()
}

// why returns why the medium is down. A refusal takes precedence, since it is more recent than the loss.
func (m *mediumState) why() string {
	if m.up {
		return ""
	}
	return cmp.Or(m.refusal, m.fault)
}

// mediumDown handles the loss of the medium, after which no records are sent or received.
func (n *Node) mediumDown(e medium.Down) {
	m := &n.medium
	m.fault, m.cause = n.opt.texts().lost, ""
	if e.Err != nil {
		m.cause = e.Err.Error()
		m.fault += ": " + m.cause
	}
	if m.up {
		m.lostAt = n.now.Boot
		n.event(Event{Kind: EventNode, Subject: n.opt.Name, Detail: m.fault})
	}
	m.up, m.refusal, m.polling = false, "", ""
	m.ospfLostAt = 0
	n.peers.LoseMedium()
	n.handlePeerEvents()
	for _, i := range n.instances {
		i.partners = nil
	}
	for _, u := range n.units {
		u.contest = contest{}
	}
	n.gate.close(n.opt.texts().lost, 0)
	n.markAll()
}
