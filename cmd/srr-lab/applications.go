package main

import (
	"os"

	"github.com/spf13/cobra"

	"srr/lab/applications"
)

func journeyApplications() *cobra.Command {
	o := applications.Options{Out: os.Stdout}
	cmd := &cobra.Command{
		Use:   "journey-applications",
		Short: "Take the manual's definitions of common applications through faults",
		Long: `journey-applications follows the page of applications on two Debian servers in namespaces. While
their clients run, they go through a move, a power cut, SIGKILL, SIGSTOP and a reinstallation on
both servers. It prints the outages. "make journey-applications" first builds what it needs.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := absolute(&o.System); err != nil {
				return err
			}
			return applications.Run(cmd.Context(), o)
		},
	}
	cmd.Flags().StringVar(&o.Page, "page", "docs/applications.md", "the page with the definitions")
	cmd.Flags().StringVar(&o.System, "system", "build/debian-applications", "the root file system of the hosts")
	cmd.Flags().StringVar(&o.Programs, "programs", "build", "the directory with srrd and srrctl")
	cmd.Flags().StringVar(&o.Logs, "logs", "build/applications", "the directory for the hosts' journals")
	cmd.Flags().StringSliceVar(&o.Only, "only", nil, "the services to test; default: all")
	return cmd
}
