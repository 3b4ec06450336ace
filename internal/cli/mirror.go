package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"srr/internal/api"
)

func (a *app) mirror() *cobra.Command {
	cmd := &cobra.Command{
		Use: "mirror COMMAND", Short: "Create and maintain a mirrored disk",
		Long: `A service with the key mirror is a disk of which each node has a replica. These commands
create, repair, grow and verify the replicas; failover and resync are automatic.
srrctl show prints the state of the replicas.`,
		Example: `  srrctl mirror create disk --ext4
  srrctl mirror add disk n2`,
		Args: subcommand,
		RunE: func(_ *cobra.Command, given []string) error {
			return a.usage(fmt.Errorf("no command %q: there are create, add, accept, discard, remove, upgrade, grow, verify and wait", given[0]))
		},
	}
	cmd.AddCommand(a.mirrorCreate(), a.mirrorAdd(), a.mirrorAccept(), a.mirrorDiscard(), a.mirrorRemove(), a.mirrorUpgrade(), a.mirrorGrow(), a.mirrorVerify(), a.mirrorWait())
	return cmd
}

func (a *app) changeMirror(cmd *cobra.Command, c api.MirrorChange) error {
	c.OnBehalf = a.onBehalf()
	reply, err := a.client.ChangeMirror(cmd.Context(), c)
	if err != nil {
		return err
	}
	if err = a.printReply(reply); err == nil && reply.Pending {
		return errDegraded
	}
	return err
}

func (a *app) mirrorCreate() *cobra.Command {
	var from string
	var ext4, xfs, overwrite bool
	var flags *waitFlags
	cmd := &cobra.Command{
		Use: "create SERVICE", Short: "Create the replicas of a new mirrored disk",
		Long: `Creates a replica on the device of this node and of every other node that has the
service. The initial resync begins when the service starts. A device that holds data is
refused. Existing data is not imported: copy it to the disk once that is mounted.`,
		Example: `  srrctl mirror create disk --ext4`,
		Args:    args("SERVICE"),
		RunE: func(cmd *cobra.Command, given []string) error {
			c := api.MirrorChange{Service: given[0], Do: api.MirrorCreate, Node: from, Overwrite: overwrite}
			switch {
			case ext4:
				c.Make = "ext4"
			case xfs:
				c.Make = "xfs"
			}
			return a.changeAndResync(cmd, c, flags, "")
		},
	}
	flags = addWaitFlags(cmd, "all replicas are up to date")
	f := cmd.Flags()
	f.StringVar(&from, "from", "", "node that is the source of the initial resync (default: this one)")
	f.BoolVar(&ext4, "ext4", false, "make an ext4 file system")
	f.BoolVar(&xfs, "xfs", false, "make an XFS file system")
	f.BoolVar(&overwrite, "overwrite", false, "erase any existing data on the devices")
	cmd.MarkFlagsMutuallyExclusive("ext4", "xfs")
	return cmd
}

func (a *app) mirrorAdd() *cobra.Command {
	var overwrite bool
	var flags *waitFlags
	cmd := &cobra.Command{
		Use: "add SERVICE NODE", Short: "Add the replica of a node, or rebuild it on a replaced device",
		Long:    "Creates a new replica on the device of NODE, which then gets a full resync.",
		Example: `  srrctl mirror add disk n2`,
		Args:    args("SERVICE", "NODE"),
		RunE: func(cmd *cobra.Command, given []string) error {
			return a.changeAndResync(cmd, api.MirrorChange{Service: given[0], Do: api.MirrorAdd, Node: given[1], Overwrite: overwrite}, flags, given[1])
		},
	}
	flags = addWaitFlags(cmd, "the replica is up to date")
	cmd.Flags().BoolVar(&overwrite, "overwrite", false, "erase any existing data on the device of NODE")
	return cmd
}

func (a *app) mirrorAccept() *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use: "accept SERVICE NODE", Short: "Continue from a replica that is out of date, or unknown to the voters",
		Long: `Without --yes it changes nothing: it shows the generation and epoch of each replica, and
names the unreachable nodes. With --yes the disk continues from the replica of NODE. Those
that may be newer are set aside, and keep their data until they are discarded.

Use it when all up-to-date replicas are lost, or to continue from a restored snapshot. If
the voters have lost their state or the service was renamed, it rebuilds their record from
the headers of the replicas.`,
		Example: `  srrctl mirror accept disk n2`,
		Args:    args("SERVICE", "NODE"),
		RunE: func(cmd *cobra.Command, given []string) error {
			return a.changeMirror(cmd, api.MirrorChange{Service: given[0], Do: api.MirrorAccept, Node: given[1], Accepted: yes})
		},
	}
	cmd.Flags().BoolVar(&yes, "yes", false, "confirm that writes missing from the replica may be lost")
	return cmd
}

func (a *app) mirrorDiscard() *cobra.Command {
	var flags *waitFlags
	cmd := &cobra.Command{
		Use: "discard SERVICE NODE", Short: "Overwrite a replica that was set aside",
		Long:    "Resyncs the replica from the primary. Data that only this replica had is permanently lost.",
		Example: `  srrctl mirror discard disk n1`,
		Args:    args("SERVICE", "NODE"),
		RunE: func(cmd *cobra.Command, given []string) error {
			return a.changeAndResync(cmd, api.MirrorChange{Service: given[0], Do: api.MirrorDiscard, Node: given[1]}, flags, given[1])
		},
	}
	flags = addWaitFlags(cmd, "the replica is up to date")
	return cmd
}

func (a *app) mirrorRemove() *cobra.Command {
	return &cobra.Command{
		Use: "remove SERVICE NODE", Short: "Permanently remove the replica of a node",
		Long: `The mirror continues without the replica and no longer reports it. First take the service
out of the configuration of that node, or move it away if it runs there.`,
		Example: `  srrctl mirror remove disk n3`,
		Args:    args("SERVICE", "NODE"),
		RunE: func(cmd *cobra.Command, given []string) error {
			return a.changeMirror(cmd, api.MirrorChange{Service: given[0], Do: api.MirrorRemove, Node: given[1]})
		},
	}
}

func (a *app) mirrorUpgrade() *cobra.Command {
	return &cobra.Command{
		Use: "upgrade SERVICE", Short: "Convert the replicas to the latest on-disk format",
		Long: `Rewrites the header of each replica in place, while the disk stays in use. Give it on the
node that runs the disk. It is refused unless every node with a replica is reachable and
supports the format. It cannot be undone: older versions can no longer use the mirror.`,
		Example: `  srrctl mirror upgrade disk`,
		Args:    args("SERVICE"),
		RunE: func(cmd *cobra.Command, given []string) error {
			return a.changeMirror(cmd, api.MirrorChange{Service: given[0], Do: api.MirrorUpgrade})
		},
	}
}
