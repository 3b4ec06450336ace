package main

import (
	"github.com/spf13/cobra"

	"srr/internal/demo"
)

func demonstrate() *cobra.Command {
	var port uint16
	cmd := &cobra.Command{
		Use:   "demo",
		Short: "Serve the web console of a simulated cluster",
		Long: `demo serves the web console of a simulated cluster on 127.0.0.1, until it is interrupted.
The cluster has two servers, a witness, three routers and a mirrored disk, and runs the
same decision logic as the daemon, in real time. Buttons on every page cut and restore
power and links. Commands such as move, drain and stop act on the simulation.

demo needs no root and no configuration. It writes no file and runs no program. It has
no login, so every user of this computer can operate the simulation.`,
		Example: `  srrd demo
  srrd demo --port 9000`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			log, end := logger(false, false)
			defer end()
			return demo.Run(cmd.Context(), port, cmd.OutOrStdout(), log)
		},
	}
	cmd.Flags().Uint16Var(&port, "port", 8480, "TCP port on 127.0.0.1; 0 selects a free one")
	return cmd
}
