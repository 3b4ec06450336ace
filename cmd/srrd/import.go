package main

import (
	"cmp"
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"srr/internal/migrate/keepalived"
	"srr/internal/migrate/pacemaker"
)

// importFlags are the flags of srrd import.
type importFlags struct {
	cluster string // "" unless it is given
	peers   []string
	dir     string
	force   bool
}

const keepalivedCluster = "lan"

func importCommand() *cobra.Command {
	var o importFlags
	cmd := &cobra.Command{
		Use:   "import [NAME=]FILE...",
		Short: "Convert the configuration of keepalived or Pacemaker into that of SRR",
		Long: `import converts the files of a keepalived or Pacemaker cluster, which it recognizes by
their content. It lists every setting that it could not import, with file, line and
reason, and prints the next steps. It starts nothing and runs no scripts.

For keepalived, it reads one keepalived.conf per node, with its includes, and writes one
directory per node with the files for that node's /etc/srr. A node's name is NAME, or
else its router_id, or else the name of its file. Lines that begin with @ are matched
against NAME. Node addresses are taken from unicast_src_ip and unicast_peer; with
multicast VRRP, give them with --peers.

For Pacemaker, it reads the output of "cibadmin --query", corosync.conf and, with DRBD,
the output of "drbdadm dump-xml". It writes the definitions of a shared cluster, and the
options of its fence devices. A group that srrd cannot run is refused as a whole; the
command fails if no group is left.`,
		Example: `  srrd import lb1/keepalived.conf lb2/keepalived.conf
  srrd import --cluster shop --peers n1=192.0.2.1,n2=192.0.2.2 n1=master.conf n2=backup.conf
  srrd import cib.xml /etc/corosync/corosync.conf drbd.xml`,
		Args: cobra.ArbitraryArgs, // Import reports missing arguments.
		RunE: func(cmd *cobra.Command, args []string) error {
			if slices.ContainsFunc(args, pacemaker.Recognizes) {
				return importPacemaker(cmd, args, o)
			}
			return importKeepalived(cmd, args, o)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.cluster, "cluster", "", `name of the cluster (default: its name in Pacemaker, or "`+keepalivedCluster+`" for keepalived)`)
	f.StringSliceVar(&o.peers, "peers", nil, "NAME=ADDRESS,... of the nodes; overrides the addresses in the files")
	f.StringVarP(&o.dir, "output", "o", "srr-import", "output directory")
	f.BoolVar(&o.force, "force", false, "replace existing files")
	return cmd
}

func importKeepalived(cmd *cobra.Command, args []string, flags importFlags) error {
	o := keepalived.Options{Cluster: cmp.Or(flags.cluster, keepalivedCluster), Peers: flags.peers}
	for _, a := range args {
		o.Sources = append(o.Sources, keepalived.ParseSource(a))
	}
	r, err := keepalived.Import(keepalived.Disk{}, o)
	if err != nil {
		return err
	}
	if err := r.Write(flags.dir, flags.force); err != nil {
		return err
	}
	r.Report(cmd.OutOrStdout(), flags.dir)
	return nil
}

func importPacemaker(cmd *cobra.Command, args []string, flags importFlags) error {
	o := pacemaker.Options{Cluster: flags.cluster, Peers: flags.peers}
	for _, path := range args {
		source, err := pacemaker.ReadSource(path)
		if err != nil {
			return err
		}
		o.Sources = append(o.Sources, source)
	}
	r, err := pacemaker.Import(cmd.Context(), o)
	if err != nil {
		return err
	}
	if len(r.Files) == 0 {
		r.Report(cmd.OutOrStdout(), flags.dir)
		return errors.New("no group could be imported, so nothing was written")
	}
	if err := r.Write(flags.dir, flags.force); err != nil {
		return err
	}
	r.Report(cmd.OutOrStdout(), flags.dir)
	return nil
}
