package cli

import (
	"github.com/spf13/cobra"

	"srr/internal/api"
)

// unitVerbs act on a group, or on a service without one, in the whole cluster.
func (a *app) unitVerbs() []*cobra.Command {
	unit := func(r *api.Request, given []string) error {
		r.Unit = given[0]
		return nil
	}
	var commands []*cobra.Command
	for _, v := range unitVerbs {
		complete, fill := a.completeUnits, unit
		if v.verb == api.Move {
			complete = a.completeUnitThenNode
			fill = func(r *api.Request, given []string) error {
				r.Unit, r.Node = given[0], given[1]
				return nil
			}
		}
		cmd := a.command(v, complete, fill)
		if v.verb == api.Move {
			a.moveWaits(cmd)
		}
		commands = append(commands, cmd)
	}
	return commands
}

const unitWord = "Naming a member of a group means the whole group."

var unitVerbs = []verb{
	{
		verb: api.Move, use: "move SERVICE|GROUP NODE [--until WHEN] [--wait] [--timeout DURATION]", args: []string{"SERVICE|GROUP", "NODE"}, until: true,
		short: "Move a service or group to a node",
		long: `Makes NODE the preferred node until WHEN, until the service fails there, or until
unmove. If the nodes have equal preferences, the move ends once the service runs on
NODE, and the service stays there. A move also cancels a stop.
` + unitWord + `
A move to a node that is drained, in maintenance, held off or failed is refused, and so
is a move of an anycast service.

The command returns immediately. With --wait or --timeout it waits until the service
is announced on NODE and has stopped on the other nodes. The exit code is then 1 if
the move fails, and 5 if --timeout expires; the move continues in that case.`,
		example: `  srrctl move web n2
  srrctl move web n2 --timeout 2m && apt upgrade nginx
  srrctl move web n2 --until 18:30 --reason "new disk in n1"`,
	},
	{
		verb: api.Unmove, use: "unmove SERVICE|GROUP", args: []string{"SERVICE|GROUP"},
		short:   "Cancel a move",
		long:    "Cancels a move, so that the preferences decide again. With equal preferences the service\nstays where it is, and a move in progress completes.\n" + unitWord,
		example: "  srrctl unmove web",
	},
	{
		verb: api.Start, use: "start SERVICE|GROUP [--until WHEN]", args: []string{"SERVICE|GROUP"}, until: true,
		short:   "Undo a stop, or move a service or group to this node",
		long:    "After a stop, this is the same as run: the preferences select the node. Otherwise, or\nwith --until, it is the same as a move to this node.\n" + unitWord,
		example: "  srrctl start web",
	},
	{
		verb: api.Stop, use: "stop SERVICE|GROUP", args: []string{"SERVICE|GROUP"}, yes: true,
		short: "Stop a service or group in the whole cluster",
		long: `Stops the service or group wherever it runs. No node starts it until "run", "start" or
"move". Every node stores the stop, so it persists across restarts.
` + unitWord + `
With --member, only that service and its dependents stop, until "run". The rest of the group
keeps running and fails over without them, so a database can be maintained on its mounted disk.`,
		example: `  srrctl stop web --reason "database upgrade"
  srrctl stop db --member`,
	},
	{
		verb: api.Run, use: "run SERVICE|GROUP", args: []string{"SERVICE|GROUP"},
		short:   "Undo stop",
		long:    "Lets the best node start the service or group again. It also ends the \"stop --member\" of that\nservice, or with the name of a group, of all its members.\n" + unitWord,
		example: "  srrctl run web",
	},
}
