package cli

import (
	"context"

	"github.com/spf13/cobra"

	"srr/internal/base/version"
)

func (a *app) versionCommand() *cobra.Command {
	return &cobra.Command{
		Use: "version", Short: "Show the versions of srrctl and the daemon",
		Long:    "Prints the version of srrctl and, if it answers, that of the daemon.",
		Example: "  srrctl version",
		Args:    args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, cancel := context.WithTimeout(cmd.Context(), completionTimeout)
			defer cancel()
			daemon, err := a.daemonVersion(ctx)
			if a.format == formatJSON {
				return writeJSON(a.Out, map[string]string{"srrctl": version.Version(), "srrd": daemon}, "  ")
			}
			a.print.line(text("srrctl " + version.Version()))
			if err != nil {
				daemon = "does not answer: " + err.Error()
			}
			a.print.line(text("srrd   " + daemon))
			return nil
		},
	}
}

// daemonVersion asks a server for its snapshot, and a witness, which has none, for its quorum.
func (a *app) daemonVersion(ctx context.Context) (string, error) {
	s, err := a.client.Snapshot(ctx)
	if err == nil {
		return s.Software, nil
	}
	if q, _ := a.client.Quorum(ctx); q.Software != "" {
		return q.Software, nil
	}
	return "", err
}
