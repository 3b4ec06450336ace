package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"srr/internal/api"
)

func (a *app) node() *cobra.Command {
	return a.parent(&cobra.Command{
		Use: "node COMMAND", Short: "Add, replace or remove a member of a shared cluster",
		Long: `Changes the servers and witnesses of a shared cluster, from any server. Voters and
replicas follow; srrctl status shows the remaining steps. Confirmation, --down and exit
codes are those of the config commands. srrctl nodes lists the nodes.`,
		Example: `  srrctl node add n4=10.0.0.4
  srrctl node replace n2
  srrctl node remove n3`,
	})
}

func (a *app) cluster() *cobra.Command {
	return a.parent(&cobra.Command{
		Use: "cluster COMMAND", Short: "Enable the shared configuration, back the cluster up, and restore it",
		Long: "These commands concern the cluster as a whole.",
		Example: `  srrctl cluster enable
  srrctl cluster backup shop.backup`,
	}, a.clusterBackup(), a.clusterRestore())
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
