package cli

import (
	"context"
	"fmt"
	"regexp"
	"time"

	"github.com/spf13/cobra"

	"srr/internal/api"
	"srr/internal/api/client"
)

// completionTimeout is how long shell completion waits for the daemon.
const completionTimeout = time.Second

// completable matches names that are safe on a command line. Names come from other nodes and are untrusted.
var completable = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._/-]*$`)

// complete returns the candidates that pick finds in the snapshot, or none if the daemon does not respond.
func (a *app) complete(pick func(*api.Snapshot) []string) ([]string, cobra.ShellCompDirective) {
	return a.completeFrom(func(ctx context.Context, c *client.Client) ([]string, error) {
		s, err := c.Snapshot(ctx)
		if err != nil {
			return nil, err
		}
		return pick(&s), nil
	})
}

// completeFrom returns the candidates that ask gets from the daemon, or none after an error.
func (a *app) completeFrom(ask func(context.Context, *client.Client) ([]string, error)) ([]string, cobra.ShellCompDirective) {
	ctx, cancel := context.WithTimeout(context.Background(), completionTimeout)
	defer cancel()
	c, err := a.connect()
	if err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	defer c.Close()
	found, err := ask(ctx, c)
	if err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	var words []string
	for _, w := range found {
		if completable.MatchString(w) {
			words = append(words, w)
		}
	}
	return words, cobra.ShellCompDirectiveNoFileComp
}

func (a *app) completeServices(_ *cobra.Command, given []string, _ string) ([]string, cobra.ShellCompDirective) {
	if len(given) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return a.complete(func(s *api.Snapshot) []string { return serviceNames(s, false) })
}

func (a *app) completeUnits(_ *cobra.Command, given []string, _ string) ([]string, cobra.ShellCompDirective) {
	if len(given) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return a.complete(unitNames)
}

func unitNames(s *api.Snapshot) []string {
	var words []string
	for i := range s.Units {
		word := s.Units[i].Name
		if _, err := s.FindUnit(word); err != nil {
			word = s.Units[i].Word()
		}
		words = append(words, word)
	}
	return words
}

func (a *app) completeNodes(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
	return a.complete(nodeNames)
}

func nodeNames(s *api.Snapshot) []string {
	var words []string
	for i := range s.Nodes {
		words = append(words, s.Nodes[i].Title())
	}
	return words
}

func serviceNames(s *api.Snapshot, localOnly bool) []string {
	var names []string
	for i := range s.Services {
		if s.Services[i].Local || !localOnly {
			names = append(names, s.Services[i].Name)
		}
	}
	return names
}

func (a *app) completion() *cobra.Command {
	return standalone(&cobra.Command{
		Use: "completion bash|zsh|fish", Short: "Print a shell completion script",
		Long: "Prints a completion script for a shell. Names of services and nodes come from the\nrunning daemon.",
		Example: `  srrctl completion bash >/etc/bash_completion.d/srrctl
  srrctl completion zsh >/usr/local/share/zsh/site-functions/_srrctl
  srrctl completion fish >~/.config/fish/completions/srrctl.fish`,
		Args:              args("bash|zsh|fish"),
		ValidArgsFunction: cobra.FixedCompletions([]string{"bash", "zsh", "fish"}, cobra.ShellCompDirectiveNoFileComp),
		RunE: func(cmd *cobra.Command, given []string) error {
			root := cmd.Root()
			switch given[0] {
			case "bash":
				return root.GenBashCompletionV2(a.Out, true)
			case "zsh":
				return root.GenZshCompletion(a.Out)
			case "fish":
				return root.GenFishCompletion(a.Out, true)
			}
			return a.usage(fmt.Errorf("no completion for %q: there are bash, zsh and fish", given[0]))
		},
	})
}
