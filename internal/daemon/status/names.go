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

// The core knows nodes by their router IDs, and so do its texts. People know them by name.

// Named puts the names of nodes into a text of the core, and into the command that ends some of
// them what it is about: it can be typed then.
func Named(s *api.Snapshot, text string) string {
	text = routerid.Name(text, s.NodeTitle)
	if !strings.Contains(text, " is unknown on ") { // as in most texts, for which the expression is too slow
		return text
	}
	return unclear.ReplaceAllString(text, "$1 is unknown on $2: $3 (srrctl confirm-stopped $2 $1)")
}

// unclear is what the core says of a service on a node that does not tell whether it runs there.
var unclear = regexp.MustCompile(`(\S+) is unknown on (\S+): ([^()]*) \(srrctl confirm-stopped\)`)

// outside are the reasons whose detail was said by a program or a person: it stays as it is.
var outside = map[string]bool{
	string(service.PrimitiveFailed): true, string(service.ProcessDied): true, string(service.CheckDown): true,
	string(service.CheckUnknownLong): true, string(service.AddressFailed): true, string(service.StrayFound): true,
	string(service.Adopted): true, "command": true,
}

// Event puts the names of nodes into an entry of the journal.
func Event(s *api.Snapshot, e api.Event) api.Event {
	if !outside[e.Reason] {
		e.Reason, e.Detail = Named(s, e.Reason), Named(s, e.Detail)
	}
	return e
}

// Refused is what the core answers to a command that it refuses, with the names of nodes.
func Refused(s *api.Snapshot, err error) error {
	switch {
	case errors.Is(err, node.ErrRefused):
		return &api.Refusal{Rule: "rule", Text: Named(s, strings.TrimPrefix(err.Error(), "refused: "))}
	case errors.Is(err, node.ErrUnknown):
		return fmt.Errorf("%s: %w", Named(s, err.Error()), api.ErrNotFound)
	}
	return err
}

// name puts the names of nodes into all that the core has said.
func name(s *api.Snapshot) {
	done := map[string]string{} // many services are where they are for the same reason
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
			if inst.HoldReason != "" { // where it is and what to type is said beside it
				inst.HoldReason = strings.TrimPrefix(named(inst.HoldReason), "unknown on "+inst.Title()+": ")
				inst.HoldReason = strings.TrimSuffix(inst.HoldReason, " (srrctl confirm-stopped)")
			}
			if !outside[inst.Reason] {
				inst.Detail = named(inst.Detail)
			}
			if inst.Pending != nil {
				inst.Pending.Action = named(inst.Pending.Action)
			}
		}
	}
	for i := range s.Alarms {
		switch a := &s.Alarms[i]; a.Code {
		case "failed", "refused", "check", "address": // as a program said it
		default:
			a.Text = named(a.Text)
		}
	}
}
