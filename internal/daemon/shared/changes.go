package shared

import (
	"cmp"
	"context"
	"slices"

	"srr/internal/config"
	"srr/internal/config/document"
	"srr/internal/node"
	"srr/internal/sharedconfig"
)

// changeOf describes to the core what the head does to a service that must be inactive for it.
func changeOf(v *sharedconfig.View, from, to *config.Config, name string) node.Change {
	old := from.Service(name)
	if old == nil {
		return node.Change{}
	}
	c := node.Change{Kind: node.Redefined, Keep: rollingMinimum(v, from, to, name)}
	next := to.Service(name)
	if k := slices.IndexFunc(to.Services, func(s config.Service) bool { return s.ID == old.ID }); next == nil && k >= 0 {
		c.Kind = node.Renamed
		next = &to.Services[k]
		c.NewName = next.Name
	}
	if next != nil {
		c.Strict = config.StrictUnits(to.Services)[next.Unit()]
		return c
	}
	info, err := document.Inspect(v.Documents[document.ServicePrefix+name])
	if err != nil || len(info.Nodes) == 0 {
		return node.Change{Kind: node.Removed}
	}
	return node.Change{Kind: node.Transferred, Strict: info.Strict}
}

// pendingChanges returns the changes of the outdated services that the core is to carry out.
func (c *converger) pendingChanges(v *sharedconfig.View, outdated []string) map[string]node.Change {
	changes := map[string]node.Change{}
	stuck := c.fault != "" || v != c.replica.View() && c.replica.Unwritable() != "" // It cannot apply any definition.
	for _, name := range outdated {
		_, fails := c.failed[document.ServicePrefix+name]
		switch {
		case stuck && v.Documents != nil && v.Documents[document.ServicePrefix+name] == "":
			changes[name] = node.Change{Kind: node.Removed}
		case stuck || fails:
			changes[name] = node.Change{Kind: node.Unusable}
		case c.planned[name].Kind != 0 && c.head == v.Head().ID:
			changes[name] = c.planned[name]
		}
	}
	return changes
}

// waitsFor says why the head is not in force yet.
func (c *converger) waitsFor(ctx context.Context, outdated []string) (why string) {
	_ = c.host.InLoop(ctx, func() {
		for _, name := range outdated {
			why = cmp.Or(why, c.host.Core().WhyUnchanged(name))
		}
	})
	if why == "" && len(c.blocked) > 0 {
		return c.blocked[0].String()
	}
	return why
}

// An anycast service has no standbys that could switch first. It gets a rolling restart, in the order of concurrent
// drains, so a definition that does not work stops spreading at the minimum.

// rollingMinimum returns how many other nodes must serve while this one switches between two definitions of a service.
// It is 0 if the new instances could not stand in for the old ones.
func rollingMinimum(v *sharedconfig.View, from, to *config.Config, service string) int {
	old, next := from.Service(service), to.Service(service)
	if old == nil || next == nil || old.Anycast == 0 || next.Anycast == 0 {
		return 0
	}
	for _, a := range old.Addresses {
		if !slices.Contains(next.Addresses, a) {
			return 0
		}
	}
	servers := v.Trust.Servers()
	if nodes := to.SharedNodes(service); nodes != nil {
		servers = slices.DeleteFunc(nodes, func(name string) bool { return !slices.Contains(servers, name) })
	}
	return min(next.Anycast, len(servers)-1)
}
