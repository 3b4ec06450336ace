package cli

import (
	"github.com/spf13/cobra"

	"srr/internal/api"
)

// serviceVerbs returns the commands that act on one instance. Except for confirm-stopped, that is the local one.
func (a *app) serviceVerbs() []*cobra.Command {
	var commands []*cobra.Command
	for _, v := range serviceVerbs {
		commands = append(commands, a.command(v, a.completeLocalServices, func(r *api.Request, given []string) error {
			r.Service = given[0]
			return nil
		}))
	}
	return append(commands, a.command(confirmStopped, a.completeNodeThenService, func(r *api.Request, given []string) error {
		r.Node, r.Service = given[0], given[1]
		return nil
	}))
}

var oneService = []string{"SERVICE"}

var serviceVerbs = []verb{
	{
		verb: api.Restart, use: "restart SERVICE", args: oneService,
		short:   "Restart a service in place on this node",
		long:    "Runs the restart action of a service that runs on this node. Its addresses stay\nannounced meanwhile, except those of an anycast service, which are withdrawn first.\nThe command is refused if the agent has no restart action.",
		example: "  srrctl restart web",
	},
	{
		verb: api.Reload, use: "reload SERVICE", args: oneService,
		short:   "Make the service reload its own configuration",
		long:    "Runs the reload action of a service that runs on this node. The command is refused if\nthe agent has no reload action, as with run. To reload the daemon's own configuration,\nsee reload-config.",
		example: "  srrctl reload web",
	},
	{
		verb: api.CheckNow, use: "check SERVICE", args: oneService,
		short:   "Run a service's health check now",
		long:    "Runs the health check of a service on this node now, in addition to its schedule.",
		example: "  srrctl check web && srrctl show web",
	},
	{
		verb: api.Clear, use: "clear SERVICE", args: oneService,
		short:   "Clear a service's failure on this node",
		long:    "Clears the failure and the hold-off of a service on this node, so that the node is fully\neligible again. Fix the cause first; see srrctl output SERVICE.",
		example: "  srrctl clear web",
	},
	{
		verb: api.Activate, use: "activate SERVICE", args: oneService,
		short:   "Make this node a candidate for a service",
		long:    "Runs the activate action, and makes this node a candidate for the service. The daemon\ndoes this at startup unless the configuration says otherwise.",
		example: "  srrctl activate web",
	},
	{
		verb: api.Deactivate, use: "deactivate SERVICE", args: oneService, yes: true,
		short:   "Withdraw this node as a candidate for a service",
		long:    "Stops the service if it runs on this node, so that another node takes over, and\nwithdraws this node as a candidate. To keep other nodes from taking over, use stop\nfirst. The next start of srrd activates the service again, unless the configuration says\notherwise; disable is persistent.",
		example: "  srrctl deactivate web",
	},
	{
		verb: api.Enable, use: "enable SERVICE", args: oneService,
		short:   "Allow a service to be activated on this node",
		long:    "Changes a disabled service to inactive, without activating it. If the configuration has\nactivate: disabled, the next start of the daemon disables the service again.",
		example: "  srrctl enable web && srrctl activate web",
	},
	{
		verb: api.Disable, use: "disable SERVICE", args: oneService,
		short:   "Prevent a service from being activated on this node",
		long:    "Disables a service on this node, even across restarts of the daemon. An active service\nis deactivated first, which stops it if it runs here.",
		example: "  srrctl disable web",
	},
}

var confirmStopped = verb{
	verb: api.ConfirmStopped, use: "confirm-stopped NODE SERVICE [--yes]", args: []string{"NODE", "SERVICE"}, yes: true,
	short: "Confirm that a service is not running on a node",
	long: `Confirms manually that a service is not running on NODE. Use it when the service's state
there is unknown or "failed held", and keeps the other nodes from starting it. Make
sure first, for example by powering the machine off. If the service is still running
there, it will run twice (split brain): clients get responses from both, and a disk or
database that both write to is corrupted.

For a strict service, the command ends NODE's lease, so the next node starts the service
immediately.

You can run the command on any node. It applies to the current boot of NODE, as last
seen by the node where you run it. Another node that has seen a later start of srrd on
NODE keeps waiting, and explain reports that; repeat the command on that node.`,
	example: `  srrctl confirm-stopped n3 web
  srrctl confirm-stopped n3 web --yes --reason "n3 is switched off"`,
}
