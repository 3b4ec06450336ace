package setup

import (
	"crypto/ed25519"
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"time"

	"srr/internal/identity"
	"srr/internal/pki/ca"
	"srr/internal/pki/enrol"
	"srr/internal/sharedconfig"
	"srr/internal/sharedconfig/history"
)

func subject(m *history.Member) ca.Node {
	return ca.Node{Name: m.Name, RouterID: m.RouterID, IPs: []netip.Addr{m.Address().Addr()}, Invitation: m.Invitation}
}

// Found creates the CA, the certificates of the root's author, and the history. Of the root's trust it uses the voters,
// and the members without their keys. Vacant may prevent a new CA with an error. An interrupted call can be repeated.
func Found(pki string, root sharedconfig.Root, vacant func() error) error {
	t := &history.Trust{Members: slices.Clone(root.Trust.Members), Voters: root.Trust.Voters, Storage: root.Trust.Storage}
	for i := range t.Members {
		t.Members[i].TLSKey, t.Members[i].RecordKey, t.Members[i].Invitation = nil, nil, ""
		t.Members[i].Former = netip.Addr{}
	}
	self := t.Member(root.Author)
	tokens, err := enrol.Bootstrap(enrol.BootstrapOptions{Dir: pki, Cluster: root.Cluster, Self: subject(self), Vacant: vacant}, time.Now())
	if err != nil {
		return err
	}
	exists := fmt.Errorf("%s has the certificates of an existing cluster: set shared: true on all its nodes, and run srrctl cluster enable on its CA host", pki)
	if tokens == nil {
		return exists
	}
	c, err := ca.OpenActive(filepath.Join(pki, identity.DirCA))
	if err != nil {
		return err
	}
	issuer, issued := c.Certificate.Raw, c.Issued()
	c.Close()
	if slices.ContainsFunc(issued, func(e ca.Entry) bool {
		return e.Kind == identity.KindWitness || e.Kind == identity.KindNode && (e.Name != self.Name || e.RouterID != self.RouterID)
	}) {
		return exists
	}
	node, err := identity.ReadCertificates(filepath.Join(pki, identity.FileNode))
	if err != nil {
		return err
	}
	records, err := identity.ReadCertificates(filepath.Join(pki, identity.FileRecords))
	if err != nil {
		return err
	}
	self.TLSKey = node[0].RawSubjectPublicKeyInfo
	self.RecordKey, _ = records[0].PublicKey.(ed25519.PublicKey) // the CA certifies no other
	t.Authority = history.Authority{Generation: 1, Issuer: issuer, Accepted: [][]byte{issuer}}
	root.Trust = t
	return sharedconfig.Create(pki, root)
}

// Invite creates a token for a vacancy, and returns the command that redeems it at a server.
func Invite(pki string, t *history.Trust, server, name string) (string, error) {
	at, m := t.Member(server), t.Member(name)
	if at == nil || m == nil {
		return "", fmt.Errorf("create a token: %s or %s is not a member", server, name)
	}
	c, err := ca.OpenActive(filepath.Join(pki, identity.DirCA))
	if err != nil {
		return "", err
	}
	defer c.Close()
	token, err := enrol.NewToken(c, at.Peer.String(), subject(m), enrol.BootstrapTokenValidity, time.Now())
	if err != nil {
		return "", err
	}
	return "srrctl join " + token.String(), nil
}
