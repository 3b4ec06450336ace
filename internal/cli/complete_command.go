package cli

import (
	"github.com/spf13/cobra"

	"srr/internal/api"
	"srr/internal/api/command"
)

// completeArguments completes the arguments of a command of the table.
func (a *app) completeArguments(spec *command.Spec) cobra.CompletionFunc {
	return func(cmd *cobra.Command, given []string, word string) ([]string, cobra.ShellCompDirective) {
		for i, p := range arguments(spec) {
			if i == len(given) || p.List {
				return a.completeParam(&p)(cmd, given, word)
			}
		}
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
}

func (a *app) completeParam(p *command.Param) cobra.CompletionFunc {
	from := func(pick func(*api.Snapshot) []string) cobra.CompletionFunc {
		return func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) { return a.complete(pick) }
	}
	switch {
	case p.Kind == command.Node:
		return a.completeNodes
	case p.Options != nil:
		return a.completeOptions(p)
	case p.Kind == command.Switch:
		return cobra.FixedCompletions([]string{"on", "off"}, cobra.ShellCompDirectiveNoFileComp)
	case p.Kind == command.File:
		return cobra.FixedCompletions([]string{"yaml"}, cobra.ShellCompDirectiveFilterFileExt)
	case p.Kind == command.Unit:
		return from(unitNames)
	case p.Kind == command.Service, p.Kind == command.Disk:
		return from(func(s *api.Snapshot) []string { return serviceNames(s, p.Local) })
	case p.Kind == command.Member:
		return a.completeMembers
	case p.Kind == command.Document:
		return a.completeDocuments
	case p.Kind == command.Revision:
		return a.completeRevisions
	}
	return cobra.NoFileCompletions
}

// completeOptions offers the options of a parameter. If they depend on a disk, that is the first argument.
func (a *app) completeOptions(p *command.Param) cobra.CompletionFunc {
	return func(_ *cobra.Command, given []string, _ string) ([]string, cobra.ShellCompDirective) {
		return a.complete(func(s *api.Snapshot) (words []string) {
			target := &command.Target{Snapshot: s}
			if len(given) > 0 {
				target.Service, _ = s.FindService(given[0]) // without it there are no options
			}
			for _, o := range p.Options(target) {
				words = append(words, o.Value)
			}
			return words
		})
	}
}
