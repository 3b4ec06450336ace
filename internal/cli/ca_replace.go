//go:build linux

package cli

import (
	"fmt"
	"path/filepath"

	"github.com/spf13/cobra"

	"srr/internal/identity"
	"srr/internal/pki/ca"
)

func (a *app) caReplace() *cobra.Command {
	c := &cobra.Command{
		Use: "replace prepare|trust|activate|finish", Short: "Replace the CA while the cluster runs",
		Long: `Replaces the CA in four steps. The old CA is not needed, members keep their keys,
and no service stops. Complete each step on all members before the next one.`,
		Example: `  srrctl ca replace prepare
  srrctl ca replace trust /root/next-ca.crt
  srrctl ca replace activate
  srrctl ca replace finish`,
		Args: args("prepare|trust|activate|finish"),
		RunE: func(_ *cobra.Command, given []string) error {
			return a.usage(fmt.Errorf("no step %q: there are prepare, trust, activate and finish", given[0]))
		},
	}
	c.AddCommand(a.replacePrepare(), a.replaceTrust(), a.replaceActivate(), a.replaceFinish())
	for _, sub := range c.Commands() {
		sub.DisableFlagsInUseLine = true
		step := sub.RunE
		sub.RunE = func(cmd *cobra.Command, given []string) error {
			if err := a.unlessShared(useRotate); err != nil {
				return err
			}
			return step(cmd, given)
		}
	}
	return c
}

// stepDone prints the result of a step and the next one, unless it failed.
func (a *app) stepDone(err error, result, next string) error {
	if err == nil {
		a.print.line(text(result))
		a.print.heading("Next:")
		a.print.line(text("  " + next))
	}
	return err
}

func (a *app) replacePrepare() *cobra.Command {
	return &cobra.Command{
		Use: "prepare", Short: "Step 1, on the CA host: create the new CA",
		Long: `Creates the new CA, trusts it on this host, and writes its certificate to
next-ca.crt. It issues nothing until it is activated.`,
		Example: "  srrctl ca replace prepare",
		Args:    args(),
		RunE: func(*cobra.Command, []string) error {
			return a.stepDone(ca.Prepare(a.pki, a.Now()), "created the new CA",
				"copy "+filepath.Join(a.pki, ca.FileNext)+" to every other member, and run there: srrctl ca replace trust FILE")
		},
	}
}

func (a *app) replaceTrust() *cobra.Command {
	return &cobra.Command{
		Use: "trust FILE", Short: "Step 2, on every other member: trust the new CA",
		Long:    `Adds the new CA's certificate to ca.crt. This member then accepts both CAs.`,
		Example: "  srrctl ca replace trust /root/next-ca.crt",
		Args:    args("FILE"),
		RunE: func(_ *cobra.Command, given []string) error {
			file, err := filepath.Abs(given[0])
			if err != nil {
				return err
			}
			certs, err := identity.ReadCertificates(file)
			if err != nil {
				return err
			}
			if len(certs) != 1 {
				return fmt.Errorf("%s has %d certificates: use %s of the CA host", file, len(certs), ca.FileNext)
			}
			return a.stepDone(ca.Trust(a.pki, certs[0]), "this member trusts the old and the new CA",
				"when every member does, on the CA host: srrctl ca replace activate")
		},
	}
}

func (a *app) replaceActivate() *cobra.Command {
	return &cobra.Command{
		Use: "activate", Short: "Step 3, on the CA host: issue from the new CA",
		Long: `Activates the new CA. Each member then renews its certificates there, as soon as
all members that it reaches trust the new CA. Users need new certificates.`,
		Example: "  srrctl ca replace activate",
		Args:    args(),
		RunE: func(*cobra.Command, []string) error {
			return a.stepDone(ca.Activate(a.pki, a.Now()), "activated the new CA; members renew their certificates now",
				"issue new user certificates, back up "+a.caDir()+", and run on every member: srrctl ca replace finish")
		},
	}
}

func (a *app) replaceFinish() *cobra.Command {
	force := false
	c := &cobra.Command{
		Use: "finish [--force]", Short: "Step 4, on every member: remove the old CA",
		Long: `Removes the old CA's certificate and revocation list, and on the CA host its key.
It refuses while this member, or one that it knows, has a certificate from the old CA.`,
		Example: "  srrctl ca replace finish",
		Args:    args(),
		RunE: func(*cobra.Command, []string) error {
			return a.stepDone(ca.Finish(a.pki, force), "this member trusts only the new CA", "repeat this on every other member")
		},
	}
	c.Flags().BoolVar(&force, "force", false, "lock out other members that still have a certificate from the old CA")
	return c
}
