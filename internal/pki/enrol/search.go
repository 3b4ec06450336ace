package enrol

import (
	"errors"
	"fmt"

	"srr/internal/transport/members"
)

// Search is the result of FindIssuer. Each error is the last of its kind.
type Search struct {
	Found bool
	// Host is the member that has issued, or else the one that has returned Refusal.
	Host    string
	Refusal error           // wraps ErrFailed
	Failure error           // any other error but ErrNotCAHost
	Lacking map[string]bool // the members that have returned ErrNotCAHost
}

// FindIssuer requests a certificate at one endpoint after the other, until that succeeds. It skips the further endpoints
// of a member that does not have the CA.
func FindIssuer(candidates members.Directory, request func(members.Endpoint) error) Search {
	s := Search{Lacking: map[string]bool{}}
	for _, e := range candidates {
		if s.Lacking[e.Member] {
			continue
		}
		switch err := request(e); {
		case err == nil:
			return Search{Found: true, Host: e.Member}
		case errors.Is(err, ErrNotCAHost):
			s.Lacking[e.Member] = true
		case errors.Is(err, ErrFailed):
			s.Host = e.Member
			s.Refusal = fmt.Errorf("on %s: %w", e.Member, err)
		default:
			s.Failure = err
		}
	}
	return s
}
