package main

import (
	"os"

	"github.com/spf13/cobra"

	"srr/lab/versus"
)

func versusKeepalived() *cobra.Command {
	o := versus.Options{Out: os.Stdout}
	cmd := &cobra.Command{
		Use:   "versus-keepalived [SCENARIO...]",
		Short: "Play scenarios on keepalived and on the import of its files, and compare",
		Long: `versus-keepalived plays each scenario twice: on keepalived, and on what "srrd import" makes
of the same keepalived.conf files. It prints the client's outages and the notifications of both.
It fails if an outage of SRR is longer by more than one check interval, or if the notifications
differ, unless the manual gives the reason. Scenarios that pause hosts check moves and restarts in
place of the notifications. Without arguments it plays all scenarios.`,
		RunE: func(cmd *cobra.Command, names []string) error {
			if err := absolute(&o.SRRD); err != nil {
				return err
			}
			return versus.Run(cmd.Context(), o, names...)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.SRRD, "srrd", "build/srrd", "path of srrd")
	f.StringVar(&o.Logs, "logs", "build/versus-logs", "where the configurations and logs of each scenario are kept")
	f.Var(&o.Shard, "shard", "play only this part of the scenarios")
	f.IntVar(&o.Jobs, "jobs", 6, "scenarios to play at once")
	return cmd
}
