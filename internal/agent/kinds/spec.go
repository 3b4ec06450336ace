package kinds

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"srr/internal/agent"
	"srr/internal/agent/mirrored"
	"srr/internal/agent/none"
	"srr/internal/agent/ocf"
	"srr/internal/agent/systemd"
	"srr/internal/service"
)

// Spec is how the primitives of one service are carried out.
type Spec struct {
	Service string
	Kind    string // its key; empty: an address without processes
	Keys
	// NodeParameters are added to Parameters on this node. String omits them.
	NodeParameters ocf.Parameters
	// Has marks the primitives that the agent implements.
	Has [service.NumPrimitives]bool

	// ForeignUnit returns the service of a systemd unit that this one should not start, or "". It is set only for Validate.
	ForeignUnit func(unit string) string
	// Systemd is set only for Validate, which otherwise opens a connection of its own.
	Systemd systemd.Connector

	// The rest is set for kinds with an Engine; Fenced also for units.
	Cluster  string
	Fenced   bool // the service, or another one of its group, is strict
	Resource bool // it has no address
}

// Defaults returns the default values of the keys.
func Defaults() Keys { return Keys{Mirror: mirrored.Defaults()} }

// NewSpec builds a Spec from validated keys, which set at most one kind.
func NewSpec(name string, kind *Kind, keys Keys) Spec {
	s := Spec{Service: name, Keys: keys}
	if keys.Mirror.Device == "" {
		s.Mirror = mirrored.Spec{} // without the defaults
	}
	if kind == nil {
		return s
	}
	s.Kind = kind.Key
	for _, p := range kind.Implemented {
		s.Has[p] = len(keys.Primitives) == 0 || slices.Contains(keys.Primitives, p.String())
	}
	if keys.Promotable { // a failed promoted instance is not recovered in place: another node is promoted
		s.Has[service.Deactivate], s.Has[service.Restart], s.Has[service.Reload] = true, false, false
	}
	return s
}

// Program returns the Spec of a standalone program, such as a check command.
func Program(service string, command []string) Spec {
	return Spec{Service: service, Kind: "run", Keys: Keys{Run: command}}
}

// Traits returns the Kind; zero without an agent.
func (s *Spec) Traits() Kind {
	if k := Of(s.Kind); k != nil {
		return *k
	}
	return Kind{}
}

// Validate reports what would keep the agent from working.
func (s *Spec) Validate(ctx context.Context) error {
	if validate := s.Traits().Validate; validate != nil {
		return validate(ctx, s)
	}
	return nil
}

// Open makes the agent.
func (s *Spec) Open(h *Host) (agent.Agent, error) {
	if open := s.Traits().Open; open != nil {
		return open(h, s)
	}
	return none.Agent{}, nil
}

func (s *Spec) implemented() (ps []service.Primitive) {
	for p, has := range s.Has {
		if has {
			ps = append(ps, service.Primitive(p))
		}
	}
	return ps
}

// String identifies the agent, identically on every node: the digest of the service covers it.
func (s *Spec) String() string {
	k := s.Traits()
	if k.Value == nil {
		return "none"
	}
	text := k.Key + " "
	switch v := k.Value(&s.Keys).(type) {
	case *string:
		text += *v
		if len(s.Parameters) > 0 { // quoted like command arguments, which configuration diffs redact
			text = k.Key + " " + strings.Trim(fmt.Sprintf("%q", append([]string{*v}, s.Parameters.Pairs()...)), "[]")
		}
	case *[]string:
		text += strings.Trim(fmt.Sprintf("%q", *v), "[]") // each in quotes
	default:
		text += fmt.Sprint(v)
	}
	if s.Promotable {
		text += " promotable"
	} else if implemented := s.implemented(); len(implemented) < len(k.Implemented) {
		text += " answers " + strings.Trim(strings.ReplaceAll(fmt.Sprint(implemented), " ", ", "), "[]")
	}
	if s.Instance != "" {
		text += " instance " + s.Instance
	}
	if s.PIDFile != "" {
		text += " pid-file " + s.PIDFile
	}
	return text
}

// NodeText identifies NodeParameters, quoted like those in String.
func (s *Spec) NodeText() string {
	if len(s.NodeParameters) == 0 {
		return ""
	}
	return strings.Trim(fmt.Sprintf("%q", append([]string{s.OCF}, s.NodeParameters.Pairs()...)), "[]")
}

// parameters returns the parameters that the agent gets on this node.
func (s *Spec) parameters() ocf.Parameters {
	all := ocf.Parameters{}
	maps.Copy(all, s.Parameters)
	maps.Copy(all, s.NodeParameters)
	return all
}

// Short is for display: it omits command arguments, which may hold a password.
func (s *Spec) Short() string {
	k := s.Traits()
	if k.Value == nil {
		return "none"
	}
	switch v := k.Value(&s.Keys).(type) {
	case *string:
		if s.Promotable {
			return k.Key + " " + *v + ", promotable"
		}
		return k.Key + " " + *v
	case *[]string:
		return k.Key + " " + (*v)[0]
	case interface{ Short() string }:
		return k.Key + " " + v.Short()
	default:
		return k.Key + " " + fmt.Sprint(v)
	}
}
