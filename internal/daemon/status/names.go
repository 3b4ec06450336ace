package status

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/node"
	"srr/internal/service"
)

// The core's texts identify nodes by router ID; operators know them by name.

// Named replaces router IDs in a text of the core by node names, and completes a suggested confirm-stopped command
// with its arguments.
func Named(s *api.Snapshot, text string) string {
	text = routerid.Name(text, s.NodeTitle)
	if !strings.Contains(text, " is unknown on ") { // fast path, since the regular expression is slow
		return text
	}
	return unclear.ReplaceAllString(text, "$1 is unknown on $2: $3 (srrctl confirm-stopped $2 $1)")
}

// unclear matches the core's text for a service whose state on a node is unknown.
var unclear = regexp.MustCompile(`(\S+) is unknown on (\S+): ([^()]*) \(srrctl confirm-stopped\)`)

// verbatimReasons are the reasons whose detail comes from a program or a person, and is left unchanged.
var verbatimReasons = map[string]bool{
	string(service.PrimitiveFailed): true, string(service.ProcessDied): true, string(service.CheckDown): true,
	string(service.CheckUnknownLong): true, string(service.AddressFailed): true, string(service.StrayFound): true,
	string(service.Adopted): true, "command": true,
}

// Event puts the names of nodes into an entry of the journal.
func Event(s *api.Snapshot, e api.Event) api.Event {
	if !verbatimReasons[e.Reason] {
		e.Reason, e.Detail = Named(s, e.Reason), Named(s, e.Detail)
	}
	return e
}

// Refused converts the core's error for a command to an API error, with node names.
func Refused(s *api.Snapshot, err error) error {
	switch {
	case errors.Is(err, node.ErrRefused):
		return &api.Refusal{Rule: "rule", Text: Named(s, strings.TrimPrefix(err.Error(), "refused: "))}
	case errors.Is(err, node.ErrUnknown):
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
			if inst.HoldReason != "" { // the node and the command are displayed separately
				inst.HoldReason = strings.TrimPrefix(named(inst.HoldReason), "unknown on "+inst.Title()+": ")
				inst.HoldReason = strings.TrimSuffix(inst.HoldReason, " (srrctl confirm-stopped)")
			}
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
