package certsync

import (
	"context"
	"errors"
	"fmt"
	"time"

	"srr/internal/base/clock"
	"srr/internal/pki/ca"
)

// signRetry is the pause after the CA could not be used.
const signRetry = 10 * time.Second

// keepCRLSigned has the CA, if it is on this host, sign its CRL before that expires, and whenever the CRLs
// and the register differ, as after a restore.
func (s *Syncer) keepCRLSigned(ctx context.Context) {
	report := s.reporter("crl")
	var (
		stamp   string
		version uint64
		next    time.Time
	)
	for range clock.Every(ctx, tick) {
		now, current := time.Now(), ca.Stamp(s.caDir())
		if current == "" || !s.Identity.HasNodeCertificate() {
			stamp = ""
			report(nil)
			continue
		}
		if current == stamp && version == s.Identity.Version() && now.Before(next) {
			continue
		}
		stamp, version = current, s.Identity.Version()
		var err error
		if next, err = s.signCRL(now); err != nil {
			next, err = now.Add(signRetry), fmt.Errorf("the CA on this host cannot sign its CRL: %w", err)
		}
		if rotating := ca.Absent(err) && s.Identity.Pinned(); !rotating && !errors.Is(err, ca.ErrBusy) {
			report(err)
		}
	}
}

// signCRL signs the CRL if that is due, and returns when it is due next.
func (s *Syncer) signCRL(now time.Time) (time.Time, error) {
	c, err := ca.OpenAccepted(s.caDir())
	if err != nil {
		return time.Time{}, err
	}
	defer c.Close()
	if next := c.PublishBy(); now.Before(next) {
		return next, nil
	}
	if err := c.Publish(now); err != nil {
		return time.Time{}, err
	}
	s.Log.Info("signed the certificate revocation list again")
	return c.PublishBy(), nil
}
