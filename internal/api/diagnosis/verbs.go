package diagnosis

import (
	"slices"

	"srr/internal/api"
)

// UnitVerbs are the verbs on a unit that have a meaning in its present state, in
// the order in which a person looks for them.
func UnitVerbs(s *api.Snapshot, u *api.Unit) []api.Verb {
	var v []api.Verb
	if u.Stopped() {
		v = append(v, api.Run)
	}
	if len(u.Ranking) > 1 {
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

// InstanceVerbs are the verbs on one instance that have a meaning in its
// present state. They are given on the node of the instance, but for
// confirm-stopped, which others say of it.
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
		if !slices.Contains(v, api.Clear) { // used restarts
			v = append(v, api.Clear)
		}
		return append(v, api.Deactivate, api.Disable)
	case "injected/stopped", "active/stopped", "active/starting", "active/stopping", "active/failed":
		return append(v, api.Deactivate, api.Disable)
	}
	return nil
}

func supports(s *api.Service, primitive string) bool { return slices.Contains(s.Primitives, primitive) }

// NodeVerbs are the verbs on a node that have a meaning in its present state.
// They are given there.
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
