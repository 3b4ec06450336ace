package journey

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"srr/lab/manual"
)

const pki = "/etc/srr/pki"

// procedures are the commands of docs/unshared.md for the CA.
type procedures struct {
	backup, restore                  string
	prepare, trust, activate, finish string
}

func readProcedures(page string) (p procedures, _ error) {
	blocks, err := manual.ReadBlocks(page)
	if err != nil {
		return p, err
	}
	for title, scripts := range map[string][]*string{
		"Backing up the CA": {&p.backup},
		"Restoring the CA":  {&p.restore},
		"Replacing the CA":  {&p.prepare, &p.trust, &p.activate, &p.finish},
	} {
		if len(blocks[title]) != len(scripts) {
			return p, fmt.Errorf("%s: section %q has %d blocks of commands, not %d: restore it, or change the journey",
				page, title, len(blocks[title]), len(scripts))
		}
		for i, script := range scripts {
			*script = blocks[title][i]
		}
	}
	return p, nil
}

// loseCA backs up the CA of db1, and deletes it.
func (c *certificates) loseCA(ctx context.Context) error {
	return c.on(primary, c.backup+"rm -r "+pki+"/ca")(ctx)
}

// replaceCA replaces the CA on db1. Afterwards each member must have a certificate of the new CA, and trust no other.
func (c *certificates) replaceCA(ctx context.Context) error {
	const next = pki + "/next-ca.crt"
	if err := c.on(primary, c.prepare)(ctx); err != nil {
		return err
	}
	successor, err := c.certificates(ctx, primary, next)
	if err != nil {
		return err
	}
	return inOrder(ctx,
		c.copy(primary, next, standby, "/root/next-ca.crt"), c.on(standby, c.trust),
		c.copy(primary, next, witness, "/root/next-ca.crt"), c.on(witness, c.trust),
		c.alarmed("renewal", servers...),
		c.restart(standby), // between two steps
		c.on(primary, c.activate),
		c.eachMember(func(ctx context.Context, name string) error { return c.on(name, c.finish)(ctx) }), // the page says to repeat it
		c.eachMember(func(ctx context.Context, name string) error {
			trusted, err := c.certificates(ctx, name, pki+"/ca.crt")
			if err != nil {
				return err
			}
			if !slices.EqualFunc(trusted, successor, (*x509.Certificate).Equal) {
				return errors.New("ca.crt is not the new CA alone")
			}
			own, err := c.certificates(ctx, name, pki+"/node.crt")
			if err != nil {
				return err
			}
			return own[0].CheckSignatureFrom(successor[0])
		}))
}

// restoreOldCA revokes alice after the backup, loses the CA, restores it on the other server, and revokes bob
// there. The CRL that the restored CA signs must list both, and reach every member.
func (c *certificates) restoreOldCA(ctx context.Context) error {
	const archive = "/root/srr-ca.tar"
	return inOrder(ctx,
		c.on(primary, "srrctl ca issue user alice --role administrator; srrctl ca issue user bob --role administrator"),
		c.on(primary, c.backup),
		c.on(primary, "srrctl ca revoke user/alice"), c.revoked(1),
		c.on(primary, "rm -r "+pki+"/ca"), c.alarmed("renewal", primary),
		c.copy(primary, archive, standby, archive), c.on(standby, c.restore),
		c.on(standby, "srrctl ca revoke user/bob"), c.revoked(2))
}

// revoked waits until each member has a CRL with n entries.
func (c *certificates) revoked(n int) task {
	return c.eachMember(func(ctx context.Context, name string) error {
		lists, err := readPEM(ctx, c.hosts[name], pki+"/crl.pem", x509.ParseRevocationList)
		if err == nil && !slices.ContainsFunc(lists, func(l *x509.RevocationList) bool { return len(l.RevokedCertificateEntries) == n }) {
			err = fmt.Errorf("no CRL has %d entries", n)
		}
		return err
	})
}

// validity says which of a member's files are valid by its clock. The others have expired.
type validity struct{ certificate, crl bool }

var (
	allValid   = validity{certificate: true, crl: true}
	allExpired = validity{}
)

// dated waits until each member's files have that validity.
func (c *certificates) dated(valid validity) task {
	return c.eachMember(func(ctx context.Context, name string) error {
		own, err1 := c.certificates(ctx, name, pki+"/node.crt")
		lists, err2 := readPEM(ctx, c.hosts[name], pki+"/crl.pem", x509.ParseRevocationList)
		date, err3 := c.hosts[name].RunWith(ctx, nil, "date", "-Iseconds")
		now, err4 := time.Parse(time.RFC3339, strings.TrimSpace(date))
		if err := errors.Join(err1, err2, err3, err4); err != nil {
			return err
		}
		if from, to := own[0].NotBefore, own[0].NotAfter; now.Before(from) || now.Before(to) != valid.certificate {
			return fmt.Errorf("at %s its certificate is valid from %s to %s", now, from, to)
		}
		if slices.ContainsFunc(lists, func(l *x509.RevocationList) bool { return now.Before(l.NextUpdate) }) != valid.crl {
			return fmt.Errorf("at %s its CRL is valid until %s", now, lists[0].NextUpdate)
		}
		return nil
	})
}

func (c *certificates) certificates(ctx context.Context, name, file string) ([]*x509.Certificate, error) {
	return readPEM(ctx, c.hosts[name], file, x509.ParseCertificate)
}

// readPEM returns the blocks of a file on a host, at least one.
func readPEM[T any](ctx context.Context, h host, file string, parse func([]byte) (T, error)) (all []T, _ error) {
	text, err := h.RunWith(ctx, nil, "cat", file)
	if err != nil {
		return nil, err
	}
	for block, rest := pem.Decode([]byte(text)); block != nil; block, rest = pem.Decode(rest) {
		one, err := parse(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("parse %s: %w", file, err)
		}
		all = append(all, one)
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("%s has no PEM block", file)
	}
	return all, nil
}
