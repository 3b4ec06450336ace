package enrol

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"srr/internal/identity"
	"srr/internal/pki/ca"
)

// BootstrapOptions describes a new cluster to its first node.
type BootstrapOptions struct {
	Dir     string // of that node's certificates
	Cluster string
	Self    ca.Node
	Server  string // HOST:PORT where the others reach it
	Others  []ca.Node
	// Vacant is called before a CA is created, and prevents that with an error.
	Vacant func() error
}

// BootstrapTokenValidity is the lifetime of the tokens that Bootstrap creates.
const BootstrapTokenValidity = 24 * time.Hour

// Bootstrap creates the CA and this node's certificates where missing, and returns a token, by name, for each other
// node that has no certificates. It may be repeated when a node is added. If this node's certificates come from a CA on
// another host, it does nothing and returns a nil map.
func Bootstrap(f BootstrapOptions, now time.Time) (map[string]Token, error) {
	of, holder, err := identity.LocalNode(f.Dir)
	if err != nil {
		return nil, err
	}
	if of != "" && of != f.Cluster {
		return nil, fmt.Errorf("%s has the certificates of cluster %s, not of %s: move them away, or name that cluster", f.Dir, of, f.Cluster)
	}
	dir := filepath.Join(f.Dir, identity.DirCA)
	c, err := ca.OpenActive(dir)
	if none := errors.Is(err, ca.ErrNone); none && of != "" {
		return nil, nil
	} else if none {
		if err := f.Vacant(); err != nil {
			return nil, err
		}
		c, err = ca.Create(dir, f.Cluster, now)
	}
	if err != nil {
		return nil, err
	}
	defer c.Close()
	if holder.Name == "" {
		if err := certifySelf(c, f, now); err != nil {
			return nil, err
		}
	}
	tokens := map[string]Token{}
	for _, n := range f.Others {
		if slices.ContainsFunc(c.Issued(), func(e ca.Entry) bool {
			return e.Kind == identity.KindNode && e.Name == n.Name && e.RouterID == n.RouterID && e.Revoked.IsZero() && now.Before(e.NotAfter)
		}) {
			continue
		}
		tokens[n.Name], err = NewToken(c, f.Server, n, BootstrapTokenValidity, now)
		if err != nil {
			return nil, err
		}
	}
	return tokens, nil
}

func certifySelf(c *ca.CA, f BootstrapOptions, now time.Time) error {
	keys, err := ca.NewPrivateKeys()
	if err != nil {
		return err
	}
	certs, err := c.IssueNode(f.Self, keys.Public(), ca.ValidNode, now)
	if err != nil {
		return err
	}
	list, err := c.CRL(now)
	if err != nil {
		return err
	}
	return ca.WriteNode(f.Dir, c.Certificate, list, certs, &keys)
}
