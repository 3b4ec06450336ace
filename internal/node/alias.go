package node

import (
	"maps"
	"slices"
	"strings"

	"srr/internal/base/routerid"
	"srr/internal/medium"
)

// Leases go by service name, and files change one node at a time. So that a renamed strict service does
// not run twice, its unit also takes the lease of each alias: a strict service that is not configured here, and
//
//   - has one of its addresses on another node, or
//   - had the same agent on this node.
//
// The same agent on another node proves nothing: two pairs of nodes may each run their own postgresql.service.

// Agents reports a digest of the agent of each service in the configuration file. The digest is zero if it does not
// identify a strict service. The file may be ahead of the services in force.
type Agents struct{ Digests map[string][8]byte }

func (Agents) isInput() {}

// aliases are the other names of the services of a unit.
type aliases struct {
	byAgent   []string
	byAddress map[string]routerid.ID // with the node that reported it last
}

func (a *aliases) has(name string) bool {
	return slices.Contains(a.byAgent, name) || a.byAddress[name] != 0
}

// names returns them sorted.
func (a *aliases) names() []string {
	if len(a.byAgent)+len(a.byAddress) == 0 {
		return nil
	}
	names := slices.AppendSeq(slices.Clone(a.byAgent), maps.Keys(a.byAddress))
	slices.Sort(names)
	return slices.Compact(names)
}

// stepAgents saves the digests. Those of services that have left the file stay saved.
func (n *Node) stepAgents(in Agents) {
	for name, digest := range in.Digests {
		if digest != ([8]byte{}) {
			n.store.save(agentKey(name), Saved{Digest: digest})
		} else if _, saved := n.store.get(agentKey(name)); saved {
			n.store.forget(agentKey(name))
		}
	}
	former := map[[8]byte][]string{}
	for key, e := range n.store.entries {
		name, is := strings.CutPrefix(key, agentKey(""))
		if _, inFile := in.Digests[name]; is && e.exists && !inFile {
			former[e.value.Digest] = append(former[e.value.Digest], name)
		}
	}
	for _, u := range n.units {
		u.aliases.byAgent = nil
		for _, i := range u.members {
			u.aliases.byAgent = append(u.aliases.byAgent, former[in.Digests[i.spec.Name]]...)
		}
		if u.Strict {
			n.mark(u)
		}
	}
}

// noteAliases updates the aliases by address. An alias outlasts the silence of the node that reported it,
// which may still reach the voters.
func (n *Node) noteAliases(u *unit) {
	if !u.Strict {
		u.aliases = aliases{}
		return
	}
	maps.DeleteFunc(u.aliases.byAddress, func(name string, id routerid.ID) bool {
		return n.instances[name] != nil || n.peers.AddressesKnown(id, name)
	})
	for _, i := range u.members {
		for _, a := range i.spec.Addresses {
			for _, k := range n.peers.WithAddress(a) {
				if r, _ := n.peers.Announces(k); r.Instance.Flags.Has(medium.Strict) && n.instances[k.Service] == nil {
					if u.aliases.byAddress == nil {
						u.aliases.byAddress = map[string]routerid.ID{}
					}
					u.aliases.byAddress[k.Service] = k.Author
				}
			}
		}
	}
}

// markAliased marks the units whose aliases an instance record of another node may change. Nil stands for
// a node record or a flush, which may tell that a service was removed.
func (n *Node) markAliased(b *medium.Instance) {
	if b != nil && n.instances[b.Service] != nil {
		return
	}
	for _, i := range n.order {
		u := i.unit
		shares := func() bool { return len(without(i.spec.Addresses, b.Addresses)) < len(i.spec.Addresses) }
		if u.Strict && (len(u.aliases.byAddress) > 0 || b != nil && b.Flags.Has(medium.Strict) && shares()) {
			n.mark(u)
		}
	}
}

// leasedAliases are the aliases whose leases a unit takes. Two claims of one node on the same name would
// supersede each other, so a name that is in use here is left out, and one of several units goes to the first.
func (n *Node) leasedAliases(u *unit) []string {
	return slices.DeleteFunc(u.aliases.names(), func(name string) bool {
		return n.instances[name] != nil || n.isOrphan(name) ||
			slices.ContainsFunc(n.order, func(i *instance) bool { return i.unit.place < u.place && i.unit.aliases.has(name) })
	})
}

// aliasHere blocks a claim while the service may still run on this node under its former name.
func aliasHere(n *Node, u *unit) objection {
	for _, name := range u.aliases.names() {
		if n.instances[name] != nil || n.isOrphan(name) {
			return objection{detail: "this node still has " + name + ", which is the same service under another name"}
		}
	}
	return objection{}
}
