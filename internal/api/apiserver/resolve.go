package apiserver

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"srr/internal/api"
	"srr/internal/api/command"
	"srr/internal/base/routerid"
	"srr/internal/service"
)

// invalid is the error for a request that is malformed regardless of the state.
type invalid struct{ text string }

func (e *invalid) Error() string { return e.text }

func invalidf(format string, args ...any) error { return &invalid{fmt.Sprintf(format, args...)} }

// resolve validates a request and resolves its names in the snapshot. Its errors are *invalid or *api.Refusal, or wrap
// api.ErrNotFound.
func resolve(r *api.Request, s *api.Snapshot, now time.Time, author string) (api.Command, error) {
	spec := command.OfVerb(r.Verb)
	if spec == nil {
		return api.Command{}, invalidf("unknown verb %q", r.Verb)
	}
	if err := checkForm(r, spec, now); err != nil {
		return api.Command{}, err
	}
	c := api.Command{
		Verb: r.Verb, Service: r.Service, Until: r.Until.Truncate(time.Second), Reason: r.Reason,
		StopRest: r.StopRest, Member: r.Member, OrBack: r.OrBack, On: r.On, Pending: r.Pending, Confirmed: r.Confirmed,
		Author: author, Departure: api.Departure{ForReboot: r.ForReboot},
	}
	if r.Service != "" {
		svc, err := s.FindService(r.Service)
		if err != nil {
			return api.Command{}, err
		}
		if spec.Param("service").Local && !svc.Local {
			return api.Command{}, notHere(s, r.Verb, svc)
		}
	}
	if r.Unit != "" {
		u, err := s.FindUnit(r.Unit)
		if err != nil {
			return api.Command{}, err
		}
		c.Unit = u
		c.Named = namedMember(s, u, r.Unit)
		if r.Member && c.Named == "" {
			return api.Command{}, invalidf("--member needs the name of a service in a group, and %q is not one", r.Unit)
		}
		if member := anyMember(s, u); spec.Param("unit").Local && member != nil && !localUnit(s, u) {
			return api.Command{}, notHere(s, r.Verb, member)
		}
	}
	if r.Node != "" && spec.Param("for_reboot") != nil {
		c.Witness = r.Node
		return c, checkWitness(r, s)
	}
	if r.Node != "" {
		switch n, err := s.FindNode(r.Node); {
		case err == nil && (n.RouterID != 0 || r.Verb != api.ConfirmStopped):
			c.Node = n.RouterID
		case r.Verb == api.ConfirmStopped && s.RequiresFencing(r.Service):
			c.Unproven = r.Node
		case err != nil:
			return api.Command{}, err
		}
	}
	if r.Verb == api.ConfirmStopped && !r.Confirmed {
		node := cmp.Or(c.Unproven, s.NodeTitle(c.Node))
		return api.Command{}, cmp.Or(confirmCleanupRisk(s, r.Service, c.Node), confirmStoppedRisk(r.Service, node))
	}
	return c, nil
}

// checkWitness validates the node of a drain or an undrain.
func checkWitness(r *api.Request, s *api.Snapshot) error {
	switch {
	case !slices.Contains(s.Witnesses(), r.Node):
		return invalidf("%s does not take a node, unless that is a witness", r.Verb)
	case r.Verb == api.Drain && !r.ForReboot:
		return &api.Refusal{Rule: "witness", Text: r.Node + " is a witness, and runs no services", Advice: "srrctl drain " + r.Node + " --for-reboot"}
	}
	return nil
}

// confirmCleanupRisk is confirmStoppedRisk for a service that runs again after a failed cleanup; otherwise nil.
func confirmCleanupRisk(s *api.Snapshot, name string, node routerid.ID) error {
	svc, err := s.FindService(name)
	if err != nil {
		return nil
	}
	i := svc.On(node)
	if i == nil || !i.Runs() || !i.HasFailedCleanup() {
		return nil
	}
	return &api.Refusal{
		Rule: "needs-confirmation",
		Text: fmt.Sprintf("you are about to state that the failed cleanup of %s has left nothing on %s; it keeps running, and may "+
			"move again; a disk that stays mounted there is then corrupted", name, i.Title()),
		Advice:   "remove what that stop has left, such as a second mount; then confirm with --yes",
		NeedsYes: true,
	}
}

// confirmStoppedRisk returns the refusal that explains the risk of a false confirmation.
func confirmStoppedRisk(svc, node string) error {
	return &api.Refusal{
		Rule: "needs-confirmation",
		Text: fmt.Sprintf("you are about to state that %s does not run on %s; another node may start it at once, and if it does run there, "+
			"it runs twice (split brain): clients reach two instances, and a disk or database that both write to is corrupted", svc, node),
		Advice:   fmt.Sprintf("make sure that %s is powered off, or that no process of %s runs there and its address is removed; then confirm with --yes", node, svc),
		NeedsYes: true,
	}
}

// checkForm rejects missing, superfluous and malformed arguments.
func checkForm(r *api.Request, spec *command.Spec, now time.Time) error {
	fields := []struct {
		param, name string
		given       bool
	}{
		{"service", "a service", r.Service != ""},
		{"unit", "a service or group", r.Unit != ""},
		{"node", "a node", r.Node != ""},
		{"until", "a time", !r.Until.IsZero()},
		{"stop_rest", "stop_rest", r.StopRest},
		{"for_reboot", "for_reboot", r.ForReboot},
		{"member", "member", r.Member},
		{"or_back", "or_back", r.OrBack},
		{"on", "on", r.On},
		{"pending", "pending", r.Pending},
	}
	for _, f := range fields {
		p := spec.Param(f.param)
		if f.given && p == nil {
			return invalidf("%s does not take %s", r.Verb, f.name)
		}
		if !f.given && p != nil && p.Mandatory() && p.Kind != command.Switch {
			return invalidf("%s needs %s", r.Verb, f.name)
		}
	}
	if !r.Until.IsZero() && !r.Until.After(now) {
		return invalidf("until %s is in the past", r.Until.Format(time.RFC3339))
	}
	if len(r.Reason) > api.MaxReason || !api.Printable(r.Reason) {
		return invalidf("the reason must be one printable line of at most %d bytes", api.MaxReason)
	}
	return nil
}

// namedMember returns the member of a group that a request names, or "" if it names the unit itself.
func namedMember(s *api.Snapshot, u service.Unit, given string) string {
	svc, err := s.FindService(strings.TrimPrefix(given, "service/"))
	if err != nil || !u.Group || svc.Unit() != u {
		return ""
	}
	return svc.Name
}

func anyMember(s *api.Snapshot, u service.Unit) *api.Service {
	for i := range s.Services {
		if s.Services[i].Unit() == u {
			return &s.Services[i]
		}
	}
	return nil
}

func localUnit(s *api.Snapshot, u service.Unit) bool {
	for i := range s.Services {
		if s.Services[i].Unit() == u && s.Services[i].Local {
			return true
		}
	}
	return false
}

// notHere refuses a verb that acts on the local instance where there is none.
func notHere(s *api.Snapshot, v api.Verb, svc *api.Service) error {
	var nodes []string
	for i := range svc.Instances {
		nodes = append(nodes, svc.Instances[i].Title())
	}
	r := &api.Refusal{
		Rule: "not-here",
		Text: fmt.Sprintf("%s acts on this node, and %s is not configured on %s", v, svc.Name, s.Node),
	}
	if len(nodes) > 0 {
		r.Advice = fmt.Sprintf("run the command on %s, or select that node with --on", strings.Join(nodes, " or "))
	}
	return r
}

// refuseStaleReplica refuses a move to a node with a stale replica, and reports the progress of its resync. The core
// would refuse the move too, but does not know the progress.
func refuseStaleReplica(s *api.Snapshot, c *api.Command) error {
	to := s.NodeTitle(c.Node)
	switch u := s.Unit(c.Unit); {
	case c.Verb == api.Start && u != nil && !u.Stopped():
		to = s.Node
	case c.Verb != api.Move:
		return nil
	}
	if disk := s.FollowingDisk(c.Unit); disk != nil {
		return &api.Refusal{Rule: "out-of-date", Text: disk.Name + " " + api.FollowsSite, Advice: "on " + disk.Mirror.FollowingNode + ": srrctl follow status"}
	}
	svc, old := s.OldCopy(c.Unit, to)
	if old == nil {
		return nil
	}
	r := &api.Refusal{
		Rule: "out-of-date", Text: fmt.Sprintf("the replica of %s on %s is %s; until it is up to date, %s cannot run there", svc.Name, to, old.Summary(), c.Unit),
		Advice: "srrctl show " + svc.Name + " has the progress",
	}
	switch on := svc.Running(); {
	case len(on) == 0:
		r.Advice = "srrctl explain " + svc.Name + " shows what it waits for"
	case old.State == api.CopyCatchingUp:
		r.Advice = fmt.Sprintf("srrctl mirror wait %s %s returns when it is", svc.Name, to)
	case !svc.Mirror.Holder && svc.Mirror.ProgressFrom == "":
		r.Advice = fmt.Sprintf("%s is the primary, and only it shows the progress: srrctl show %s", on[0].Title(), svc.Name)
	}
	return r
}
