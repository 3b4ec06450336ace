package agent

// Cluster connects the agents of one service on different nodes.
type Cluster interface {
	// Peers returns the name of this node and the instances on the others. The list may be incomplete until heard is
	// true.
	Peers(service string) (self string, peers []Peer, heard bool)
	// Share floods the attributes with this node's record, replacing the previous ones.
	Share(service, attributes string) error
}

// Peer is the instance of a service on another node.
type Peer struct {
	Node       string
	Online     bool   // if false, the other fields are the last known state
	Holds      bool   // the service runs there, or has not been stopped yet
	Ready      bool   // it is stopped there, has not failed, and its node would take it
	Attributes string // shared by its agent; untrusted network input
}
