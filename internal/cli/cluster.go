package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"srr/internal/api"
)

func (a *app) cluster() *cobra.Command {
	return a.parent(&cobra.Command{
		Use: "cluster COMMAND", Short: "Enable the shared configuration, back the cluster up, and restore it",
		Long: "These commands concern the cluster as a whole.",
		Example: `  srrctl cluster enable
  srrctl cluster backup shop.backup`,
	}, a.clusterEnable(), a.clusterBackup(), a.clusterRestore())
}

func (a *app) clusterEnable() *cobra.Command {
	return a.changing(&cobra.Command{
		Use: "enable", Short: "Make the servers share their configuration, members and CA",
		Long: `Creates the first revision of the shared history. Run it on the CA's host, after you have
set shared: true in srr.yaml of every member. Services stay in their local files until
srrctl config import shares them.

From then on, root on one server, or an administrator at a web console with edit: true,
is root on all servers.`,
		Example: "  srrctl cluster enable",
		Args:    args(),
	}, &api.SharedChange{Do: api.SharedEnable}, nil)
}

func (a *app) clusterBackup() *cobra.Command {
	return &cobra.Command{
		Use: "backup FILE", Short: "Write a backup of the cluster's configuration",
		Long: `Writes a backup to a new file, readable only by you. It contains secrets, such as the
passwords in definitions. It does not contain the data on mirrored disks.`,
		Example: "  srrctl cluster backup shop-$(date +%F).backup",
		Args:    args("FILE"),
		RunE: func(cmd *cobra.Command, given []string) error {
			data, err := a.client.Backup(cmd.Context())
			if err != nil && cmd.Context().Err() != nil {
				return fmt.Errorf("interrupted; %s was not written", given[0])
			} else if err != nil {
				return err
			}
			if err := createPrivate(given[0], data); err != nil {
				return err
			}
			return a.printReply(api.Reply{Text: "wrote " + given[0] + "; it contains secrets, so keep it in a safe place outside the cluster"})
		},
	}
}

func (a *app) caRotate() *cobra.Command {
	c := &api.SharedChange{Do: api.SharedRotateCA}
	cmd := &cobra.Command{
		Use: "rotate [--finish]", Short: "Replace the CA of a shared cluster",
		Long: `Creates a new CA, which issues all certificates from then on. The former CA is still
accepted, so that you can reissue the users' certificates and give them the new ca.crt.
With --finish, the former CA is no longer accepted. Unlike the other ca commands, this one
needs the daemon.`,
		Example: `  srrctl ca rotate
  srrctl ca rotate --finish`,
		Args: args(),
	}
	cmd.Flags().BoolVar(&c.Finish, "finish", false, "stop accepting the former CA")
	return online(a.changing(cmd, c, nil))
}
