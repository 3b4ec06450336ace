//go:build linux

package cli

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"srr/internal/identity"
	"srr/internal/pki/enrol"
	"srr/internal/sharedconfig"
	"srr/internal/sharedconfig/history"
	"srr/internal/sharedconfig/setup"
)

func (a *app) clusterRestore() *cobra.Command {
	var host memberFlags
	var node, routerID string
	c := &cobra.Command{
		Use: "restore FILE [--node NAME[=ADDRESS]] [--router-id ID]", Short: "Rebuild a lost cluster from a backup",
		Long: `Makes this host the first server of a cluster whose members are all lost. It creates a new
CA and a new history with the definitions in the backup. The host must have no
certificates. If it has another address than that server had, name it in --node. The other
members then join again, at any address.

It is refused while a member responds: use srrctl node replace on a remaining server.`,
		Example: `  srrctl cluster restore shop.backup --node n1
  srrctl cluster restore shop.backup --node n1=198.51.100.1`,
		Args: args("FILE"),
		RunE: func(cmd *cobra.Command, given []string) error {
			text, err := os.ReadFile(given[0])
			if err != nil {
				return err
			}
			saved, err := setup.ReadBackup(text)
			if err != nil {
				return fmt.Errorf("%s: %w", given[0], err)
			}
			name, address, _ := strings.Cut(cmp.Or(node, saved.Node), "=")
			return a.restore(cmd.Context(), saved, setup.Site{Node: name, Address: address, RouterID: routerID}, &host)
		},
	}
	c.Flags().StringVar(&node, "node", "", "the `NAME` of this server, with =ADDRESS if that differs (default: the one that has made the backup)")
	c.Flags().StringVar(&routerID, "router-id", "", "in a cluster with OSPF, the router `ID` of this host's ospfd, if that differs")
	host.add(c, a)
	return offline(c)
}

func (a *app) restore(ctx context.Context, saved *setup.Saved, site setup.Site, host *memberFlags) error {
	node, former := site.Node, saved.Trust
	if m := saved.Trust.Member(node); m == nil || m.Witness() {
		return a.usage(fmt.Errorf("--node %.64s: the servers in the backup are %s", node, strings.Join(saved.Trust.Servers(), ", ")))
	}
	if err := saved.MoveTo(site); err != nil {
		return a.usage(err)
	}
	if of, _, err := identity.LocalNode(a.pki); err != nil || of != "" || hasSharedState(a.pki) {
		return cmp.Or(err, fmt.Errorf("%s has certificates of a cluster; a restore creates new ones: stop srrd, and move that directory away", a.pki))
	}
	file := &setup.MainFile{Path: host.config, PKI: a.pki, Cluster: saved.Cluster, Node: node, Text: saved.Files[node]}
	if _, err := file.Check(); err != nil {
		return fmt.Errorf("%w; correct it or move it away; nothing was changed", err)
	}
	if err := a.checkAllLost(ctx, saved.Cluster, former); err != nil {
		return err
	}
	if err := a.writeMainFile(file); err != nil {
		return err
	}
	root := sharedconfig.Root{Cluster: saved.Cluster, Author: node, Summary: "restore the backup of revision " + saved.Head.Short(), Trust: saved.Trust, Documents: saved.Documents}
	if err := setup.Found(a.pki, root, func() error { return nil }); err != nil {
		return fmt.Errorf("%w; move %s away, and repeat the command", err, a.pki)
	}
	a.print.line(textf("this is %s of cluster %s now, with a new CA and %s", node, saved.Cluster, plural(len(saved.Documents), "definition")))
	if addr := saved.Trust.Member(node).Address().Addr(); a.lacksAddress(addr) {
		a.print.line(textf("warning: %s is at %s, but this host does not have that address. Run srrctl node address %[1]s=ADDRESS; or, if this is another server, "+
			"stop srrd, delete %[3]s and %s, and repeat the command with its name in --node", node, addr, a.pki, host.config))
	}
	for _, words := range saved.Stopped {
		a.print.line(text("warning: a service that was stopped at the time of the backup starts again; to stop it: srrctl stop " + words))
	}
	a.print.heading("Next:")
	for _, m := range saved.Trust.Members {
		words := m.Name
		if site.Address != "" {
			words += " " + m.Name + "=ADDRESS"
		}
		if m.Name != node {
			a.print.line(text("  srrctl node replace " + words + ", and run the command that it prints on that host"))
		}
	}
	a.print.line(text("  srrctl ca issue user …: all former user certificates are invalid, and clients need the new ca.crt"))
	if len(saved.Trust.Voters) > 0 {
		a.print.line(text("  strict services start when all voters have joined; if one has kept its former votes, they need srrctl quorum recover"))
		a.print.line(text("  srrctl mirror accept SERVICE NODE for each mirror, with the node that has the newest data"))
	}
	if w := saved.Trust.Storage; saved.Trust.HasStorage() {
		a.print.line(textf("  the storage witness %s is %s: unless the servers have kept their votes, clear it (remove the file, or zero the first MiB of the device)", w.Name, w.Device))
		a.print.line(textf("  if this site lacks that storage: srrctl quorum replace %s %[1]s=/PATH, when both servers have joined", w.Name))
	}
	return a.startUnit(ctx, host, "srrd")
}

// checkAllLost refuses a restore beside a running member, which would run the same services.
func (a *app) checkAllLost(ctx context.Context, clusterName string, t *history.Trust) error {
	responds := make([]bool, len(t.Members))
	var probes sync.WaitGroup
	for i, m := range t.Members {
		probes.Go(func() { responds[i] = enrol.ClusterAt(ctx, a.network(), m.Address().String()) == clusterName })
	}
	probes.Wait()
	if i := slices.Index(responds, true); i >= 0 {
		return stillRunning(&t.Members[i])
	}
	return ctx.Err()
}

func stillRunning(m *history.Member) error {
	advice := "run srrctl node replace there instead"
	if m.Witness() {
		advice = "stop srr-witness there, and remove its certificates and votes"
	}
	return fmt.Errorf("the member %s responds at %s, so nothing was restored: %s", m.Name, m.Address(), advice)
}
