package opaque

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"srr/internal/medium"
	"srr/internal/medium/signed"
)

// Signatures holds the signature mode and the authority, which is required unless the mode is off.
type Signatures struct {
	Mode      signed.Mode
	Authority signed.Authority
}

// Check returns an error if the settings are unusable.
func (s *Signatures) Check() error {
	if s.Mode != signed.Off && (s.Authority == nil || s.Authority.Signer() == nil) {
		return errors.New("signatures are enabled, but this node has no key to sign records")
	}
	return nil
}

// Sign changes how records are signed and verified. A new pointer takes effect with the next Step: all records are
// verified again, and re-originated if necessary.
func (c *Core) Sign(s *Signatures) { c.signing = s }

// encode returns a record as it is flooded.
func (c *Core) encode(r *medium.Record) ([]byte, error) {
	b, err := c.o.Codec.Encode(r)
	if err != nil || c.signing.Mode == signed.Off {
		return b, err
	}
	s := c.signing.Authority.Signer()
	return medium.Sign(b, medium.KeyIDOf(s.Public), s.Sign)
}

// fresh returns the records that may be flooded.
func (c *Core) fresh() []medium.Record {
	past := func(r medium.Record) bool { return r.Version.Incarnation <= c.floor }
	fresh := c.wanted
	if slices.ContainsFunc(fresh, past) {
		fresh = slices.DeleteFunc(slices.Clone(fresh), past)
	}
	return c.withCertificate(slices.Clip(fresh))
}

// withCertificate adds the certificate of this node's key to the flooded records, under the incarnation of the rest,
// and once more with each new one.
func (c *Core) withCertificate(records []medium.Record) []medium.Record {
	signing := c.signing
	if signing.Mode == signed.Off {
		return records
	}
	for _, r := range records {
		if r.Node != nil {
			r.Node, r.Certificate = nil, signing.Authority.Signer().Certificate
			r.Version.Counter = signing.Authority.Version() + 1
			return append(records, r)
		}
	}
	return records
}

// renew applies new certificates, CRLs and modes: all records are verified again, and own records are re-originated if
// the key has changed.
func (c *Core) renew(now time.Time) error {
	t := c.db.trust
	before := t.own
	events, changed := t.renew(c.signing)
	if !changed {
		return nil
	}
	c.emit(events...)
	if err := c.checkOwnCertificate(); err != nil {
		return err
	}
	c.nextAudit = time.Time{}
	if t.own != before {
		c.outbox.repeat() // nodes that join later learn only the new key
	}
	c.accept(now)
	return nil
}

// checkOwnCertificate returns an error if nodes that require signatures would reject this node. It must not run
// services then, because the others take them over: the medium counts as down.
func (c *Core) checkOwnCertificate() error {
	signing := c.signing
	if signing.Mode != signed.Require {
		return nil
	}
	if _, _, err := signing.Authority.Certify(signing.Authority.Signer().Certificate); err != nil {
		return refusal{fmt.Errorf("no other node trusts this one: its certificate for records: %w", err)}
	}
	return nil
}

// ofCertificate reports whether an event concerns a certificate record, which is internal to the medium.
func ofCertificate(e medium.Event) bool {
	switch e := e.(type) {
	case medium.Seen:
		return e.Record.Certificate != nil
	case medium.Gone:
		return e.Key.OfCertificate()
	case medium.Refused:
		return e.Key.OfCertificate() // the node record is refused too, and is reported
	}
	return false
}

// repeat re-originates all records, even if unchanged.
func (o *outbox) repeat() {
	for k, s := range o.sent {
		s.version = medium.Version{}
		o.recheck(k)
	}
}
