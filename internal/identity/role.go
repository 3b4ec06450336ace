// Package identity authenticates and authorizes users, by a client certificate or a token, and nodes, by certificates
// of the cluster's CA.
package identity

import "fmt"

// Role is a user's level of access. Each role includes the preceding ones.
type Role uint8

// Nobody is the zero value and may do nothing.
const (
	Nobody        Role = iota
	Viewer             // sees everything but secrets
	Operator           // also controls services and nodes: every verb of srrctl
	Administrator      // also changes configuration, certificates and routing daemons
)

var roleNames = [...]string{Nobody: "nobody", Viewer: "viewer", Operator: "operator", Administrator: "administrator"}

func (r Role) String() string {
	if int(r) < len(roleNames) {
		return roleNames[r]
	}
	return fmt.Sprintf("role %d", uint8(r))
}

// ParseRole parses an assignable role.
func ParseRole(s string) (Role, error) {
	for r := Viewer; int(r) < len(roleNames); r++ {
		if roleNames[r] == s {
			return r, nil
		}
	}
	return Nobody, fmt.Errorf("%q is not a role: viewer, operator or administrator", s)
}

// User is an authenticated user.
type User struct {
	Name string // from the certificate or the token, as logs and the audit trail show it
	Role Role
	Via  string // "certificate SERIAL" or "session ID, token by NAME", after "node NAME" if the request was forwarded
	// Token is set if the user has a session from a one-time token instead of a certificate.
	Token bool
	// Node has forwarded the request on the user's behalf; "": the user connected directly.
	Node string
	// Teller is the node that has replicated the session here; "": it began here, or there is none.
	Teller string
}
