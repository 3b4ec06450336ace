package crm

import "slices"

// Operations that agents are notified of, in the order of a Pacemaker transition.
const (
	Demote  = "demote"
	Stop    = "stop"
	Start   = "start"
	Promote = "promote"
)

// Event is an operation on the instance of one node.
type Event struct {
	Operation string
	On        Node // as it is afterwards
}

// Notified is the cluster as far as an agent has been notified of it.
type Notified map[string]Node

// Baseline is the state that an instance starts with: it is not notified of earlier operations.
func (c *Cluster) Baseline() Notified {
	known := Notified{}
	for _, n := range c.Nodes {
		known[n.Name] = n
	}
	return known
}

// Term returns the term of the latest promotion.
func (c *Cluster) Term() (term int64) {
	for _, n := range c.Nodes {
		term = max(term, n.Term)
	}
	return term
}

// Next is the first operation of another node that the agent has not been notified of. With takeover,
// this node is about to be promoted.
//
// A primary that is merely out of reach is not reported as demoted until it has a successor: agents
// discard their replication position on that notification. A promotion that has come and gone
// unnoticed is still reported, so that the replica fetches what was written there.
func (c *Cluster) Next(known Notified, takeover bool) (Event, bool) {
	succeeded := takeover || slices.ContainsFunc(c.Nodes, func(n Node) bool { return n.Promoted })
	for _, operation := range []string{Demote, Stop, Start, Promote} {
		for _, n := range c.Nodes {
			was, due := known[n.Name], false
			switch operation {
			case Demote:
				due = was.Promoted && !n.Promoted && (n.Ready || succeeded)
			case Stop:
				due = !was.Promoted && was.Life != 0 && was.Life != n.Life
			case Start:
				due = !was.Promoted && was.Life == 0 && n.Life != 0
			case Promote:
				missed := n.Term > was.Term && n.Term == c.Term() && n.Online && (takeover || n.Ready && !succeeded)
				due = !was.Promoted && (n.Promoted || missed)
			}
			if due && n.Name != c.Self {
				return Event{operation, n}, true
			}
		}
	}
	return Event{}, false
}

// Apply records that the agent has been notified.
func (known Notified) Apply(e Event) {
	n := known[e.On.Name]
	n.Name = e.On.Name
	switch e.Operation {
	case Demote, Promote:
		n.Promoted, n.Term = e.Operation == Promote, e.On.Term
	case Stop:
		n.Online, n.Life = false, 0
	case Start:
		n.Online, n.Life, n.Term = true, e.On.Life, e.On.Term
	}
	known[n.Name] = n
}
