package web

import (
	"errors"

	"srr/internal/api"
	"srr/internal/console"
)

// noAnswer is the error of a request to another node that came back with nothing.
type noAnswer struct {
	node string // title
	// sent: it was to change something, and somebody was there to whom it was sent. What
	// became of it is not known.
	sent    bool
	refused bool // this node's certificate
	cause   error
}

// unanswered takes a request that changes something for sent, unless srrd says otherwise.
func unanswered(n *api.Node, changes bool, cause error) *noAnswer {
	u, told := errors.AsType[*console.NoResponseError](cause)
	return &noAnswer{n.Title(), changes && (!told || u.Sent && !u.Refused), told && u.Refused, cause}
}

func (e *noAnswer) Error() string {
	switch {
	case e.refused:
		return e.node + " rejects the connection from this node: " + e.cause.Error()
	case e.sent:
		return e.node + " did not respond, but may have executed the command: " + e.cause.Error()
	}
	return e.node + " does not answer: " + e.cause.Error()
}

func (e *noAnswer) Unwrap() error { return e.cause }
