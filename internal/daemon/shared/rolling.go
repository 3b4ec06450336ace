package shared

import (
	"context"
	"slices"

	"srr/internal/config"
	"srr/internal/node"
	"srr/internal/sharedconfig"
)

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

// requestRollingRestart asks the core to deactivate an anycast instance as soon as enough others serve. A later revision
// may change their number meanwhile.
func (c *converger) requestRollingRestart(ctx context.Context, name string) {
	var refusal error
	err := c.host.InLoop(ctx, func() {
		if core := c.host.Core(); core.PendingKeep(name) != c.keep[name] && !core.Deactivating(name) {
			_, refusal = core.Command(c.host.Now(), node.Command{Verb: node.Deactivate, Subject: name, Author: author, Keep: c.keep[name]})
		}
	})
	if err == nil && refusal == nil {
		c.deactivated[name] = true
	}
}

// cancelRollingRestart withdraws the request of requestRollingRestart, after a later revision has made the change impossible for now.
func (c *converger) cancelRollingRestart(ctx context.Context, name string) {
	if !c.deactivated[name] {
		return
	}
	_ = c.host.InLoop(ctx, func() {
		if c.host.Core().PendingKeep(name) > 0 {
			_, _ = c.host.Core().Command(c.host.Now(), node.Command{Verb: node.Activate, Subject: name, Author: author})
		}
	})
}
