package certsync

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"srr/internal/base/atomicfile"
	"srr/internal/base/clock"
	"srr/internal/identity"
	"srr/internal/pki/ca"
	"srr/internal/pki/enrol"
	"srr/internal/transport/members"
)

const (
	// probeInterval is how often the CA is asked although nothing is due, so that its loss shows early.
	probeInterval = time.Minute
	// searchInterval replaces it while no member is known to have the CA.
	searchInterval = 10 * time.Minute
	// urgentInterval is the longest pause while a certificate is invalid, or the CA is being replaced.
	urgentInterval = 4 * time.Second
	// awayLimit is how long the CA host may be unreachable without an alarm: longer than a reboot.
	awayLimit = 10 * time.Minute
	// tolerated is the number of failures in a row, a second or two apart, that raise no alarm.
	tolerated = 2
)

var (
	errNoCA     = errors.New("no reachable member has the CA")
	errHostAway = errors.New("the CA host is unreachable")
	errOffline  = errors.New("no member is known to have the CA")
)

// situation is the local state whose change makes an attempt due at once.
type situation struct {
	version            uint64
	due, invalid, host bool
}

func (s *Syncer) situation(now time.Time) situation {
	due, left := s.Identity.RenewalDue(now)
	own, _ := s.Identity.Certificates()
	return situation{s.Identity.Version(), due, due && (left <= 0 || now.Before(own.NotBefore)), ca.Stamp(s.caDir()) != ""}
}

// keepRenewed renews this member's certificates when they are due or from a CA that is being replaced.
// Otherwise it verifies that a renewal would succeed.
func (s *Syncer) keepRenewed(ctx context.Context) {
	report := s.reporter("certificates")
	var (
		last            situation
		next, succeeded = time.Time{}, time.Now()
		failures        int
	)
	for range clock.Every(ctx, tick) {
		if own, _ := s.Identity.Certificates(); own == nil || s.Identity.Revoked() {
			report(nil) // the store has its own warning
			continue
		}
		now := time.Now()
		is := s.situation(now)
		if is == last && now.Before(next) {
			continue
		}
		last = is
		var err error
		successor, issuer := s.successor(), s.Identity.Issuer()
		if issuer != nil {
			err = s.attemptShared(ctx, is.due, issuer)
		} else {
			err = s.attempt(ctx, is.due, successor)
		}
		pause := probeInterval
		failures++
		switch {
		case ctx.Err() != nil:
			return
		case err == nil:
			failures, succeeded = 0, now
			report(nil)
		case errors.Is(err, errAwaitingKey):
			failures, pause = 0, tick
			report(nil)
		case issuer != nil:
			pause = urgentInterval
			if failures > toleratedShared {
				pause = probeInterval
				report(err)
			}
		case errors.Is(err, errOffline):
			pause = min(tick<<min(2*failures, 10), searchInterval)
			report(nil)
		default:
			pause = min(tick<<min(failures-1, 6), probeInterval)
			if is.invalid || successor != nil {
				pause = min(pause, urgentInterval)
			}
			rebooting := errors.Is(err, errHostAway) && !is.due && successor == nil && now.Sub(succeeded) < awayLimit
			if failures > tolerated && !rebooting {
				report(err)
			}
		}
		next = now.Add(pause - tick/2)
	}
}

// successor returns the CA that replaces the issuer of this member's certificates; nil: none does.
func (s *Syncer) successor() *x509.Certificate {
	speak, sign := s.Identity.Certificates()
	next := ca.Next(s.Dir)
	if next == nil || speak.CheckSignatureFrom(next) == nil && (sign == nil || sign.CheckSignatureFrom(next) == nil) {
		return nil
	}
	return next
}

// attempt asks the CA once, and installs the result if the present certificates are due or have a successor.
func (s *Syncer) attempt(ctx context.Context, due bool, successor *x509.Certificate) error {
	if successor != nil {
		if !ca.SignedAny(successor, s.Identity.CRLs()) {
			if !due {
				return errors.New("the CA is being replaced: when every member trusts the new one, run srrctl ca replace activate on its host")
			}
		} else if node := s.distrusting(ctx, successor); node != "" {
			return fmt.Errorf("the CA is being replaced, and %s does not trust the new one yet: run srrctl ca replace trust there", node)
		}
	}
	known := ca.Host(s.Dir)
	certs, host, err := s.obtain(ctx, known)
	if host != "" && host != known {
		s.recordHost(host)
	}
	if !due && successor == nil {
		if err != nil && host == "" && known == "" {
			return errOffline
		}
		if err != nil {
			return fmt.Errorf("this member's certificates could not be renewed if they were due: %w", err)
		}
		return nil
	}
	if err == nil {
		err = s.install(certs, host)
	}
	if err != nil {
		return fmt.Errorf("this member's certificates are due and cannot be renewed: %w", err)
	}
	return nil
}

func (s *Syncer) install(certs ca.NodeCertificates, host string) error {
	if speak, sign := s.Identity.Certificates(); speak.Equal(certs.TLS) && sign.Equal(certs.Records) {
		return fmt.Errorf("the CA on %s considers them current: compare the clocks of both hosts", host)
	}
	if err := s.Identity.Renew(certs.TLS, certs.Records); err != nil {
		return err
	}
	s.Log.Info("this node's certificates were renewed", "node", host, "until", certs.TLS.NotAfter.UTC().Format(time.DateOnly))
	return nil
}

// distrusting names a reachable member that would refuse a certificate of a CA; "": there is none.
// A member stores the CRL of a CA only if it trusts that CA.
func (s *Syncer) distrusting(ctx context.Context, successor *x509.Certificate) string {
	for _, e := range s.others() {
		limited, cancel := context.WithTimeout(ctx, requestTimeout)
		text, err := s.fetch(limited, e, e.TLS(s.Identity))
		cancel()
		if lists, _ := identity.ParseCRLs(text); err == nil && !ca.SignedAny(successor, lists) {
			return e.Member
		}
	}
	return ""
}

// obtain gets current certificates from the CA, and returns its host if that was found. The CA host uses its own
// files, so it depends neither on a port nor on a valid certificate.
func (s *Syncer) obtain(ctx context.Context, known string) (certs ca.NodeCertificates, host string, err error) {
	c, err := ca.OpenActive(s.caDir())
	if ca.Absent(err) {
		return s.obtainRemotely(ctx, known)
	}
	if err != nil {
		return certs, s.Node, err
	}
	defer c.Close()
	certs.TLS, certs.Records = s.Identity.Certificates()
	certs, _, err = c.Renewal(certs, time.Now())
	return certs, s.Node, err
}

// obtainRemotely asks the known CA host first.
func (s *Syncer) obtainRemotely(ctx context.Context, known string) (certs ca.NodeCertificates, host string, err error) {
	others := s.others()
	search := enrol.FindIssuer(slices.Concat(others.Of(known), others.Without(known)), func(e members.Endpoint) (err error) {
		certs, err = s.requestRenewal(ctx, e)
		return err
	})
	switch {
	case search.Found:
		return certs, search.Host, nil
	case search.Refusal != nil:
		err = search.Refusal
	case known == "":
		err = errNoCA
	case known == s.Node || search.Lacking[known]:
		err = fmt.Errorf("%w, which was on %s: restore it", errNoCA, known)
	default:
		err = fmt.Errorf("%w (%s), or refuses this member", errHostAway, known)
	}
	return ca.NodeCertificates{}, search.Host, err
}

func (s *Syncer) requestRenewal(ctx context.Context, e members.Endpoint) (ca.NodeCertificates, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	certs, err := enrol.RequestRenewal(ctx, s.Network, s.Identity, e)
	if err != nil && !errors.Is(err, enrol.ErrNotCAHost) {
		s.Log.Debug("cannot request a renewal", "node", e.Member, "err", err)
	}
	return certs, err
}

func (s *Syncer) recordHost(name string) {
	root, err := os.OpenRoot(s.Dir)
	if err == nil {
		defer root.Close()
		err = atomicfile.WriteFile(root, ca.FileHost, []byte(name+"\n"), 0o644)
	}
	if err != nil { // the store warns of a directory that is not writable
		s.Log.Debug("cannot record the CA host", "err", err)
	}
}
