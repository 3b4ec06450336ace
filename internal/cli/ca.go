//go:build linux

package cli

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"srr/internal/base/atomicfile"
	"srr/internal/identity"
	"srr/internal/pki/ca"
)

const caLong = `The cluster's certificate authority (CA) issues certificates for members and users. It
is a directory that only root can read. srrd uses it to enroll members, renew their
certificates and sign the certificate revocation list (CRL).

In a shared cluster, "srrd init --shared" creates the CA, and every server has it. Use
these commands on any server for users' certificates, and the node commands for members.

In any other cluster, only one server has the CA: the CA host. Back it up, because without
it no certificate can be issued, renewed or revoked. See docs/unshared.md.

Except for rotate, these commands work on local files and need no daemon.`

func (a *app) authority() *cobra.Command {
	c := &cobra.Command{
		Use: "ca COMMAND", Short: "Manage the CA and the certificates of nodes and users", Long: caLong,
		Example: `  srrctl ca issue user alice --role operator
  srrctl ca list
  srrctl ca revoke user/alice`,
		Args: subcommand,
		RunE: func(cmd *cobra.Command, given []string) error {
			return a.usage(fmt.Errorf("no command %q: there are init, issue, renew, revoke, list, crl, replace and rotate", given[0]))
		},
	}
	c.PersistentFlags().StringVar(&a.pki, "dir", identity.DefaultDir, "`DIRECTORY` of certificates and keys; the CA is in its subdirectory ca")
	c.AddCommand(a.caInit(), a.caIssue(), a.caRenew(), a.caRevoke(), a.caList(), a.caCRL(), a.caReplace())
	for _, sub := range a.declared("ca") {
		c.AddCommand(online(sub))
	}
	for _, sub := range c.Commands() {
		sub.DisableFlagsInUseLine = true
	}
	return offline(c)
}

func (a *app) caDir() string { return filepath.Join(a.pki, identity.DirCA) }

// withCA opens the CA for the duration of f, so that other processes need not wait for its lock until srrctl exits.
func (a *app) withCA(f func(*ca.CA) error) error {
	c, err := ca.OpenActive(a.caDir())
	if err != nil {
		return err
	}
	defer c.Close()
	return f(c)
}

// issuing is withCA for a command that issues certificates or tokens.
func (a *app) issuing(f func(*ca.CA) error) error {
	return a.withCA(func(c *ca.CA) error {
		if err := c.CheckDates(a.Now()); err != nil {
			return err
		}
		return f(c)
	})
}

func (a *app) caInit() *cobra.Command {
	cluster := ""
	c := &cobra.Command{
		Use: "init --cluster NAME", Short: "Create the cluster's CA",
		Long: `Creates the cluster's CA in the subdirectory ca. Run it once per cluster. The CA has an
ECDSA P-256 key, is valid for 20 years, and records every certificate that it issues.`,
		Example: "  srrctl ca init --cluster shop",
		Args:    args(),
		RunE: func(*cobra.Command, []string) error {
			if cluster == "" {
				return a.usage(fmt.Errorf("init needs --cluster: the name in srr.yaml"))
			}
			if of, _, err := identity.LocalNode(a.pki); err != nil || of != "" {
				return cmp.Or(err, fmt.Errorf("%s: this host belongs to cluster %s, which has a CA; use --dir to create another CA elsewhere", a.pki, of))
			}
			c, err := ca.Create(a.caDir(), cluster, a.Now())
			if err != nil {
				return err
			}
			defer c.Close()
			if err := a.publish(c); err != nil {
				return err
			}
			a.print.line(text("created the CA of cluster " + cluster + " in " + a.caDir()))
			a.print.line(text("Back up that directory, and keep the backup secret."))
			a.print.heading("Next:")
			a.print.line(text("  srrctl ca issue node NAME --router-id ID --here     for this host"))
			a.print.line(text("  srrctl token NAME --router-id ID --server HOST:PORT for each other one"))
			a.print.line(text("  srrd init                                           in a new cluster: it writes signatures: require"))
			a.print.line(text("  In a running cluster, first set medium: {signatures: warn} on all nodes. When no"))
			a.print.line(text("  signature alarm remains, change it to require."))
			return nil
		},
	}
	c.Flags().StringVar(&cluster, "cluster", "", "`NAME` of the cluster, as in srr.yaml")
	return c
}

// publish writes the CA's certificate and its CRL into this host's directory, and keeps those of other CAs.
func (a *app) publish(c *ca.CA) error {
	dir, err := os.OpenRoot(a.pki)
	if err != nil {
		return err
	}
	defer dir.Close()
	if _, err := dir.Lstat(identity.FileCA); err != nil { // an existing file, which may list several CAs, is kept
		if err := atomicfile.WriteFile(dir, identity.FileCA, identity.EncodeCertificates(c.Certificate), 0o644); err != nil {
			return fmt.Errorf("write %s: %w", identity.FileCA, err)
		}
	}
	return c.Publish(a.Now())
}

func (a *app) caRevoke() *cobra.Command {
	return &cobra.Command{
		Use: "revoke SERIAL|node/NAME|user/NAME", Short: "Revoke certificates",
		Long: `Revokes one certificate by its serial number, which need not be in the CA's register, or
all known certificates of a member or user, and writes the CRL (crl.pem).
srrd distributes the CRL within ten seconds over the peer port, the vote port or the web
console; if the cluster has none of these, copy the file. Open connections that use a
revoked certificate are closed. A revocation cannot be undone.

The other nodes treat a revoked server as absent and start its services. The revoked
server stops them when it receives the CRL; if you can, stop srrd there first.`,
		Example: `  srrctl ca revoke user/alice
  srrctl ca revoke 4f1c0a9d33b2e871`,
		Args: args("SERIAL|node/NAME|user/NAME"),
		RunE: func(_ *cobra.Command, given []string) error {
			done, err := a.revoke(given[0])
			for _, e := range done {
				a.print.line(text(strings.TrimSpace("revoked " + e.Serial + ", " + string(e.Kind) + " " + e.Name)))
			}
			if err != nil {
				return err
			}
			if len(done) == 0 {
				a.print.line(text("the certificate was already revoked"))
			}
			a.print.line(text("wrote " + filepath.Join(a.pki, identity.FileCRLs)))
			return nil
		},
	}
}

// revoke revokes at the CA and, while that is being replaced, at the former ones too.
func (a *app) revoke(what string) ([]ca.Entry, error) {
	if _, member := ofKind(what, "node"); member {
		if err := a.unlessShared(useNodeRemove); err != nil {
			return nil, err
		}
	}
	done, err := a.revokeAt(a.caDir(), what)
	if err != nil && !errors.Is(err, ca.ErrUnknown) {
		return done, err
	}
	for _, dir := range ca.OtherDirs(a.pki) {
		more, oldErr := a.revokeAt(dir, what)
		if ca.Absent(oldErr) || errors.Is(oldErr, ca.ErrUnknown) {
			continue
		}
		if done, err = append(done, more...), oldErr; err != nil {
			break
		}
	}
	return done, err
}

func (a *app) revokeAt(dir, what string) ([]ca.Entry, error) {
	c, err := ca.OpenAccepted(dir)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	if c.OfMember(what) {
		if err := a.unlessShared(useNodeRemove); err != nil {
			return nil, err
		}
	}
	done, err := c.Revoke(what, a.Now())
	if err != nil {
		return nil, err
	}
	return done, a.publish(c)
}

func (a *app) caCRL() *cobra.Command {
	return &cobra.Command{
		Use: "crl", Short: "Sign the revocation list again",
		Long: `Signs the revocation list again, writes it to crl.pem, and prints it. A list
is valid for a year. srrd on the CA host signs it again automatically.`,
		Example: "  srrctl ca crl | ssh n2 'cat > /etc/srr/pki/crl.pem.new && mv /etc/srr/pki/crl.pem.new /etc/srr/pki/crl.pem'",
		Args:    args(),
		RunE: func(*cobra.Command, []string) error {
			return a.withCA(func(c *ca.CA) error {
				if err := a.publish(c); err != nil {
					return err
				}
				list, err := os.ReadFile(filepath.Join(a.pki, identity.FileCRLs))
				if err != nil {
					return err
				}
				_, err = a.Out.Write(list)
				return err
			})
		},
	}
}

// issued is one certificate as -o json prints it.
type issued struct {
	Serial   string    `json:"serial"`
	Kind     string    `json:"kind"`
	Name     string    `json:"name"`
	Role     string    `json:"role,omitempty"`
	RouterID string    `json:"router_id,omitempty"`
	NotAfter time.Time `json:"not_after"`
	State    string    `json:"state"`
}

func (a *app) caList() *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List all issued certificates",
		Long: `Lists the certificates that the CA has issued, newest last, with their state: good, soon
(expires within 30 days), ended (expired) or revoked.`,
		Example: `  srrctl ca list
  srrctl ca list -o json | jq -r '.[] | select(.state == "soon") | .name'`,
		Args: args(),
		RunE: func(*cobra.Command, []string) error {
			return a.withCA(func(c *ca.CA) error {
				var all []issued
				for _, e := range append(a.formerlyIssued(), c.Issued()...) {
					i := issued{Serial: e.Serial, Kind: string(e.Kind), Name: e.Name, Role: e.Role, NotAfter: e.NotAfter, State: stateOf(&e, a.Now())}
					if e.RouterID != 0 {
						i.RouterID = e.RouterID.String()
					}
					all = append(all, i)
				}
				if a.format == formatJSON {
					return writeJSON(a.Out, slices.Concat([]issued{}, all), "  ")
				}
				rows := [][]cell{head("SERIAL", "OF", "NAME", "ROLE OR ROUTER ID", "UNTIL", "STATE")}
				for _, i := range all {
					rows = append(rows, []cell{
						text(i.Serial), text(i.Kind), text(i.Name), text(cmp.Or(i.Role, i.RouterID)),
						text(i.NotAfter.In(a.Zone).Format(time.DateOnly)), in(issuedStyle[i.State], i.State),
					})
				}
				a.print.table(rows...)
				return nil
			})
		},
	}
}

var issuedStyle = map[string]style{"good": green, "soon": yellow, "ended": red, "revoked": red}

func stateOf(e *ca.Entry, now time.Time) string {
	switch {
	case !e.Revoked.IsZero():
		return "revoked"
	case !now.Before(e.NotAfter):
		return "ended"
	case !now.Before(e.NotAfter.Add(-30 * 24 * time.Hour)):
		return "soon"
	}
	return "good"
}

// ofKind returns NAME from KIND/NAME if the kind matches.
func ofKind(s, kind string) (name string, ok bool) { return strings.CutPrefix(s, kind+"/") }
