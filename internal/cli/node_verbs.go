package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"srr/internal/api"
)

// nodeVerbs act on this node and its daemon.
func (a *app) nodeVerbs() []*cobra.Command {
	nothing := func(*api.Request, []string) error { return nil }
	var commands []*cobra.Command
	for _, v := range nodeVerbs {
		complete, fill := cobra.NoFileCompletions, nothing
		if v.verb == api.Maintenance {
			complete, fill = cobra.FixedCompletions([]string{"on", "off"}, cobra.ShellCompDirectiveNoFileComp), onOrOff
		}
		cmd := a.command(v, complete, fill)
		if v.verb == api.Drain {
			a.drainWaits(cmd)
		}
		commands = append(commands, cmd)
	}
	return append(commands, a.forget())
}

func onOrOff(r *api.Request, given []string) error {
	if given[0] != "on" && given[0] != "off" {
		return fmt.Errorf("maintenance needs on or off, not %q", given[0])
	}
	r.On = given[0] == "on"
	return nil
}

var nodeVerbs = []verb{
	{
		verb: api.Drain, use: "drain [--stop] [--no-wait] [--timeout DURATION]", yes: true,
		short: "Move all services away from this node",
		long: `Moves this node's services to other nodes. A drained node takes over no service that
another node can run. If some services cannot run elsewhere, the command is refused and
lists them, unless --stop is given. The same applies if an anycast service would fall
below its minimum. The node stays drained until undrain, even across restarts.

The command waits until all services have left, and reports where each one went or why
it cannot move; with -o json, only the response to the request is printed. When
--timeout expires, it lists the remaining services and exits with 5. After a timeout,
Ctrl-C or a lost connection to srrd, the command fails but the drain continues.`,
		example: `  srrctl drain && apt full-upgrade && reboot
  srrctl drain --timeout 5m || srrctl undrain
  srrctl drain --stop --reason "new mainboard"`,
	},
	{
		verb: api.Undrain, use: "undrain",
		short:   "Undo drain",
		long:    "Makes this node eligible for services again. Services fail back only if this node has\nthe higher preference.",
		example: "  srrctl undrain",
	},
	{
		verb: api.Maintenance, use: "maintenance on|off", args: []string{"on|off"},
		short: "Turn maintenance mode on or off for this node",
		long: `In maintenance mode the daemon does not start, stop or restart services on this node, so
you can manage them by hand. If the node becomes unreachable, other nodes still take
over.`,
		example: "  srrctl maintenance on --reason \"debugging nginx\"",
	},
	{
		verb: api.ReloadConfig, use: "reload-config [--pending]",
		short: "Reload the daemon's configuration",
		long: `Validates the configuration and applies the changes that are possible now. Changes that
need an inactive service are refused and listed; with --pending they are applied as soon
as the service is inactive. If the service is being deactivated, the command waits up to
20 s for that. Changes that need a restart of the daemon are refused. If a file has an
error, or validation times out, nothing changes.`,
		example: `  srrd check-config && srrctl reload-config`,
	},
	{
		verb: api.Detach, use: "detach", yes: true,
		short: "Stop the daemon and leave its services running",
		long: `Stops the daemon for an upgrade. Services keep running, and their addresses remain for
one minute (node.detach-for). systemd starts the next daemon immediately, which adopts
them.`,
		example: "  install srrd.new /usr/sbin/srrd && srrctl detach",
	},
	{
		verb: api.Shutdown, use: "shutdown [--stop]", yes: true,
		short: "Move all services away and stop the daemon",
		long: `Drains the node, leaves the cluster cleanly, and stops the daemon. If some services
cannot run elsewhere, the command is refused and lists them, unless --stop is given.`,
		example: "  srrctl shutdown --stop",
	},
}
