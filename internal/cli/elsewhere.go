package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"srr/internal/api"
	"srr/internal/api/client"
	"srr/internal/api/command"
	"srr/internal/service"
)

// This file sends commands to other nodes than the one that srrctl is connected to.

// switchTo makes the client send its requests to a node.
func (a *app) switchTo(node string) error {
	if err := a.checkNode(node); err != nil {
		return err
	}
	a.remote.on = node
	a.client = a.client.Via(node)
	return nil
}

// isLocal reports whether srrctl uses the control socket.
func (a *app) isLocal() bool { return a.server() == "" && a.contextName() == "" }

// takesNode adds an optional last argument, which stands for --on. For a witness, a server takes the command.
func (a *app) takesNode(spec *command.Spec, cmd *cobra.Command) {
	own := placeholders(spec)
	cmd.Args = args(append(own, "[NODE]")...)
	completeOwn := cmd.ValidArgsFunction
	cmd.ValidArgsFunction = func(cmd *cobra.Command, given []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(given) == len(own) {
			return a.completeNodes(cmd, given, prefix)
		}
		return completeOwn(cmd, given, prefix)
	}
	send := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, given []string) error {
		if len(given) == len(own) {
			return send(cmd, given)
		}
		node := given[len(own)]
		if node == "" {
			return a.usage(errors.New("NODE is empty"))
		}
		if concernsReboot := spec.Words == "undrain" || cmd.Flags().Changed("for-reboot"); concernsReboot && a.isWitness(cmd.Context(), node) {
			a.witness = node
			return send(cmd, given[:len(own)])
		}
		if a.remote.on != "" && a.remote.on != node {
			return a.usage(errors.New("give either NODE or --on, not both"))
		}
		if err := a.switchTo(node); err != nil {
			return err
		}
		return send(cmd, given[:len(own)])
	}
}

func (a *app) isWitness(ctx context.Context, name string) bool {
	s, err := a.client.Snapshot(ctx)
	return err == nil && slices.Contains(s.Witnesses(), name)
}

// serviceElsewhere returns the service of a command that may have to act on other nodes. It returns nil if the command
// names its node, or if the daemon is to report what is wrong.
func (a *app) serviceElsewhere(ctx context.Context, name string) (*api.Snapshot, *api.Service) {
	if a.remote.on != "" {
		return nil, nil
	}
	s, err := a.client.Snapshot(ctx)
	if err != nil {
		return nil, nil
	}
	svc, err := s.FindService(name)
	if err != nil {
		return nil, nil
	}
	return &s, svc
}

// relaysTo reports whether the local daemon can pass a command to a node. Neither may be of an older version.
func (a *app) relaysTo(s *api.Snapshot, node string) bool {
	member := s.Shared.Member(node)
	return a.isLocal() && member != nil && member.Relays
}

// clientOf returns a client for queries to a node of a snapshot, or why there is none.
func (a *app) clientOf(s *api.Snapshot, n *api.Node) (*client.Client, error) {
	hasConsole := !a.isLocal() && n.Console != ""
	switch {
	case n.Self:
		return a.client, nil
	case n.State != api.NodeUp:
		return nil, errors.New("it is " + n.State)
	case !hasConsole && !a.relaysTo(s, n.Name):
		return nil, errors.New("it cannot be queried from here; run the command on " + n.Title())
	}
	return a.client.Via(n.RouterID.String()), nil
}

// followsService sends a command to the node that runs the service, unless this one has it. An anycast service has no
// such node: the only other instance is the last that serves.
func (a *app) followsService(spec *command.Spec, cmd *cobra.Command) {
	send := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, given []string) error {
		s, svc := a.serviceElsewhere(cmd.Context(), given[0])
		if svc == nil {
			return send(cmd, given)
		}
		holders := svc.Running()
		here := svc.On(s.RouterID)
		switch isHere := here != nil && here.Occupies(); {
		case isHere || len(holders) == 0:
		case len(holders) > 1 || svc.Anycast != nil || !a.relaysTo(s, holders[0].Title()):
			return &api.Refusal{
				Rule: "not-here", Text: fmt.Sprintf("%s does not run on %s, but on %s", svc.Name, s.Node, nodeTitles(holders)),
				Advice: a.commandOn(s, holders[0].Title(), spec.Words+" "+svc.Name),
			}
		default:
			if err := a.switchTo(holders[0].Title()); err != nil {
				return err
			}
			a.replyFrom = holders[0].Title()
		}
		return send(cmd, given)
	}
}

// confirmsCleanupThere sends the confirmation of a failed cleanup to the node that runs the service again. On any other
// node it would mean that the service may start.
func (a *app) confirmsCleanupThere(_ *command.Spec, cmd *cobra.Command) {
	send := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, given []string) error {
		s, svc := a.serviceElsewhere(cmd.Context(), given[1])
		if svc == nil {
			return send(cmd, given)
		}
		node, err := s.FindNode(given[0])
		if err != nil || node.RouterID == s.RouterID {
			return send(cmd, given)
		}
		if i := svc.On(node.RouterID); i != nil && hasResumed(i) && a.relaysTo(s, i.Title()) {
			if err := a.switchTo(i.Title()); err != nil {
				return err
			}
		}
		return send(cmd, given)
	}
}

// hasResumed reports whether a node that is still heard has started an instance again after a failed cleanup.
func hasResumed(i *api.Instance) bool {
	return hasFailed(i) && i.HasFailedCleanup()
}

// clearsEverywhere also clears the failures of a service on the other nodes, or else says where they are.
func (a *app) clearsEverywhere(_ *command.Spec, cmd *cobra.Command) {
	send := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, given []string) (err error) {
		s, svc := a.serviceElsewhere(cmd.Context(), given[0])
		if svc == nil {
			return send(cmd, given)
		}
		failedElsewhere := func(i *api.Instance) bool { return i.RouterID != s.RouterID && hasFailed(i) }
		reached := svc.Select(func(i *api.Instance) bool { return failedElsewhere(i) && a.relaysTo(s, i.Title()) })
		left := svc.Select(func(i *api.Instance) bool { return failedElsewhere(i) && !a.relaysTo(s, i.Title()) })
		if len(left) > 0 {
			a.replyFrom = s.Node
		}
		if len(reached) == 0 {
			err = send(cmd, given)
		} else {
			if here := svc.On(s.RouterID); here != nil { // without a failure, it may still have a count of restarts or fencings
				reached = append(reached, here)
			}
			err = a.sendToEach(reached, func() error { return send(cmd, given) })
		}
		if len(left) > 0 {
			a.printError("warning: %s has failed on %s, where this command has no effect", svc.Name, nodeTitles(left))
			a.printAdvice(a.commandOn(s, left[0].Title(), "clear "+svc.Name))
		}
		return err
	}
}

// hasFailed omits an instance that could not be stopped, which needs confirm-stopped.
func hasFailed(i *api.Instance) bool {
	isMarked := i.Failure != nil || i.Has(api.FlagHeldOff)
	return isMarked && i.LastKnown.IsZero() && i.State != service.FailedHeld.String()
}

// sendToEach tries all nodes, reports the errors of all but the last failing one, and returns that.
func (a *app) sendToEach(instances []*api.Instance, send func() error) (last error) {
	var lastNode string
	out := a.Out
	for k, i := range instances {
		if a.format == formatJSON && k < len(instances)-1 { // The output is one value.
			a.Out = io.Discard
		}
		if err := a.switchTo(i.Title()); err != nil {
			return err
		}
		a.replyFrom = i.Title()
		err := send()
		a.Out = out
		if err != nil && last != nil {
			a.printError("%s: %v", lastNode, last)
		}
		if err != nil {
			last = err
			lastNode = i.Title()
		}
	}
	a.remote.on = lastNode // which prefixes a refusal
	return last
}

func nodeTitles(instances []*api.Instance) string {
	var titles []string
	for _, i := range instances {
		titles = append(titles, i.Title())
	}
	return strings.Join(titles, " and ")
}

// commandOn advises a command for another node.
func (a *app) commandOn(s *api.Snapshot, node, arguments string) string {
	if a.isLocal() && !a.relaysTo(s, node) {
		return "on " + node + ": srrctl " + arguments
	}
	return "srrctl --on " + node + " " + arguments
}

// relayedQueries are the commands in advice that work with --on, besides those of command.All.
var relayedQueries = []string{"status", "doctor", "show", "output", "explain", "quorum", "events"}

// takesOn reports whether a command works with --on.
func takesOn(arguments string) bool {
	verb, _, _ := strings.Cut(arguments, " ")
	return slices.Contains(relayedQueries, verb) || slices.ContainsFunc(command.All, func(spec *command.Spec) bool {
		return strings.HasPrefix(arguments, spec.Words) && spec.Runs == command.OnTarget
	})
}

// adviceFromHere rewrites the commands that a problem advises "there", so that they can be run on this server.
func adviceFromHere(s *api.Snapshot, p *api.Problem) string {
	const there = "there: "
	before, rest, found := strings.Cut(p.Advice, there)
	member := s.Shared.Member(p.About.Node)
	n := s.NodeNamed(p.About.Node)
	isRelayed := member != nil && member.Relays && !member.Self && n != nil && n.State == api.NodeUp
	if !found || !isRelayed {
		return p.AdviceAt(s)
	}
	advice := api.ParseAdvice(rest)
	for _, clause := range advice {
		for i := range clause.Commands {
			if takesOn(clause.Arguments(i)) {
				clause.Commands[i] = "--on " + member.Name + " " + clause.Commands[i]
			}
		}
	}
	rest = advice.String()
	if strings.HasPrefix(rest, "srrctl --on ") {
		return before + rest
	}
	return before + there + rest
}
