package api

import (
	"fmt"
	"slices"
	"strings"

	"srr/internal/base/routerid"
	"srr/internal/service"
)

// FindService returns the named service. The error wraps ErrNotFound and suggests a similar name.
func (s *Snapshot) FindService(name string) (*Service, error) {
	for i := range s.Services {
		if s.Services[i].Name == name {
			return &s.Services[i], nil
		}
	}
	return nil, notFound("service", name, s.serviceNames())
}

// On is the service's instance on a node, nil if there is none.
func (s *Service) On(node routerid.ID) *Instance {
	i := slices.IndexFunc(s.Instances, func(i Instance) bool { return i.RouterID == node })
	if i < 0 {
		return nil
	}
	return &s.Instances[i]
}

// FindUnit resolves a name to a group, or to the unit of a service. Where both exist and differ, "service/NAME" or
// "group/NAME" is needed.
func (s *Snapshot) FindUnit(word string) (service.Unit, error) {
	kind, name, qualified := strings.Cut(word, "/")
	if !qualified {
		kind, name = "", word
	}
	if qualified && kind != "group" && kind != "service" {
		return service.Unit{}, fmt.Errorf("find service or group %q: want NAME, service/NAME or group/NAME: %w", word, ErrNotFound)
	}
	group := service.Unit{Name: name, Group: true}
	isGroup := kind != "service" && slices.ContainsFunc(s.Units, func(u Unit) bool { return u.Group && u.Name == name })
	svc, err := s.FindService(name)
	isService := kind != "group" && err == nil
	switch {
	case isService && isGroup && svc.Unit() != group:
		return service.Unit{}, fmt.Errorf("find service or group %q: both a service and a group have this name; write service/%s or group/%s: %w", word, name, name, ErrNotFound)
	case isGroup:
		return group, nil
	case isService:
		return svc.Unit(), nil
	}
	return service.Unit{}, notFound("service or group", name, append(s.serviceNames(), s.groupNames()...))
}

// Unit names the unit that the service belongs to.
func (s *Service) Unit() service.Unit {
	if s.Group != "" {
		return service.Unit{Name: s.Group, Group: true}
	}
	return service.Unit{Name: s.Name}
}

// FindNode returns the node of that router ID or name. A name that several
// nodes use is refused.
func (s *Snapshot) FindNode(word string) (*Node, error) {
	var found []*Node
	names := make([]string, 0, len(s.Nodes))
	for i := range s.Nodes {
		n := &s.Nodes[i]
		if n.RouterID.String() == word {
			return n, nil
		}
		if n.Name != "" && strings.EqualFold(n.Name, word) {
			found = append(found, n)
		}
		names = append(names, n.Title())
	}
	switch len(found) {
	case 1:
		return found[0], nil
	case 0:
		if m := s.Shared.Member(word); m != nil && m.Witness {
			return nil, fmt.Errorf("no server %q; it is a witness, which runs no services and takes no commands but drain --for-reboot: %w", word, ErrNotFound)
		}
		return nil, notFound("node", word, names)
	}
	return nil, fmt.Errorf("find node %q: several nodes have this name; use the router ID: %w", word, ErrNotFound)
}

// Title is the node's name, or its router ID if it has not advertised a name.
func (n *Node) Title() string {
	if n.Name != "" {
		return n.Name
	}
	return n.RouterID.String()
}

// Title is the name of the instance's node, or its router ID.
func (i *Instance) Title() string {
	if i.Node != "" {
		return i.Node
	}
	return i.RouterID.String()
}

// Has reports whether the instance carries a flag.
func (i *Instance) Has(flag string) bool { return slices.Contains(i.Flags, flag) }

// Word returns a short label for the instance's state. An "unknown" instance may be running.
func (i *Instance) Word() string {
	config, run, _ := strings.Cut(service.StateWords(i.State), "/")
	switch {
	case i.Hold == Unknown:
		return "unknown"
	case !i.LastKnown.IsZero():
		return "not heard"
	case i.Has(FlagStray) && run == "stopped":
		return FlagStray
	case i.Has(FlagProbeFailed) && run == "stopped":
		return FlagProbeFailed
	case i.Runs() && i.Has(FlagDraining):
		return FlagDraining
	case i.Runs() && i.Has(FlagHandsOver):
		return FlagHandsOver
	case i.Runs() && i.Has(FlagPrepared):
		return FlagPrepared
	case i.Runs():
		return "runs"
	case i.State == "active/started":
		return "gone"
	case config == "active" && run == "stopped" && i.Has(FlagUnhealthy):
		return FlagUnhealthy
	case config == "active" && run == "stopped" && i.Has(FlagStandby):
		return "standby"
	case config == "active" && run == "stopped" && i.Has(FlagHeldOff):
		return "held off"
	case config == "active" && run == "stopped" && i.Has(FlagOutOfDate):
		return "no good copy"
	case config == "active" && run == "stopped" && i.Has(FlagUnreached):
		return "cannot announce"
	case config == "active" && run == "stopped" && i.Has(FlagDoubted):
		return FlagDoubted
	case config == "active" && run == "stopped" && i.Preflight != nil && i.Preflight.Result == PreflightFailed:
		return "preflight failed"
	case config == "active" && run == "stopped":
		return "ready"
	case config == "active":
		return run
	case config == "failed":
		return "refused"
	}
	return config
}

// Has reports whether the node carries a flag.
func (n *Node) Has(flag string) bool { return slices.Contains(n.Flags, flag) }

// NodeTitle is the name of a node by its router ID.
func (s *Snapshot) NodeTitle(id routerid.ID) string {
	for i := range s.Nodes {
		if s.Nodes[i].RouterID == id {
			return s.Nodes[i].Title()
		}
	}
	return id.String()
}

func (s *Snapshot) serviceNames() []string {
	names := make([]string, len(s.Services))
	for i := range s.Services {
		names[i] = s.Services[i].Name
	}
	return names
}

func (s *Snapshot) groupNames() []string {
	var names []string
	for _, u := range s.Units {
		if u.Group {
			names = append(names, u.Name)
		}
	}
	return names
}

// notFound returns an ErrNotFound that suggests a similar known name, if there is one.
func notFound(kind, name string, known []string) error {
	for _, k := range known {
		if nearlyEqual(k, name) {
			return fmt.Errorf("no %s %q, did you mean %q: %w", kind, name, k, ErrNotFound)
		}
	}
	if len(known) == 0 {
		return fmt.Errorf("no %s %q; none is configured: %w", kind, name, ErrNotFound)
	}
	return fmt.Errorf("no %s %q: %w", kind, name, ErrNotFound)
}

// nearlyEqual reports whether a and b differ by one insertion, deletion, substitution or transposition, or one is a
// prefix of the other.
func nearlyEqual(a, b string) bool {
	a, b = strings.ToLower(a), strings.ToLower(b)
	if len(a) < 2 || len(b) < 2 {
		return false
	}
	if strings.HasPrefix(a, b) || strings.HasPrefix(b, a) {
		return true
	}
	i := 0
	for i < len(a) && i < len(b) && a[i] == b[i] {
		i++
	}
	j := 0
	for j < len(a)-i && j < len(b)-i && a[len(a)-1-j] == b[len(b)-1-j] {
		j++
	}
	ra, rb := a[i:len(a)-j], b[i:len(b)-j]
	swapped := len(ra) == 2 && len(rb) == 2 && ra[0] == rb[1] && ra[1] == rb[0]
	return len(ra) <= 1 && len(rb) <= 1 || swapped
}

// Unit returns the group or ungrouped service with that key, or nil.
func (s *Snapshot) Unit(key service.Unit) *Unit {
	for i := range s.Units {
		if s.Units[i].Key() == key {
			return &s.Units[i]
		}
	}
	return nil
}
