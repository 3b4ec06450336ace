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
		Short: "Convert keepalived.conf files into SRR configurations",
		Long: `import reads one keepalived.conf per node, with its includes, and writes one directory
per node with the files for that node's /etc/srr. It lists every setting that it could
not import, with file, line and reason, and prints the next steps. It starts nothing and
runs no scripts.

A node's name is NAME, or else its router_id, or else the name of its file. Lines that
begin with @ are matched against NAME. Node addresses are taken from unicast_src_ip and
unicast_peer; with multicast VRRP, give them with --peers.`,
		Example: `  srrd import lb1/keepalived.conf lb2/keepalived.conf
  srrd import --cluster shop --peers n1=192.0.2.1,n2=192.0.2.2 n1=master.conf n2=backup.conf`,
		Args: cobra.ArbitraryArgs, // Import reports missing arguments.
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
	f.StringSliceVar(&o.Peers, "peers", nil, "NAME=ADDRESS,... of the nodes; overrides the addresses in the files")
	f.StringVarP(&dir, "output", "o", "srr-import", "output directory, with one subdirectory per node")
	f.BoolVar(&force, "force", false, "replace existing files")
	return cmd
}
