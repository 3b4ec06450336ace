package command

import (
	"srr/internal/api"
	"srr/internal/status/diagnosis"
)

var stopRest = Param{
	Name: "stop_rest", Kind: Switch, Label: "Stop services that no other node can take over",
	Flag: "stop", Usage: "stop the services that no other node can run",
}

// nodeCommands act on the node that takes them, or on the one that they name.
var nodeCommands = []*Spec{
	{
		Words: "drain", Request: &api.Request{Verb: api.Drain}, Runs: OnTarget, Simulated: true,
		Help: Help{
			Usage: "[NODE] [--for-reboot] [--stop] [--no-wait] [--timeout DURATION]",
			Short: "Move all services away from a node",
			Long: `Moves the services of this node, or of NODE, to other nodes. A drained node takes over no
service that another node can run.
If some services cannot run elsewhere, the command is refused and
lists them, unless --stop is given. The same applies if an anycast service would fall
below its minimum. The node stays drained until undrain, even across restarts.
A warning says if the quorum needs this node's vote.

The command succeeds when all that was served here is served elsewhere; with --stop,
when it has left. It fails if a service does not come up on another node. With -o json,
only the response to the request is printed. When --timeout expires, it lists the
remaining services and exits with 5. After a timeout, Ctrl-C or a lost connection to
srrd, the command fails but the drain continues.

With --for-reboot, it first waits until a standby is up and the cluster needs neither
the host's vote nor its replicas, by default for 10 minutes. A failed preflight refuses
it. NODE may be a witness. Until the host has rebooted or is undrained, the same command
for another host counts it as absent.`,
			Example: `  srrctl drain --for-reboot && apt full-upgrade && srrctl drain --for-reboot && reboot
  srrctl drain n2 --timeout 5m || srrctl undrain n2
  srrctl drain --stop --reason "new mainboard"`,
		},
		Params: []Param{
			stopRest, unusedYes, reason,
			{Name: "node"},
			{Name: "for_reboot", Kind: Switch, Flag: "for-reboot", Usage: "succeed only when the host may be rebooted"},
		},
		Forms: []Form{{
			Title: "Drain", Risky: true,
			Effect: "All services move to other nodes. This node runs a service only if no other node can.",
			Scope:  ForNode, Offered: upWithout(api.FlagDrained),
		}},
	},
	{
		Words: "undrain", Request: &api.Request{Verb: api.Undrain}, Runs: OnTarget, Simulated: true,
		Help: Help{
			Usage: "[NODE]",
			Short: "Undo drain",
			Long: `Makes this node, or NODE, eligible for services again. Services fail back only if it has
the higher preference. It also ends the host's turn to reboot, and cancels a shutdown
or a removal that still waits.`,
			Example: "  srrctl undrain",
		},
		Params: []Param{reason, {Name: "node"}, {Name: "for_reboot", Kind: Switch}},
		Forms: []Form{{
			Title:  "Undrain",
			Effect: "The node is a candidate again. Services fail back only if they prefer this node.",
			Scope:  ForNode, Offered: upWith(api.FlagDrained),
		}},
	},
	{
		Words: "maintenance", Request: &api.Request{Verb: api.Maintenance}, Runs: OnTarget, Simulated: true,
		Help: Help{
			Usage: "on|off [NODE]",
			Short: "Turn maintenance mode on or off for this node, or for NODE",
			Long: `In maintenance mode the daemon does not start, stop or restart services on its node, so
you can manage them by hand. If the node becomes unreachable, other nodes still take
over.`,
			Example: `  srrctl maintenance on --reason "debugging nginx"`,
		},
		Params: []Param{{Name: "on", Kind: Switch, Arg: "on|off"}, reason},
		Forms: []Form{{
			Title: "Maintenance", Risky: true,
			Effect: "In maintenance, srrd does not start, stop or restart any service on this node, even after a failure.",
			Button: "Begin maintenance", Fixed: map[string]string{"on": "true"},
			Scope: ForNode, Offered: upWithout(api.FlagMaintenance),
		}, {
			Title:  "End maintenance",
			Effect: "srrd manages the services on this node again.",
			Fixed:  map[string]string{"on": ""},
			Scope:  ForNode, Offered: upWith(api.FlagMaintenance),
		}},
	},
	{
		Words: "reload-config", Request: &api.Request{Verb: api.ReloadConfig}, Runs: OnTarget,
		Help: Help{
			Usage: "[--pending]",
			Short: "Reload the daemon's configuration",
			Long: `Validates the configuration and applies the changes that are possible now. Changes that
need an inactive service are refused and listed; with --pending they are applied as soon
as the service is inactive. If the service is being deactivated, the command waits up to
20 s for that. Changes that need a restart of the daemon are refused. If a file has an
error, or validation times out, nothing changes.`,
			Example: "  srrd check-config && srrctl reload-config",
		},
		Params: []Param{
			{
				Name: "pending", Kind: Switch, Label: "Defer changes to active services",
				Flag: "pending", Usage: "defer changes that need an inactive service, instead of refusing them",
			},
			reason,
		},
		Forms: []Form{{
			Title:  "Reload configuration",
			Effect: "The configuration files of this node are reloaded. The changes that are possible now are applied, and the others are refused and listed. If a file has an error, nothing changes.",
			Scope:  ForNode, Offered: up,
		}},
	},
	{
		Words: "detach", Request: &api.Request{Verb: api.Detach}, Runs: OnTarget, Simulated: true,
		Help: Help{
			Short: "Stop the daemon and leave its services running",
			Long: `Stops the daemon for an upgrade. Services keep running, and their addresses remain for
one minute (node.detach-for). systemd starts the next daemon immediately, which adopts
them.`,
			Example: "  install srrd.new /usr/sbin/srrd && srrctl detach",
		},
		Params: []Param{unusedYes, reason},
		Forms: []Form{{
			Title: "Detach", Risky: true,
			Effect: "srrd on this node exits. Its services keep running, and the next srrd adopts them.",
			Scope:  ForNode, Offered: up,
		}},
	},
	{
		Words: "shutdown", Request: &api.Request{Verb: api.Shutdown}, Runs: OnTarget, Simulated: true,
		Help: Help{
			Usage: "[--stop]",
			Short: "Move all services away and stop the daemon",
			Long: `Drains the node, leaves the cluster cleanly, and stops the daemon. If some services
cannot run elsewhere, or strict services would lose their quorum without this node's vote,
the command is refused and lists them, unless --stop is given. A standby whose preflight
fails does not count.

Without --stop, srrd exits only when all that was served here is served elsewhere.
Otherwise the command fails, srrd keeps running, and the service can return.`,
			Example: "  srrctl shutdown --stop",
		},
		Params: []Param{stopRest, unusedYes, reason},
		Forms: []Form{{
			Title: "Shut down", Risky: true,
			Effect: "The node moves its services to other nodes and deactivates them, then srrd exits. srrd is not restarted automatically.",
			Scope:  ForNode, Offered: up,
		}},
	},
	{
		Words: "forget", Request: &api.Request{Verb: api.Forget},
		Help: Help{
			Usage: "NODE",
			Short: "Stop expecting a retired node",
			Long: `Removes NODE from this node's list of expected members, so that it is no longer
reported as down. The command acts on this node only: run it on each remaining node.
If NODE is heard again, it is listed again.

The command is refused while NODE is up, is listed in peers, is a voter, or may still
run a service. It never lets another node start a service (see confirm-stopped), and it
does not revoke NODE's certificates (see ca revoke).`,
			Example: "  srrctl forget n3",
		},
		Params: []Param{{Name: "node", Kind: Node, Arg: "NODE", Subject: true}, reason},
		Forms: []Form{{
			Title: "Forget", Risky: true,
			Effect: "This node no longer expects the retired node. Other nodes expect it until it is forgotten there, too.",
			Scope:  ForNode, Offered: func(t *Target) bool { return diagnosis.MayForget(t.Snapshot, t.Node) == nil },
		}},
	},
	{
		Words: "fence", Request: &api.FenceRequest{},
		Help: Help{
			Usage: "[NODE [--yes | --on]]",
			Short: "Power a node off through its fence device, or list the devices",
			Long: `Cuts the power of NODE without a shutdown, and waits until its fence device reports
"off". The command first shows the consequences and asks for confirmation. Run it on
another server than NODE. If NODE has several devices, all of them are switched.

If NODE was running and goes silent, the device is verified, and its time is recorded.
Only a verified device is used in a failover. So drain each node, fence it once, and
power it on again with --on.

Without NODE, the command lists the devices that this node would use. The exit code is
then 5 if one of them is not ready.`,
			Example: `  srrctl fence
  srrctl fence n2
  srrctl fence n2 --on`,
		},
		Params: []Param{
			{Name: "node", Kind: Member, Arg: "[NODE]", Subject: true, Required: true, Options: fencedNodes},
			{Name: "on", Kind: Switch, Flag: "on", Usage: "power the node on"},
			yes,
		},
		Forms: []Form{{
			Title: "Power off", Risky: true,
			Effect: "The fence device cuts the power of the node without a shutdown. Nothing changes until you have seen the consequences, and confirmed them.",
			Fixed:  map[string]string{"on": ""},
			Scope:  ForNode, Offered: fenceable,
		}, {
			Title:  "Power on",
			Effect: "The fence device switches the power of the node on.",
			Fixed:  map[string]string{"on": "true"},
			Scope:  ForNode, Offered: func(t *Target) bool {
				return fenceable(t) && (!up(t) || t.Snapshot.Quorum.FenceDevice(t.Node.Name).PartlyOff())
			},
		}},
	},
}

func up(t *Target) bool { return t.Node.State == api.NodeUp }

func upWith(flag string) func(*Target) bool {
	return func(t *Target) bool { return up(t) && t.Node.Has(flag) }
}

func upWithout(flag string) func(*Target) bool {
	return func(t *Target) bool { return up(t) && !t.Node.Has(flag) }
}

func fenceable(t *Target) bool { return t.Snapshot.Quorum.FenceDevice(t.Node.Name) != nil }

func fencedNodes(t *Target) (options []Option) {
	if q := t.Snapshot.Quorum; q != nil {
		for i := range q.Fencing {
			options = append(options, Option{Value: q.Fencing[i].Node})
		}
	}
	return options
}
