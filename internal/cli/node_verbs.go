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
	return commands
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
		long: `Lets other nodes take over what runs here, and takes nothing over while another
node can. Refused with the list of services that have nowhere to go, unless
--stop. It lasts until undrain, also across restarts.

It waits until all services have left, and reports where each went, or why it cannot
move; with -o json only the answer to the command is printed. After --timeout it lists
what is still there, and the exit code is 5. After a timeout, Ctrl-C or a lost
connection to srrd the command fails, and the drain continues.`,
		example: `  srrctl drain && apt full-upgrade && reboot
  srrctl drain --timeout 5m || srrctl undrain
  srrctl drain --stop --reason "new mainboard"`,
	},
	{
		verb: api.Undrain, use: "undrain",
		short:   "Undo drain",
		long:    "Makes this node a full candidate again. Services come back by preference only.",
		example: "  srrctl undrain",
	},
	{
		verb: api.Maintenance, use: "maintenance on|off", args: []string{"on|off"},
		short: "Start, stop and restart no service on this node",
		long: `While it is on, the daemon starts, stops and restarts nothing here, so that you
can. If the node cannot be reached any more, other nodes take over all the same.`,
		example: "  srrctl maintenance on --reason \"debugging nginx\"",
	},
	{
		verb: api.ReloadConfig, use: "reload-config [--pending]",
		short: "Reload the daemon's configuration",
		long: `Checks the configuration, and brings into force what can change now. What needs an
inactive service is refused with a list; with --pending it follows as soon as the
service is inactive. What can change only when the daemon starts is refused. With a
mistake in a file, or too little time to look at everything, nothing changes.`,
		example: `  srrd check-config && srrctl reload-config`,
	},
	{
		verb: api.Detach, use: "detach", yes: true,
		short: "End the daemon and leave its services running",
		long: `For an upgrade of the daemon: services and addresses stay for a minute (the
configuration's detach-for), and the next daemon, which systemd starts at once,
takes them over as they are.`,
		example: "  install srrd.new /usr/sbin/srrd && srrctl detach",
	},
	{
		verb: api.Shutdown, use: "shutdown [--stop]", yes: true,
		short: "Hand all services over and end the daemon",
		long: `Drains the node, leaves the cluster in good order, and ends the daemon. Refused
with the list of services that have nowhere to go, unless --stop.`,
		example: "  srrctl shutdown --stop",
	},
}
