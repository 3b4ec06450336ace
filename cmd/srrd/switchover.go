package main

import (
	"github.com/spf13/cobra"

	"srr/internal/daemon/services"
	"srr/internal/migrate/keepalived/switchover"
	"srr/internal/platform"
)

func switchOver(path *string) *cobra.Command {
	o := switchover.Options{Prober: services.Prober{Host: platform.Linux()}}
	cmd := &cobra.Command{
		Use:   "switch-over [DIRECTORY]",
		Short: "Replace this node's running keepalived with srrd",
		Long: `switch-over transfers this node's addresses from keepalived to srrd, which must already
be running, without these services. Run it on each node: the standbys first, the master
last.

It installs conf.d and scripts from DIRECTORY, which "srrd import" wrote for this node.
Without DIRECTORY, the services must already be in conf.d. It runs their check scripts
once, and srrd adopts the addresses in place. keepalived is then killed, so that it
neither removes the addresses nor runs a notify script, and its systemd unit is
disabled. If srrd rejects the services, keepalived keeps running.`,
		Example: "  srrd switch-over srr-import/lb2",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			o.Config, o.Out = *path, cmd.OutOrStdout()
			if len(args) > 0 {
				o.From = args[0]
			}
			return switchover.Run(cmd.Context(), o)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.PIDFile, "pid-file", "/run/keepalived.pid", "PID file of keepalived")
	f.BoolVar(&o.Force, "force", false, "continue even if a peer is unreachable or has not switched over, a check fails, a script cannot run, or keepalived has virtual servers")
	return cmd
}
