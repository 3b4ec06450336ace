package diagnosis

import (
	"slices"

	"srr/internal/api"
)

// UnitVerbs returns the verbs that apply to a unit in its current state, in display order.
func UnitVerbs(s *api.Snapshot, u *api.Unit) []api.Verb {
	var v []api.Verb
	stoppedMember := func(svc api.Service) bool { return svc.StoppedMember != "" && svc.Unit() == u.Key() }
	if u.Stopped() || u.Group && slices.ContainsFunc(s.Services, stoppedMember) {
		v = append(v, api.Run)
	}
	if len(u.Ranking) > 1 && s.AnycastOf(u) == nil {
		v = append(v, api.Move)
	}
	if u.Moved() != nil {
		v = append(v, api.Unmove)
	}
	if !u.Stopped() {
		v = append(v, api.Stop)
	}
	return v
}

// InstanceVerbs returns the verbs that apply to an instance in its current state. They are sent to the instance's node,
// except confirm-stopped, which is sent to another node.
func InstanceVerbs(svc *api.Service, i *api.Instance) (v []api.Verb) {
	if i.Hold == api.Unknown {
		return []api.Verb{api.ConfirmStopped}
	}
	if i.Failure != nil || i.Has(api.FlagHeldOff) || i.State == "active/failed" {
		v = append(v, api.Clear)
	}
	switch i.State {
	case "disabled/stopped":
		return append(v, api.Enable)
	case "inactive/stopped", "failed/stopped":
		return append(v, api.Activate, api.Disable)
	case "deactivated/stopped":
		return append(v, api.Activate, api.Disable)
	case "active/failed held":
		return []api.Verb{api.ConfirmStopped}
	case "active/started":
		if supports(svc, "restart") {
			v = append(v, api.Restart)
		}
		if supports(svc, "reload") {
			v = append(v, api.Reload)
		}
		if svc.CheckIntervalSeconds > 0 {
			v = append(v, api.CheckNow)
		}
		if !slices.Contains(v, api.Clear) { // resets the restart count
			v = append(v, api.Clear)
		}
		return append(v, api.Deactivate, api.Disable)
	case "injected/stopped", "active/stopped", "active/starting", "active/stopping", "active/failed":
		return append(v, api.Deactivate, api.Disable)
	}
	return nil
}

func supports(s *api.Service, primitive string) bool { return slices.Contains(s.Primitives, primitive) }

// NodeVerbs returns the verbs that apply to a node in its current state. They are sent to that node.
func NodeVerbs(n *api.Node) []api.Verb {
	if n.State != api.NodeUp {
		return nil
	}
	drain := api.Drain
	if n.Has(api.FlagDrained) {
		drain = api.Undrain
	}
	return []api.Verb{drain, api.Maintenance, api.ReloadConfig, api.Detach, api.Shutdown}
}
