package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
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
nowhere, or this node cannot tell whether it runs.

With -o json, the field "changed" tells whether anything has changed. Through a web
console, these commands require the administrator role, and edit: true in the console
section of that node's srr.yaml.`

// parent makes cmd a command that only groups others: those of the table, and the given ones.
func (a *app) parent(cmd *cobra.Command, subcommands ...*cobra.Command) *cobra.Command {
	cmd.Args, cmd.RunE = subcommand, a.noSuchCommand
	for _, sub := range append(a.declared(cmd.Name()), subcommands...) {
		sub.DisableFlagsInUseLine = true
		cmd.AddCommand(sub)
	}
	return cmd
}

// noSuchCommand runs for a command that only groups others.
func (a *app) noSuchCommand(cmd *cobra.Command, given []string) error {
	var names []string
	for _, sub := range cmd.Commands() {
		names = append(names, sub.Name())
	}
	return a.usage(fmt.Errorf("no command %q: there are %s", given[0], strings.Join(names, ", ")))
}

func (a *app) config() *cobra.Command {
	return a.parent(&cobra.Command{
		Use: "config COMMAND", Short: "Show and change the definitions that all servers share", Long: configLong,
		Example: `  srrctl config apply web.yaml
  srrctl config edit web
  srrctl config history
  srrctl config rollback 40`,
	}, a.configShow(), a.configEdit(), a.configHistory(), a.configDiff(), a.configExport())
}
