package cli

import "github.com/spf13/cobra"

func (a *app) mirror() *cobra.Command {
	cmd := &cobra.Command{
		Use: "mirror COMMAND", Short: "Create and maintain a mirrored disk",
		Long: `A service with the key mirror is a disk of which each node has a replica. These commands
create, repair, grow and verify the replicas; failover and resync are automatic.
srrctl show prints the state of the replicas.`,
		Example: `  srrctl mirror create disk --ext4
  srrctl mirror add disk n2`,
		Args: subcommand, RunE: a.noSuchCommand,
	}
	cmd.AddCommand(a.declared("mirror")...)
	cmd.AddCommand(a.mirrorWait())
	return cmd
}
