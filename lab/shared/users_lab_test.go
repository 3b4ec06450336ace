//go:build lab

package shared

import (
	"fmt"
	"os"
	"strings"
	"time"

	"srr/internal/identity"
	"srr/internal/pki/ca"
	"srr/lab/labtest"
)

func (b *bed) userFile(name string) string { return b.Lab.Path("cl", name+".pem") }

// issueUser issues a viewer on a host, as soon as that has the key of the CA.
func (b *bed) issueUser(host, name string) {
	b.Helper()
	b.awaitSuccess(host, "ca", "--dir", b.pki(host), "issue", "user", name, "--role", "viewer", "--pem", b.userFile(name))
}

func (b *bed) revokeUser(host, name string) {
	b.Helper()
	b.run(host, "ca", "--dir", b.pki(host), "revoke", "user/"+name)
}

// logIn runs a command as a user at the console of a host.
func (b *bed) logIn(host, user string) error {
	n, err := b.Lab.Topology().Node(host)
	b.Must(err)
	_, err = b.Lab.Exec(b.Ctx, host, labtest.Built("srrctl"), "--server", n.RouterID.String()+":8443", "--cert", b.userFile(user), "--ca", b.pki(host, identity.FileCA), "nodes")
	return err
}

func (b *bed) awaitAccepted(user string, hosts ...string) {
	b.Helper()
	for _, host := range hosts {
		b.Retry(host+" to accept "+user, func() error { return b.logIn(host, user) })
	}
}

func (b *bed) awaitRevoked(user string, hosts ...string) {
	b.Helper()
	for _, host := range hosts {
		b.EventuallyClear(host+" to reject "+user, func() string {
			if err := b.logIn(host, user); err == nil || !strings.Contains(err.Error(), "revoked") {
				return fmt.Sprint("the result is ", err)
			}
			return ""
		})
	}
}

// misdated issues certificates for a host's keys as a CA would whose clock is off by some years. install writes them.
func (b *bed) misdated(host string, years int) (install func()) {
	b.Helper()
	var authority *ca.CA
	b.Retry("the CA", func() (err error) { authority, err = ca.Open(b.pki(n1, identity.DirCA)); return err })
	defer authority.Close()
	certs, err := authority.RenewNode(host, ca.ValidNode, time.Now().AddDate(years, 0, 0))
	b.Must(err)
	dir := b.TempDir()
	list, err := authority.CRL(time.Now())
	b.Must(err)
	b.Must(ca.WriteNode(dir, authority.Certificate, list, certs, nil))
	return func() {
		for _, name := range []string{identity.FileNode, identity.FileRecords} {
			text, err := os.ReadFile(dir + "/" + name)
			b.Must(err, os.WriteFile(b.pki(host, name+".new"), text, 0o644), os.Rename(b.pki(host, name+".new"), b.pki(host, name)))
		}
	}
}

// awaitRenewed waits until the certificates of the hosts are valid now.
func (b *bed) awaitRenewed(hosts ...string) {
	b.Helper()
	for _, host := range hosts {
		for _, name := range []string{identity.FileNode, identity.FileRecords} {
			b.Eventually("the renewal of "+name+" on "+host, func() bool { return b.isValid(host, name) })
		}
	}
}

func (b *bed) isValid(host, file string) bool {
	b.Helper()
	certs, err := identity.ReadCertificates(b.pki(host, file))
	b.Must(err)
	return time.Now().After(certs[0].NotBefore) && time.Now().Before(certs[0].NotAfter)
}
