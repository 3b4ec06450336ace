package api

import "errors"

// Error describes a failed request. Both client and server use it.
type Error struct {
	Kind    string   `json:"kind"`
	Text    string   `json:"text"`
	Refusal *Refusal `json:"refusal,omitempty"` // set for KindRefused
	// Needs is the minimum role required; set for KindForbidden if the user's role is too low.
	Needs string `json:"needs,omitempty"`
}

// ErrorBody is the response to a failed request, and the last line of a failed stream.
type ErrorBody struct {
	Error Error `json:"error"`
}

// The kinds of errors, with the HTTP status of each.
const (
	KindInvalid   = "invalid"   // 400: the request is malformed
	KindNotFound  = "not found" // 404: the named object does not exist
	KindRefused   = "refused"   // 409: a rule forbids it
	KindFailed    = "failed"    // 500: the operation was attempted and failed
	KindBusy      = "busy"      // 503: try again
	KindForbidden = "forbidden" // 401, 403: the caller lacks permission
	// 502: the node to which the request was forwarded does not respond
	KindUnreachable = "unreachable"
)

func (e *Error) Error() string { return e.Text }

// Unwrap returns the refusal or ErrNotFound, if the error is one of them.
func (e *Error) Unwrap() error {
	if e.Refusal != nil {
		return e.Refusal
	}
	if e.Kind == KindNotFound {
		return ErrNotFound
	}
	return nil
}

// ErrNotFound is wrapped by errors about a named object that does not exist on this node.
var ErrNotFound = errors.New("not found")
