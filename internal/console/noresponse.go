package console

import (
	"errors"

	"srr/internal/api"
	"srr/internal/console/backend"
)

// noResponseError is the error of a request to another node that got no response.
type noResponseError struct {
	node string // title
	// sent means that a state-changing request may have been delivered, so its outcome is unknown.
	sent    bool
	refused bool // the node has rejected this node's certificate
	cause   error
}

// unanswered assumes that a state-changing request was delivered, unless srrd reports otherwise.
func unanswered(n *api.Node, changes bool, cause error) *noResponseError {
	u, told := errors.AsType[*backend.NoResponseError](cause)
	return &noResponseError{n.Title(), changes && (!told || u.Sent && !u.Refused), told && u.Refused, cause}
}

func (e *noResponseError) Error() string {
	switch {
	case e.refused:
		return e.node + " rejects the connection from this node: " + e.cause.Error()
	case e.sent:
		return e.node + " did not respond, but may have executed the command: " + e.cause.Error()
	}
	return e.node + " does not answer: " + e.cause.Error()
}

func (e *noResponseError) Unwrap() error { return e.cause }
