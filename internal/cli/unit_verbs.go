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
		short: "Move it to a node",
		long: `Prefers NODE until WHEN, until the service fails there, or until unmove. With equal
preferences the move ends once it runs there, and it stays. A move also cancels a stop.
` + unitWord + `
A move to a node that is drained, in maintenance, held off or failed is refused.

It returns at once. With --wait or --timeout it returns when the service is announced
on that node and has stopped on the others. The exit code is then 1 if the move has
failed, and 5 if it takes longer than --timeout; the move goes on.`,
		example: `  srrctl move web n2
  srrctl move web n2 --timeout 2m && apt upgrade nginx
  srrctl move web n2 --until 18:30 --reason "new disk in n1"`,
	},
	{
		verb: api.Unmove, use: "unmove SERVICE|GROUP", args: []string{"SERVICE|GROUP"},
		short:   "Forget a move",
		long:    "Lets the preferences decide again. With equal preferences it stays where it is, and a move\nthat has begun goes on. " + unitWord,
		example: "  srrctl unmove web",
	},
	{
		verb: api.Start, use: "start SERVICE|GROUP [--until WHEN]", args: []string{"SERVICE|GROUP"}, until: true,
		short:   "Undo a stop, or run it on this node",
		long:    "After a stop the same as run: the preferences decide where. Otherwise, and with\n--until, the same as move to this node.\n" + unitWord,
		example: "  srrctl start web",
	},
	{
		verb: api.Stop, use: "stop SERVICE|GROUP", args: []string{"SERVICE|GROUP"}, yes: true,
		short: "Stop it in the whole cluster",
		long: `Stops it wherever it runs; no node starts it until "run", "start" or
"move". This is remembered by every node and survives restarts.
` + unitWord,
		example: `  srrctl stop web --reason "database upgrade"`,
	},
	{
		verb: api.Run, use: "run SERVICE|GROUP", args: []string{"SERVICE|GROUP"},
		short:   "Undo stop",
		long:    "Lets the best node start it again.\n" + unitWord,
		example: "  srrctl run web",
	},
}
