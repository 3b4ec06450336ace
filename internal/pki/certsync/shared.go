package certsync

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"time"

	"srr/internal/pki/ca"
	"srr/internal/pki/enrol"
	"srr/internal/transport/members"
)

// toleratedShared replaces tolerated in a shared cluster: after a rotation the servers first fetch the new key.
const toleratedShared = 10

// errAwaitingKey raises no alarm here, because the replication of the CA has its own.
var errAwaitingKey = errors.New("this server does not have the key of the issuing CA yet")

// attemptShared is attempt in a shared cluster. It has no CA host to locate, and no order to keep in a rotation.
func (s *Syncer) attemptShared(ctx context.Context, due bool, issuer *x509.Certificate) error {
	var own ca.NodeCertificates
	own.TLS, own.Records = s.Identity.Certificates()
	if lists := s.Identity.CRLs(); !due && ca.Current(own.TLS, issuer, lists) && ca.Current(own.Records, issuer, lists) {
		return nil
	}
	var err error
	if own.Records != nil {
		err = s.renewLocally(own)
	} else {
		err = s.renewAtVoter(ctx, issuer)
	}
	if err != nil {
		return fmt.Errorf("this member's certificates are due and cannot be renewed: %w", err)
	}
	return nil
}

func (s *Syncer) renewLocally(own ca.NodeCertificates) error {
	c, err := ca.OpenActive(s.caDir())
	if ca.Absent(err) {
		return errAwaitingKey
	}
	if err != nil {
		return err
	}
	certs, _, err := c.Renewal(own, time.Now())
	c.Close()
	if err != nil {
		return err
	}
	return s.install(certs, s.Node)
}

// renewAtVoter asks one member after the other, since any of them may be behind or have a wrong clock.
func (s *Syncer) renewAtVoter(ctx context.Context, issuer *x509.Certificate) error {
	var unusable error
	search := enrol.FindIssuer(s.others(), func(e members.Endpoint) error {
		certs, err := s.requestRenewal(ctx, e)
		if err != nil {
			return err
		}
		if certs.TLS.CheckSignatureFrom(issuer) != nil {
			return enrol.ErrNotCAHost // it still issues with a former CA
		}
		unusable = s.install(certs, e.Member)
		return unusable
	})
	if search.Found {
		return nil
	}
	return cmp.Or(unusable, search.Refusal, errNoCA)
}
