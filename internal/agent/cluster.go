package agent

// Cluster is how the agents of one service on several nodes know of each other.
type Cluster interface {
	// Peers returns the name of this node, and the instances on the others. Until heard there may be more.
	Peers(service string) (self string, peers []Peer, heard bool)
	// Share floods a text with the record of this node, in place of the last one.
	Share(service, attributes string) error
}

// Peer is the instance of a service on another node.
type Peer struct {
	Node       string
	Online     bool   // else the rest is what was heard last
	Holds      bool   // the service runs there, or has not been stopped yet
	Ready      bool   // it is stopped there, has not failed, and its node would take it
	Attributes string // what its agent shares; it comes from the network
}
