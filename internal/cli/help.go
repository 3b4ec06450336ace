package cli

import (
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"
)

// dailyCommands come first in "srrctl --help", in this order.
var dailyCommands = []string{"status", "show", "explain", "events", "move", "stop", "run", "restart", "clear", "drain", "undrain", "config", "doctor"}

const overviewEnd = `
Add --help to a command for its details. "srrctl help --all" also describes
remote access, the exit codes and the environment.
See also srrctl(1), srr.yaml(5) and /usr/share/doc/srr/docs/README.md.
`

// shortenHelp makes the help of root an overview, and gives the full text to "help --all". Call it after the help
// command has been added.
func shortenHelp(root *cobra.Command) {
	all := child(root, "help").Flags().BoolP("all", "a", false, "also describe remote access, the exit codes and the environment")
	full := root.HelpFunc()
	root.SetHelpFunc(func(cmd *cobra.Command, args []string) {
		if cmd.HasParent() || *all {
			full(cmd, args)
			return
		}
		writeOverview(cmd.OutOrStdout(), root)
	})
}

// child returns a command of root, which must exist.
func child(root *cobra.Command, name string) *cobra.Command {
	all := root.Commands()
	return all[slices.IndexFunc(all, func(c *cobra.Command) bool { return c.Name() == name })]
}

// writeOverview lists the daily commands, the others, and the flags. Each has a line of its own, since scripts read that list.
func writeOverview(w io.Writer, root *cobra.Command) {
	list := func(c *cobra.Command) { fmt.Fprintf(w, "  %-15s %s\n", c.Name(), c.Short) }
	fmt.Fprintf(w, "%s.\n\nUsage: %s COMMAND [flags]\n\nDaily commands:\n", root.Short, root.Name())
	for _, name := range dailyCommands {
		list(child(root, name))
	}
	for _, g := range root.Groups() {
		fmt.Fprintf(w, "\n%s\n", g.Title)
		for _, c := range root.Commands() {
			isRare := c.IsAvailableCommand() && !slices.Contains(dailyCommands, c.Name())
			if isRare && c.GroupID == g.ID {
				list(c)
			}
		}
	}
	fmt.Fprintf(w, "\nFlags:\n%s%s", root.LocalFlags().FlagUsages(), overviewEnd)
}
