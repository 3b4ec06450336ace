package config

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"srr/internal/transport"
)

// MemberAddress is where a member listens, with the further addresses of its redundant links.
type MemberAddress struct {
	netip.AddrPort
	Links []netip.Addr // they have the same port
}

// decode reads an address, or a list of addresses.
func (a *MemberAddress) decode(d *decoder, n ast.Node, port uint16, hint string) {
	texts := make([]string, 1)
	if _, list := n.(*ast.SequenceNode); list {
		texts = nil
		d.into(n, &texts, "")
		if d.l.partial[&texts] {
			return
		}
	} else if !d.scalar(n, &texts[0]) {
		return
	}
	var err error
	*a, err = parseMemberAddress(texts, port)
	if err != nil {
		d.fail(n, hint, "%s", err)
	}
}

// ParseMemberAddress parses ADDRESS[:PORT][+ADDRESS…], as it is written on a command line.
func ParseMemberAddress(text string, port uint16) (MemberAddress, error) {
	return parseMemberAddress(strings.Split(text, "+"), port)
}

var broadcast = netip.MustParseAddr("255.255.255.255")

func parseMemberAddress(texts []string, port uint16) (MemberAddress, error) {
	if len(texts) == 0 || len(texts) > transport.MaxLinks {
		return MemberAddress{}, fmt.Errorf("%d addresses, want 1 to %d", len(texts), transport.MaxLinks)
	}
	first, err := ParseNodeAddress(texts[0], port)
	if err != nil {
		return MemberAddress{}, err
	}
	a := MemberAddress{AddrPort: first}
	for _, text := range texts[1:] {
		next, err := ParseNodeAddress(text, first.Port())
		switch {
		case err != nil:
			return MemberAddress{}, err
		case next.Port() != first.Port():
			return MemberAddress{}, fmt.Errorf("%s has a different port from %s: all addresses of a member have the same", next, first)
		case next.Addr().IsLinkLocalUnicast() && next.Addr().Is6():
			return MemberAddress{}, fmt.Errorf("%s is link-local, and not a usable node address", next.Addr())
		case next.Addr().IsLoopback() && !first.Addr().IsLoopback(), next.Addr() == broadcast:
			return MemberAddress{}, fmt.Errorf("no other host can reach a member at %s", next.Addr())
		case slices.Contains(a.All(), next.Addr()):
			return MemberAddress{}, fmt.Errorf("%s is listed twice", next.Addr())
		}
		a.Links = append(a.Links, next.Addr())
	}
	return a, nil
}

// All returns the first address and the further ones.
func (a *MemberAddress) All() []netip.Addr { return append([]netip.Addr{a.Addr()}, a.Links...) }

// LinksOf implements transport.Links.
func (c *Config) LinksOf(member string) []netip.Addr { return c.Links[member] }

// FurtherAddresses returns the addresses of a member other than the given one.
func (c *Config) FurtherAddresses(member string, first netip.Addr) []netip.Addr {
	return slices.DeleteFunc(slices.Clone(c.Links[member]), func(a netip.Addr) bool { return a == first })
}

// MemberAddress returns a port on which a member listens: that for peers, or else that for votes.
func (c *Config) MemberAddress(member string) (netip.AddrPort, bool) {
	if p, listed := c.Peer(member); listed {
		return p.Address, true
	}
	v, votes := c.Quorum.Voter(member)
	return v.Address, votes
}

// memberEntry is the entry of a member in peers or quorum.voters.
type memberEntry struct {
	name    string
	address *MemberAddress
	at      Position
}

func (l *loader) memberEntries(f *File) (all []memberEntry) {
	for _, name := range slices.Sorted(maps.Keys(f.Peers)) {
		all = append(all, memberEntry{name, &f.Peers[name].MemberAddress, l.where(f.Peers[name])})
	}
	if q := f.Quorum; q != nil {
		for _, name := range slices.Sorted(maps.Keys(q.Voters)) {
			all = append(all, memberEntry{name, &q.Voters[name].MemberAddress, l.where(q.Voters[name])})
		}
	}
	return all
}

// links collects the addresses of the members that have several. Those in peers and in quorum.voters serve all protocols.
func (l *loader) links(f *File, c *Config) {
	all := l.memberEntries(f)
	for _, e := range all {
		if len(e.address.Links) == 0 {
			continue
		}
		if c.Links == nil {
			c.Links = map[string][]netip.Addr{}
		}
		for _, a := range e.address.All() {
			if !slices.Contains(c.Links[e.name], a) {
				c.Links[e.name] = append(c.Links[e.name], a)
			}
		}
		for _, a := range e.address.Links {
			shares := func(o memberEntry) bool { return o.name != e.name && slices.Contains(o.address.All(), a) }
			if k := slices.IndexFunc(all, shares); k >= 0 {
				l.failAt(e.at, "give each member its own addresses", "%s and %s both have the address %s", e.name, all[k].name, a)
			}
		}
	}
}

// linkAddresses rejects a further address of a member that is a service address. Owner maps each address to its service.
func (v *validator) linkAddresses(owner map[addr]string) {
	for _, e := range v.memberEntries(v.file) {
		for _, a := range e.address.Links {
			if owner[a] != "" {
				v.failAt(e.at, "use a fixed address of the host", "%s has the address %s, which moves with service %s", e.name, a, owner[a])
			}
		}
	}
}

func formatLinks(links map[string][]netip.Addr) string {
	var words []string
	for _, name := range slices.Sorted(maps.Keys(links)) {
		words = append(words, name+" "+list(links[name]))
	}
	return strings.Join(words, ", ")
}
