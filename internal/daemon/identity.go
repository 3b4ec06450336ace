package daemon

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/discovery/direct"
	ospfmedium "srr/internal/discovery/ospf"
	"srr/internal/discovery/signed"
	"srr/internal/identity"
)

// openIdentity reads this node's certificates. There may be none, and they may
// come later.
func (d *Daemon) openIdentity() {
	d.identity = identity.New(identity.StoreOptions{
		Dir: d.cfg.Paths.PKI, Cluster: d.cfg.Cluster, Node: d.cfg.Name, RouterID: d.cfg.RouterID,
		Rules: d.cfg.Access, Remember: true, Log: d.log,
	})
	if err := d.identity.Reload(); err != nil && !errors.Is(err, identity.ErrNoPKI) {
		d.log.Error("the certificates cannot be used; they are reloaded when the files change", "err", err)
	}
}

// CheckIdentity says what this host's certificates have to say against a
// configuration that is right by itself.
func CheckIdentity(path string) error {
	c, err := config.Load(path, nil)
	if err != nil {
		return err
	}
	s := identity.New(identity.StoreOptions{Dir: c.Paths.PKI, Cluster: c.Cluster, Node: c.Name, RouterID: c.RouterID})
	if err := s.Reload(); err != nil && !errors.Is(err, identity.ErrNoPKI) {
		return err
	}
	if len(c.Quorum.Voters) > 0 || c.Direct {
		if err := lostFile(c.Paths.PKI); err != nil {
			return err
		}
	}
	if len(c.Quorum.Voters) > 0 && !s.HasNodeCertificate() {
		return fmt.Errorf("quorum: this node has no certificate for the quorum protocol (%s): enroll it with srrctl join, using a token from srrctl token %s",
			filepath.Join(c.Paths.PKI, identity.FileNode), c.Name)
	}
	if c.Direct && !s.HasNodeCertificate() {
		return fmt.Errorf("peers: this node has no certificate to connect to its peers (%s): %s", filepath.Join(c.Paths.PKI, identity.FileNode), direct.HowToEnrol)
	}
	return canSign(c, s)
}

// lostFile tells a member that has lost a certificate from a host that was never enrolled: it cannot enrol
// again while it has a key.
func lostFile(pki string) error {
	missing := func(name string) bool {
		_, err := os.Stat(filepath.Join(pki, name))
		return errors.Is(err, fs.ErrNotExist)
	}
	for _, name := range []string{identity.FileCA, identity.FileNode} {
		if missing(name) && !missing(identity.FileNodeKey) {
			return fmt.Errorf("%s is missing: see docs/security.md, \"Damaged files\"", filepath.Join(pki, name))
		}
	}
	return nil
}

// canSign refuses a configuration under which the others would not believe this
// node, and run what it runs.
func canSign(c *config.Config, s *identity.Store) error {
	if c.Medium.Signatures == signed.Off || s.Signer() != nil {
		return nil
	}
	err := s.Reload() // why not; and perhaps it is there by now
	if err == nil && s.Signer() != nil {
		return nil
	}
	return errors.Join(fmt.Errorf("medium.signatures: this node has no certificate to sign records (%s): enroll it with srrctl join and a token, "+
		"or run on the CA host: srrctl ca issue node %s --router-id %s",
		filepath.Join(c.Paths.PKI, identity.FileRecords), c.Name, c.RouterID), err)
}

func (d *Daemon) signatures(c *config.Config) ospfmedium.Signatures {
	return ospfmedium.Signatures{Mode: c.Medium.Signatures, Authority: d.identity}
}

// adoptIdentity takes over what a reload changes.
func (d *Daemon) adoptIdentity(next *config.Config) error {
	if err := canSign(next, d.identity); err != nil {
		return err
	}
	if m, signs := d.medium.(*ospfmedium.Medium); signs && next.Medium.Signatures != d.cfg.Medium.Signatures {
		if err := m.SetSignatures(d.signatures(next)); err != nil {
			return err
		}
	}
	d.identity.SetRules(next.Access)
	return nil
}

// certificateAlarms are what will stop working soon, or did.
func (d *Daemon) certificateAlarms(now time.Time) (out []api.Alarm) {
	for _, w := range d.identity.Warnings(now) {
		a := api.Alarm{Text: w.Subject + " " + w.Text, Advice: w.Advice}
		if !now.Before(w.At) {
			a.Severity = api.Critical
		}
		out = append(out, api.NewAlarm(alarm.Certificate, a))
	}
	if len(out) == 0 && !d.identity.HasNodeCertificate() { // to the store, a file that was missing at the start is no damage
		if err := lostFile(d.cfg.Paths.PKI); err != nil {
			out = append(out, api.NewAlarm(alarm.Certificate, api.Alarm{Text: err.Error()}))
		}
	}
	return out
}
