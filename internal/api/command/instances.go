package command

import (
	"slices"

	"srr/internal/api"
)

var localService = Param{Name: "service", Kind: Service, Arg: "SERVICE", Subject: true, Local: true}

// instanceCommands act on one instance. Except for confirm-stopped, that is the one on the node that takes them.
var instanceCommands = []*Spec{
	{
		Words: "restart", Request: &api.Request{Verb: api.Restart}, Runs: OnTarget, Simulated: true,
		Help: Help{
			Usage: "SERVICE",
			Short: "Restart a service in place",
			Long: `Runs the restart action of a service that runs on this node or, in a shared cluster, on
another one. Its addresses stay announced meanwhile, except those of an anycast service,
which are withdrawn first.
The command is refused if the agent has no restart action.`,
			Example: "  srrctl restart web",
		},
		Params: []Param{localService, reason},
		Forms: []Form{{
			Title: "Restart", Risky: true,
			Effect: "The service is restarted in place. Its address stays announced, unless it is an anycast address.",
			Scope:  ForInstance, Offered: supports("restart"),
		}},
	},
	{
		Words: "reload", Request: &api.Request{Verb: api.Reload}, Runs: OnTarget, Simulated: true,
		Help: Help{
			Usage: "SERVICE",
			Short: "Make the service reload its own configuration",
			Long: `Runs the reload action of a service that runs on this node or, in a shared cluster, on
another one. The command is refused if the agent has no reload action, as with run. To
reload the daemon's own configuration, see reload-config.`,
			Example: "  srrctl reload web",
		},
		Params: []Param{localService, reason},
		Forms: []Form{{
			Title:  "Reload",
			Effect: "The service reloads its configuration.",
			Scope:  ForInstance, Offered: supports("reload"),
		}},
	},
	{
		Words: "check", Request: &api.Request{Verb: api.CheckNow}, Runs: OnTarget, Simulated: true,
		Help: Help{
			Usage:   "SERVICE",
			Short:   "Run a service's health check now",
			Long:    "Runs the health check of a service on this node now, in addition to its schedule.",
			Example: "  srrctl check web && srrctl show web",
		},
		Params: []Param{localService, reason},
		Forms: []Form{{
			Title:  "Check",
			Effect: "The health check runs now.",
			Scope:  ForInstance, Offered: func(t *Target) bool { return inState(started)(t) && t.Service.CheckIntervalSeconds > 0 },
		}},
	},
	{
		Words: "clear", Request: &api.Request{Verb: api.Clear}, Runs: OnTarget, Simulated: true,
		Help: Help{
			Usage: "SERVICE",
			Short: "Clear a service's failures",
			Long: `Clears the failure and the hold-off of a service, so that its node is fully eligible
again. Fix the cause first; see srrctl output SERVICE.

In a shared cluster the command acts on every server where the service has failed, unless
--on selects one. Otherwise, and through a web console, it acts on one node.`,
			Example: "  srrctl clear web",
		},
		Params: []Param{localService, reason},
		Forms: []Form{{
			Title:  "Clear",
			Effect: "The failure, hold-off time and restart count of the service on this node are reset.",
			Scope:  ForInstance, Offered: clearable,
		}},
	},
	{
		Words: "enable", Request: &api.Request{Verb: api.Enable}, Runs: OnTarget, Simulated: true,
		Help: Help{
			Usage: "SERVICE",
			Short: "Allow a service to be activated on this node",
			Long: `Changes a disabled service to inactive, without activating it. If the configuration has
activate: disabled, the next start of the daemon disables the service again.`,
			Example: "  srrctl enable web && srrctl activate web",
		},
		Params: []Param{localService, reason},
		Forms: []Form{{
			Title:  "Enable",
			Effect: "The service may be activated again on this node.",
			Scope:  ForInstance, Offered: inState(disabled),
		}},
	},
	{
		Words: "activate", Request: &api.Request{Verb: api.Activate}, Runs: OnTarget, Simulated: true,
		Help: Help{
			Usage: "SERVICE",
			Short: "Make this node a candidate for a service",
			Long: `Runs the activate action, and makes this node a candidate for the service. The daemon
does this at startup unless the configuration says otherwise.`,
			Example: "  srrctl activate web",
		},
		Params: []Param{localService, reason},
		Forms: []Form{{
			Title:  "Activate",
			Effect: "This node becomes a candidate to run the service.",
			Scope:  ForInstance, Offered: inState(inactive),
		}},
	},
	{
		Words: "deactivate", Request: &api.Request{Verb: api.Deactivate}, Runs: OnTarget, Simulated: true,
		Help: Help{
			Usage: "SERVICE",
			Short: "Withdraw this node as a candidate for a service",
			Long: `Stops the service if it runs on this node, so that another node takes over, and
withdraws this node as a candidate. To keep other nodes from taking over, use stop
first. The next start of srrd activates the service again, unless the configuration says
otherwise; disable is persistent.`,
			Example: "  srrctl deactivate web",
		},
		Params: []Param{localService, unusedYes, reason},
		Forms: []Form{{
			Title: "Deactivate", Risky: true,
			Effect: "This node is no longer a candidate: the service is stopped if it runs here, and moves to another eligible node.",
			Scope:  ForInstance, Offered: inState(active),
		}},
	},
	{
		Words: "disable", Request: &api.Request{Verb: api.Disable}, Runs: OnTarget, Simulated: true,
		Help: Help{
			Usage: "SERVICE",
			Short: "Prevent a service from being activated on this node",
			Long: `Disables a service on this node, even across restarts of the daemon. An active service
is deactivated first, which stops it if it runs here.`,
			Example: "  srrctl disable web",
		},
		Params: []Param{localService, reason},
		Forms: []Form{{
			Title: "Disable", Risky: true,
			Effect: "The service is disabled on this node, also across restarts: it is stopped if it runs here, and moves to another eligible node.",
			Scope:  ForInstance, Offered: inState(inactive, active),
		}},
	},
	{
		Words: "confirm-stopped", Request: &api.Request{Verb: api.ConfirmStopped}, Simulated: true,
		Help: Help{
			Usage: "NODE SERVICE [--yes]",
			Short: "Confirm that a service is not running on a node",
			Long: `Confirms manually that a service is not running on NODE. Use it when the service's state
there is unknown or "failed held", and keeps the other nodes from starting it. Make
sure first, for example by powering the machine off. If the service is still running
there, it will run twice (split brain): clients get responses from both, and a disk or
database that both write to is corrupted.

For a strict service, the command ends NODE's lease, so the next node starts the service
immediately.

If NODE has started the service again after a failed cleanup, the command only confirms
that cleanup, and the service keeps running. Unless the cluster is shared, run it on NODE.

Otherwise you can run it on any node. It applies to the current boot of NODE, as last
seen by the node where you run it. Another node that has seen a later start of srrd on
NODE keeps waiting, and explain reports that; repeat the command on that node.`,
			Example: `  srrctl confirm-stopped n3 web
  srrctl confirm-stopped n3 web --yes --reason "n3 is switched off"`,
		},
		Params: []Param{
			{Name: "node", Kind: Node, Arg: "NODE", Subject: true},
			{Name: "service", Kind: Service, Arg: "SERVICE", Subject: true},
			yes, reason,
		},
		Forms: []Form{{
			Title: "Confirm stopped", Risky: true,
			Effect: "You confirm that the service is not running on that node. Another node may start it at once.",
			Scope:  ForInstance, Offered: func(t *Target) bool {
				return t.Instance.Hold == api.Unknown || t.Instance.State == "active/failed held"
			},
		}},
	},
}

// The states of an instance in which its node takes commands for it.
var (
	disabled = []string{"disabled/stopped"}
	inactive = []string{"inactive/stopped", "failed/stopped", "deactivated/stopped"}
	started  = []string{"active/started"}
	failed   = []string{"active/failed"}
	active   = slices.Concat(started, failed, []string{"injected/stopped", "active/stopped", "active/starting", "active/stopping"})
)

// inState selects the instances on a reachable node that are known to be in one of the states.
func inState(states ...[]string) func(*Target) bool {
	all := slices.Concat(states...)
	return func(t *Target) bool {
		return t.Node.State != api.NodeDown && t.Instance.Hold != api.Unknown && slices.Contains(all, string(t.Instance.State))
	}
}

func supports(primitive string) func(*Target) bool {
	return func(t *Target) bool { return inState(started)(t) && slices.Contains(t.Service.Primitives, primitive) }
}

// clearable includes each started instance, because clear also resets the restart count.
func clearable(t *Target) bool {
	marked := t.Instance.Failure != nil || t.Instance.Has(api.FlagHeldOff)
	return inState(started, failed)(t) || marked && inState(disabled, inactive, active)(t)
}
