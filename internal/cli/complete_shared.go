package cli

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"srr/internal/api"
	"srr/internal/api/client"
	"srr/internal/config/document"
)

// upTo completes only the first n arguments.
func upTo(n int, complete cobra.CompletionFunc) cobra.CompletionFunc {
	return func(cmd *cobra.Command, given []string, word string) ([]string, cobra.ShellCompDirective) {
		if len(given) >= n {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return complete(cmd, given, word)
	}
}

func (a *app) completeMembers(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
	return a.complete(func(s *api.Snapshot) (names []string) {
		if s.Shared == nil {
			return nodeNames(s)
		}
		for _, m := range s.Shared.Members {
			names = append(names, m.Name)
		}
		return names
	})
}

func (a *app) completeDocuments(_ *cobra.Command, given []string, _ string) ([]string, cobra.ShellCompDirective) {
	return a.completeFrom(func(ctx context.Context, c *client.Client) (names []string, err error) {
		all, err := c.SharedDocuments(ctx, "")
		for _, d := range all.Documents {
			if name := strings.TrimPrefix(d.Name, document.ServicePrefix); !slices.Contains(given, name) {
				names = append(names, name)
			}
		}
		return names, err
	})
}

func (a *app) completeRevisions(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
	return a.completeFrom(func(ctx context.Context, c *client.Client) (numbers []string, err error) {
		latest, err := c.SharedHistory(ctx, 20)
		for i := range latest {
			if latest[i].State == "" {
				numbers = append(numbers, strconv.FormatUint(latest[i].Number, 10))
			}
		}
		return numbers, err
	})
}
