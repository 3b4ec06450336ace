package enrol

import (
	"errors"
	"net/http"

	"srr/internal/pki/ca"
)

// Unfit is a role that the joining host cannot fill. Only the server knows which role a token grants, so the host
// states this in its request. It is a query parameter, because SRR 1.0.0 rejects unknown fields in the body.
type Unfit string

// The roles.
const (
	UnfitForNothing Unfit = ""
	UnfitForServer  Unfit = "server" // the host can only be a witness
	UnfitForOSPF    Unfit = "ospf"   // it cannot be a server of a cluster whose medium is ospfd
)

const unfitParameter = "unfit"

// ErrUnfit means that the token grants a role for which the host is unfit. The token remains valid.
var ErrUnfit = errors.New("the host does not meet the requirements of a server")

var errUnfit = &fault{http.StatusPreconditionFailed, ErrUnfit.Error()}

// excludes reports whether the host must not enroll as the node.
func (u Unfit) excludes(n ca.Node, ospf bool) bool {
	witness := n.RouterID == 0
	return !witness && (u == UnfitForServer || u == UnfitForOSPF && ospf)
}
