package status

import (
	"errors"
	"fmt"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/node"
	"srr/internal/service"
)

// The core's texts identify nodes by router ID; operators know them by name.

// Named replaces router IDs in a text of the core by node names.
func Named(s *api.Snapshot, text string) string { return routerid.Name(text, s.NodeTitle) }

// verbatimReasons are the reasons whose detail comes from a program or a person, and is left unchanged.
var verbatimReasons = map[string]bool{
	string(service.PrimitiveFailed): true, string(service.ProcessDied): true, string(service.CheckDown): true,
	string(service.CheckUnknownLong): true, string(service.AddressFailed): true, string(service.StrayFound): true,
	string(service.Adopted): true,
}

// Event puts the names of nodes into an entry of the journal.
func Event(s *api.Snapshot, e api.Event) api.Event {
	if !verbatimReasons[e.Reason] {
		e.Reason, e.Detail = Named(s, e.Reason), Named(s, e.Detail)
	}
	e.Peer = Named(s, e.Peer)
	return e
}

// Refused converts the core's error for a command to an API error, with node names.
func Refused(s *api.Snapshot, err error) error {
	if refusal, ok := errors.AsType[*node.Refusal](err); ok {
		return &api.Refusal{Rule: "rule", Text: Named(s, refusal.Why)}
	}
	if errors.Is(err, node.ErrUnknown) {
		return fmt.Errorf("%s: %w", Named(s, err.Error()), api.ErrNotFound)
	}
	return err
}

// nameNodes replaces router IDs by node names in all texts from the core.
func nameNodes(s *api.Snapshot) {
	done := map[string]string{} // cache, since many services have the same text
	named := func(text string) string {
		if text != "" && done[text] == "" {
			done[text] = Named(s, text)
		}
		return done[text]
	}
	for i := range s.Gate.Reasons {
		s.Gate.Reasons[i] = named(s.Gate.Reasons[i])
	}
	for i := range s.Services {
		for k := range s.Services[i].Instances {
			inst := &s.Services[i].Instances[k]
			inst.Stays = named(inst.Stays)
			inst.HoldReason = named(inst.HoldReason)
			if !verbatimReasons[inst.Reason] {
				inst.Detail = named(inst.Detail)
			}
			if inst.Pending != nil {
				inst.Pending.Action = named(inst.Pending.Action)
			}
		}
	}
	for i := range s.Alarms {
		switch a := &s.Alarms[i]; a.Code {
		case "failed", "refused", "check", "address": // these quote a program
		default:
			a.Text = named(a.Text)
		}
	}
}
