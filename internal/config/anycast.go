package config

import (
	"slices"

	"github.com/goccy/go-yaml/ast"

	"srr/internal/service"
)

// AnycastValue is true, false, or a mapping.
type AnycastValue struct {
	// A failed health check or a drain withdraws a node's route only while at least this many other nodes serve.
	Min int `yaml:"min" need:"required" min:"1" max:"255"`
}

func (a *AnycastValue) decodeYAML(d *decoder, n ast.Node) {
	a.Min = 1
	if on, ok := n.(*ast.BoolNode); !ok {
		type plain AnycastValue
		d.mapping(n, (*plain)(a), "write true, or {min: 2}")
	} else if !on.Value {
		a.Min = 0
	}
}

func (s *ServiceSection) isAnycast() bool { return s.Anycast.Min > 0 }

// anycast rejects the settings that assume a single instance.
func (v *validator) anycast(s *ServiceSection) {
	const remove = "remove this key, or anycast"
	onLAN := slices.IndexFunc(s.Addresses, func(a ServiceAddress) bool { return a.LAN.Is() })
	for _, c := range []struct {
		conflicts bool
		key       any
		hint, why string
	}{
		{s.mirrored(), &s.Mirror, remove, "writes from several nodes would corrupt a mirrored disk"},
		{s.isStrict(), &s.Exclusion, remove, "a strict service never runs twice"},
		{len(s.Addresses) == 0 && !v.partial[&s.Addresses], &s.Anycast, "add addresses, such as [10.71.100.53]", "it has no address to announce"},
		{onLAN >= 0, &s.Addresses, "use a host route: an address without prefix length and interface", "several nodes would answer for one address on the LAN"},
		{s.Group != "", &s.Group, remove, "a group runs on one node"},
		{s.Promotable, &s.Promotable, remove, "only one node is promoted"},
		{s.Check.Leader, &s.Check.Leader, remove, "a leader check selects one node"},
		{len(s.Publish) > 0, &s.Publish, remove, "publish registers one node as the location of the service"},
		{v.has(&s.DNSUpdate), &s.DNSUpdate, remove, "dns-update points the name at one node"},
		{s.Release == "verified", &s.Release, remove, "with release: verified, a node waits for the stop on the others"},
		{s.Overlap, &s.Overlap, "remove this key", "overlap applies to moves, and it never moves"},
		{s.DrainFor != 0, &s.DrainFor, "remove this key", "routers rehash all connections when a route is withdrawn, so they cannot drain"},
		{len(s.Avoid) > 0, &s.Avoid, "remove this key, and select its nodes with nodes", "it runs on every node, and cannot avoid one"},
		{len(s.Weights) > 0, &s.Weights, "remove this key, and use check", "weights rank the nodes, and all of them run it"},
		{s.Check.Standby, &s.Check.Standby, "remove this key", "it has no standbys, and is checked on every node anyway"},
		{s.Check.Required, &s.Check.Required, "remove this key", "its last instances stay announced even if their checks fail"},
	} {
		if c.conflicts {
			v.failAt(v.where(c.key, &s.Anycast), c.hint, "the service cannot be anycast: %s", c.why)
			return
		}
	}
	nodes := len(s.Nodes)
	if s.Nodes == nil {
		nodes = len(v.file.Peers)
	}
	if nodes > 0 && s.Anycast.Min >= nodes {
		v.warnAt(v.where(&s.Anycast.Min, &s.Anycast), "lower min, or add a node",
			"anycast.min %d is not below the number of its nodes, %d: a failed check never withdraws a route, and every drain is refused", s.Anycast.Min, nodes)
	}
}

func (s *ServiceSection) distribution() service.Distribution {
	return service.Distribution{Anycast: s.Anycast.Min, Avoid: slices.Sorted(slices.Values(s.Avoid))}
}
