package main

import (
	"github.com/spf13/cobra"

	"srr/internal/keepalived"
)

func importKeepalived() *cobra.Command {
	var o keepalived.Options
	var dir string
	var force bool
	cmd := &cobra.Command{
		Use:   "import [NAME=]FILE...",
		Short: "Write the configuration of each node from its keepalived.conf",
		Long: `import reads one keepalived.conf for each node, with what it includes, and writes a
directory for each node with what belongs in its /etc/srr. It lists all that it
could not take over, with file, line and why, and says what to do next. It starts
nothing, and runs none of the scripts.

A node is called NAME, or else by its router_id, or else by its file. Lines that begin
with @ are compared with NAME. The addresses of the nodes come from unicast_src_ip and
unicast_peer; with multicast they have to be given by --peers.`,
		Example: `  srrd import lb1/keepalived.conf lb2/keepalived.conf
  srrd import --cluster shop --peers n1=192.0.2.1,n2=192.0.2.2 n1=master.conf n2=backup.conf`,
		Args: cobra.ArbitraryArgs, // Import says what is missing.
		RunE: func(cmd *cobra.Command, args []string) error {
			for _, a := range args {
				o.Sources = append(o.Sources, keepalived.ParseSource(a))
			}
			r, err := keepalived.Import(keepalived.Disk{}, o)
			if err != nil {
				return err
			}
			if err := r.Write(dir, force); err != nil {
				return err
			}
			r.Report(cmd.OutOrStdout(), dir)
			return nil
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.Cluster, "cluster", "lan", "name of the cluster")
	f.StringSliceVar(&o.Peers, "peers", nil, "NAME=ADDRESS,... of the nodes; they override what the files say")
	f.StringVarP(&dir, "output", "o", "srr-import", "directory that gets a directory for each node")
	f.BoolVar(&force, "force", false, "replace existing files")
	return cmd
}
