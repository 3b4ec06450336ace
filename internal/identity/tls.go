package identity

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"srr/internal/base/routerid"
)

// Sentinels of User.
var (
	// ErrNoCertificate means that the client is anonymous.
	ErrNoCertificate = errors.New("no certificate was presented")
	// ErrNotAdmitted means that the certificate is valid, but not that of an authorized user.
	ErrNotAdmitted = errors.New("the holder of this certificate is not authorized: issue a certificate with srrctl ca issue user NAME --role ROLE, " +
		"or add a rule under access.users")
)

// ServerTLS returns this node's server configuration: TLS 1.3 with an optional client certificate, which must be valid
// if presented. Protocols are ALPN names in order of preference; the default is HTTP/1.1. New connections use reloaded
// files at once.
//
// Session resumption is disabled: it would skip the client's certificate, so a revoked one could survive in a ticket.
func (s *Store) ServerTLS(protocols ...string) *tls.Config {
	if len(protocols) == 0 {
		protocols = []string{"http/1.1"}
	}
	one := func(*tls.ClientHelloInfo) (*tls.Config, error) {
		m := s.current.Load()
		if m.node == nil {
			return nil, fmt.Errorf("%s is missing: %s", s.path(FileNode), s.o.howToIssue())
		}
		c := s.tls()
		c.NextProtos = protocols
		c.Certificates = []tls.Certificate{*m.node}
		c.ClientAuth = tls.RequestClientCert // verified by this package, not by crypto/tls
		c.ClientCAs = pool(append(m.cluster[:len(m.cluster):len(m.cluster)], m.users...))
		c.VerifyConnection = s.acceptClient
		return c, nil
	}
	c := s.tls()
	c.NextProtos = protocols
	c.GetConfigForClient = one
	return c
}

func (s *Store) tls() *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS13, SessionTicketsDisabled: true}
}

// acceptClient refuses a bad certificate in the handshake.
func (s *Store) acceptClient(state tls.ConnectionState) error {
	if len(state.PeerCertificates) == 0 {
		return nil
	}
	_, err := s.current.Load().verify(state.PeerCertificates, x509.ExtKeyUsageClientAuth, time.Now())
	return err
}

// ClientTLS returns the configuration for a connection to another node: TLS 1.3 with this node's certificate. The
// server must be this cluster's node with that router ID, or its console. Names cannot be trusted here: they come from
// records, in which a node may claim any name.
func (s *Store) ClientTLS(node routerid.ID) *tls.Config {
	return s.clientTLS(node.String(), func(h *Holder) error {
		switch {
		case !h.servesConsole():
			return fmt.Errorf("%s %s answered, want node %s", h.Kind, h.Name, node)
		case h.RouterID != node:
			return fmt.Errorf("node %s answered, whose certificate says %s: want %s", h.Name, h.RouterID, node)
		}
		return nil
	})
}

// ClientTLSByName is the same for a node that is known by the name in its certificate, and may be
// a witness.
func (s *Store) ClientTLSByName(node string) *tls.Config {
	return s.clientTLS(node, func(h *Holder) error {
		if h.Name != node || h.Kind != KindNode && h.Kind != KindWitness {
			return fmt.Errorf("%s %s answered, want %s", h.Kind, h.Name, node)
		}
		return nil
	})
}

func (s *Store) clientTLS(node string, check func(*Holder) error) *tls.Config {
	c := s.tls()
	c.ServerName = node
	// crypto/tls checks neither URI names nor CRLs. VerifyConnection does both.
	c.InsecureSkipVerify = true
	c.VerifyConnection = func(state tls.ConnectionState) error {
		v, err := s.current.Load().verify(s.Renewed(state).PeerCertificates, x509.ExtKeyUsageServerAuth, time.Now())
		if err != nil {
			return err
		}
		return check(&v.holder)
	}
	c.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		if m := s.current.Load(); m.node != nil {
			return m.node, nil
		}
		return nil, fmt.Errorf("%s is missing: %s", s.path(FileNode), s.o.howToIssue())
	}
	return c
}

// EnrolTLS returns the configuration for an enrolling node, which knows only the SHA-256 of the CA's certificate. The
// server must present that certificate, and be a node of its cluster.
func EnrolTLS(hash [sha256.Size]byte) *tls.Config {
	return pinnedCATLS([][sha256.Size]byte{hash}, time.Now, func(h *Holder) error {
		if !h.servesConsole() {
			return errors.New("the server is not a node")
		}
		return nil
	})
}

// FollowerTLS returns the configuration for the follower of a mirror, which knows the SHA-256 of the cluster's CAs and the
// name of the node. As between members, dates do not count: an expiry must not end the replication.
//
// key, unless empty, is as in Pins.KeyHash. It identifies the node under any CA, as it does for a member that has missed a rotation.
func FollowerTLS(hashes [][sha256.Size]byte, node, key string) *tls.Config {
	c := pinnedCATLS(hashes, func() time.Time { return time.Time{} }, func(h *Holder) error {
		if h.Kind != KindNode || h.Name != node {
			return fmt.Errorf("%s %s answered, want node %s", h.Kind, h.Name, node)
		}
		return nil
	})
	verifyByCA := c.VerifyConnection
	c.VerifyConnection = func(state tls.ConnectionState) error {
		if chain := state.PeerCertificates; len(chain) > 0 && keyHash(chain[0].RawSubjectPublicKeyInfo) == key {
			return nil
		}
		err := verifyByCA(state)
		if errors.Is(err, errOtherCA) {
			return fmt.Errorf("%w. If its CA was replaced, give this follower a new token", err)
		}
		return err
	}
	return c
}

var errOtherCA = errors.New("the server does not present the CA that the token names: " +
	"it belongs to another cluster, or the connection is being intercepted")

func pinnedCATLS(hashes [][sha256.Size]byte, now func() time.Time, check func(*Holder) error) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		// The server supplies the CA: VerifyConnection pins it by its hash.
		InsecureSkipVerify: true,
		VerifyConnection: func(state tls.ConnectionState) error {
			i := slices.IndexFunc(state.PeerCertificates, func(c *x509.Certificate) bool { return slices.Contains(hashes, sha256.Sum256(c.Raw)) })
			if i < 0 {
				return errOtherCA
			}
			ca := state.PeerCertificates[i]
			name, err := clusterOf(ca)
			if err != nil {
				return err
			}
			a := authorities{name: name, cluster: []*x509.Certificate{ca}}
			v, err := a.verify(state.PeerCertificates, x509.ExtKeyUsageServerAuth, now())
			if err != nil {
				return err
			}
			return check(&v.holder)
		},
	}
}

// User authenticates the client as a user. It verifies the certificate on each call, so that revocation and expiry
// affect open connections. The error is ErrNoCertificate, wraps ErrNotAdmitted, or describes the defect; the user is
// then Nobody.
func (s *Store) User(state tls.ConnectionState) (User, error) {
	v, err := s.client(state)
	if err != nil {
		return User{}, err
	}
	via := fmt.Sprintf("certificate %x", v.leaf.SerialNumber)
	if v.cluster && v.holder.Kind != "" {
		if v.holder.Kind == KindUser {
			return User{Name: v.holder.Name, Role: v.holder.Role, Via: via}, nil
		}
		return User{}, fmt.Errorf("%s %s is not a user: %w", v.holder.Kind, v.holder.Name, ErrNotAdmitted)
	}
	for _, r := range *s.rules.Load() {
		if r.matches(v.leaf) {
			return User{Name: r.Value, Role: r.Role, Via: via}, nil
		}
	}
	return User{}, fmt.Errorf("%.100q: %w", v.leaf.Subject, ErrNotAdmitted)
}

// Member authenticates the client as a node or witness of the cluster.
func (s *Store) Member(state tls.ConnectionState) (name string, ok bool) {
	v, err := s.client(state)
	if err != nil || v.holder.Kind != KindNode && v.holder.Kind != KindWitness {
		return "", false
	}
	return v.holder.Name, true
}

// Node authenticates the client as a node of the cluster. Witnesses are excluded: they may neither act for users nor
// report on services.
func (s *Store) Node(state tls.ConnectionState) (name string, ok bool) {
	v, err := s.client(state)
	if err != nil || v.holder.Kind != KindNode {
		return "", false
	}
	return v.holder.Name, true
}

// client verifies the client's certificate.
func (s *Store) client(state tls.ConnectionState) (verified, error) {
	if !state.HandshakeComplete {
		return verified{}, errors.New("the handshake is not complete")
	}
	return s.current.Load().verify(state.PeerCertificates, x509.ExtKeyUsageClientAuth, time.Now())
}
