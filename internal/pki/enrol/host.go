package enrol

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"srr/internal/pki/ca"
)

// Host is what a joining host states about itself. Only the server knows which member a token is for, so it refuses an
// unsuitable host, and leaves the token valid. These are query parameters, because SRR 1.0.0 rejects unknown fields in the body.
type Host struct {
	Unfit Unfit
	Name  string // of the member in its existing srr.yaml; "": it can be any
}

// Unfit is a role that the joining host cannot fill.
type Unfit string

// The roles.
const (
	UnfitForNothing Unfit = ""
	UnfitForServer  Unfit = "server" // the host can only be a witness
	UnfitForOSPF    Unfit = "ospf"   // it cannot be a server of a cluster whose medium is ospfd
)

func (h Host) query() string {
	q := url.Values{}
	for key, value := range map[string]string{"unfit": string(h.Unfit), "name": h.Name} {
		if value != "" {
			q.Set(key, value)
		}
	}
	return q.Encode()
}

func hostOf(q url.Values) Host { return Host{Unfit: Unfit(q.Get("unfit")), Name: q.Get("name")} }

// ErrUnfit means that the token grants a role for which the host is unfit. The token remains valid.
var ErrUnfit = errors.New("the host does not meet the requirements of a server")

var errUnfit = &fault{http.StatusPreconditionFailed, ErrUnfit.Error()}

// check returns why the host must not enroll as the node, or nil.
func (h Host) check(n ca.Node, ospf bool) error {
	isServer := n.RouterID != 0
	isUnfit := h.Unfit == UnfitForServer || h.Unfit == UnfitForOSPF && ospf
	switch {
	case isServer && isUnfit:
		return errUnfit
	case h.Name != "" && h.Name != n.Name:
		return &fault{http.StatusConflict, fmt.Sprintf("the token is for %s, but the srr.yaml of this host has the name %.64q; "+
			"the token is still valid: use it on the right host, or on a clone move away srr.yaml and /var/lib/srr", n.Name, h.Name)}
	}
	return nil
}
