package cli

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"srr/internal/api"
)

const configLong = `In a shared cluster, all servers keep the same history of definitions: services, groups,
and the common settings. These commands read and change it, on any server. NAME is a
service, a group, or "settings"; write group/NAME if a service has the same name. REV is
the number of a revision, or at least four digits of its ID.

A change is first validated on every reachable server. The command shows the diff, the
effects and the absent servers, and asks for confirmation; without a terminal it needs
--yes. A majority of the servers must be reachable, unless --down names the others.
Name only servers that are powered off: a false --down can cause split brain.

The exit code is 4 if the change was refused and nothing has changed, and 5 if it was
committed but a reachable server cannot apply it, or a service that ran before now runs
nowhere. With -o json, the field "changed" tells whether anything has changed. Through a
web console, these commands require the administrator role, and edit: true in the console
section of that node's srr.yaml.`

// parent makes cmd a command that only groups others.
func (a *app) parent(cmd *cobra.Command, subcommands ...*cobra.Command) *cobra.Command {
	cmd.Args = subcommand
	cmd.RunE = func(cmd *cobra.Command, given []string) error {
		var names []string
		for _, sub := range cmd.Commands() {
			names = append(names, sub.Name())
		}
		return a.usage(fmt.Errorf("no command %q: there are %s", given[0], strings.Join(names, ", ")))
	}
	for _, sub := range subcommands {
		sub.DisableFlagsInUseLine = true
		cmd.AddCommand(sub)
	}
	return cmd
}

// atLeastOne requires one or more arguments.
func atLeastOne(name string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, given []string) error { return args(name)(cmd, given[:min(len(given), 1)]) }
}

func (a *app) config() *cobra.Command {
	return a.parent(&cobra.Command{
		Use: "config COMMAND", Short: "Show and change the definitions that all servers share", Long: configLong,
		Example: `  srrctl config apply web.yaml
  srrctl config edit web
  srrctl config history
  srrctl config rollback 40`,
	}, a.configApply(), a.configShow(), a.configEdit(), a.configRemove(), a.configImport(), a.configRename(),
		a.configHistory(), a.configDiff(), a.configRollback(), a.configResolve(), a.configExport())
}

func (a *app) configApply() *cobra.Command {
	c := &api.SharedChange{Do: api.SharedApply}
	cmd := &cobra.Command{
		Use: "apply FILE|DIR|- ... [--prune]", Short: "Add or change definitions from files",
		Long: `Shares the services, groups and settings (access, notify, fencing, join) that the files define,
in one revision. DIR stands for its *.yaml files, and - for standard input. Applying the
same files again changes nothing.`,
		Example: `  srrctl config apply web.yaml
  srrctl config apply services/ --prune --yes -o json | jq .changed
  srrctl config apply web.yaml --down n2`,
		Args:              atLeastOne("FILE"),
		ValidArgsFunction: cobra.FixedCompletions([]string{"yaml"}, cobra.ShellCompDirectiveFilterFileExt),
	}
	cmd.Flags().BoolVar(&c.Prune, "prune", false, "remove the shared definitions that the files lack")
	return a.changing(cmd, c, func(given []string) (err error) {
		c.Files, err = a.readDefinitions(given)
		return err
	})
}

// withNames is changing for a command whose arguments are the names of definitions.
func (a *app) withNames(do string, cmd *cobra.Command) *cobra.Command {
	c := &api.SharedChange{Do: do}
	return a.changing(cmd, c, func(given []string) error {
		c.Names = given
		return nil
	})
}

func (a *app) configRemove() *cobra.Command {
	return a.withNames(api.SharedRemove, &cobra.Command{
		Use: "remove NAME...", Short: "Remove services or groups",
		Long: `Stops the services and removes their definitions from all servers. Removing a group
removes its members. The replicas of a mirrored disk keep their data.`,
		Example: "  srrctl config remove web",
		Args:    atLeastOne("NAME"), ValidArgsFunction: a.completeDocuments,
	})
}

func (a *app) configImport() *cobra.Command {
	return a.withNames(api.SharedImport, &cobra.Command{
		Use: "import [NAME...]", Short: "Share services that local files define",
		Long: `Shares services from the servers' own files, with their groups; without NAME, all of
them. Nothing restarts. A local definition stays in force until you delete it and reload.`,
		Example: "  srrctl config import web",
		ValidArgsFunction: func(cmd *cobra.Command, _ []string, word string) ([]string, cobra.ShellCompDirective) {
			return a.completeServices(cmd, nil, word)
		},
	})
}

func (a *app) configRename() *cobra.Command {
	return a.withNames(api.SharedRename, &cobra.Command{
		Use: "rename OLD NEW", Short: "Rename a service or group",
		Long: `Renames a service or group, and updates the definitions that refer to it. A service keeps
its lease, its epoch and its mirrored disk.`,
		Example: "  srrctl config rename web shop",
		Args:    args("OLD", "NEW"), ValidArgsFunction: upTo(1, a.completeDocuments),
	})
}

func (a *app) configRollback() *cobra.Command {
	c := &api.SharedChange{Do: api.SharedRollback}
	return a.changing(&cobra.Command{
		Use: "rollback REV [NAME...]", Short: "Return to the definitions of an earlier revision",
		Long: `Commits a new revision with the definitions that were in force after REV: all of them, or
only the named ones. Members, voters and certificates do not change, and the definitions
follow later changes of the members.`,
		Example: `  srrctl config rollback 40
  srrctl config rollback 40 web`,
		Args: args("REV", "[NAME...]"), ValidArgsFunction: upTo(1, a.completeRevisions),
	}, c, func(given []string) error {
		c.Revision, c.Names = given[0], given[1:]
		if c.Revision == "" {
			return a.usage(errors.New("rollback needs REV; srrctl config history lists the revisions"))
		}
		return nil
	})
}

func (a *app) configResolve() *cobra.Command {
	c := &api.SharedChange{Do: api.SharedResolve}
	cmd := &cobra.Command{
		Use: "resolve --keep NODE", Short: "End a conflict between branches of the history",
		Long: `If changes were committed on both sides of a partition, the history has branches, and no
definition can be changed. This command makes all servers follow the branch of NODE. The
other branches stay readable, so that you can apply their changes again.

With --down, it also lets a server continue from the definitions that it has, if those of
the latest revisions are lost with other servers.`,
		Example: "  srrctl config resolve --keep n1",
		Args:    args(),
	}
	cmd.Flags().StringVar(&c.Node, "keep", "", "the `NODE` whose branch is kept")
	_ = cmd.RegisterFlagCompletionFunc("keep", a.completeMembers)
	return a.changing(cmd, c, func([]string) error {
		if c.Node == "" {
			return a.usage(errors.New("resolve needs --keep NODE; srrctl config history shows the branch of each server"))
		}
		return nil
	})
}
