package api

import "errors"

// Error is how a request failed. Client and server both use it.
type Error struct {
	Kind    string   `json:"kind"`
	Text    string   `json:"text"`
	Refusal *Refusal `json:"refusal,omitempty"` // of KindRefused
	// Needs is the least role that may, of KindForbidden for a user of a lesser one.
	Needs string `json:"needs,omitempty"`
}

// ErrorBody is the answer to a request that failed, and the last line of a
// stream that did.
type ErrorBody struct {
	Error Error `json:"error"`
}

// The kinds of errors, with the HTTP status of each.
const (
	KindInvalid   = "invalid"   // 400: the request has no meaning
	KindNotFound  = "not found" // 404: what it names does not exist
	KindRefused   = "refused"   // 409: a rule forbids it
	KindFailed    = "failed"    // 500: it was tried
	KindBusy      = "busy"      // 503: try again
	KindForbidden = "forbidden" // 401, 403: who asks may not
	// 502: the node to which it was to be carried does not answer
	KindUnreachable = "unreachable"
)

func (e *Error) Error() string { return e.Text }

// Unwrap gives the refusal, if it is one.
func (e *Error) Unwrap() error {
	if e.Refusal != nil {
		return e.Refusal
	}
	if e.Kind == KindNotFound {
		return ErrNotFound
	}
	return nil
}

// ErrNotFound is what Backend and Inspector wrap when what was named does not
// exist here.
var ErrNotFound = errors.New("not found")
