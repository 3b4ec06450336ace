package config

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"srr/internal/base/routerid"
	"srr/internal/base/subnet"
	"srr/internal/medium/peers/protocol"
)

// PeersPort is the default port of peers, next to the ports for votes and mirrors.
const PeersPort = 8446

// Peer is a node that communicates with the others directly, and its listen address.
type Peer struct {
	Name    string
	Address netip.AddrPort
	ID      routerid.ID // of a member of a shared cluster that has been renumbered; otherwise 0
}

// RouterID is the identity of a peer.
func (p Peer) RouterID() routerid.ID { return cmp.Or(p.ID, routerid.OfPeer(p.Name, p.Address.Addr())) }

// PeerAddress is an address, an address and a port, or a list of them.
type PeerAddress struct {
	MemberAddress
	id routerid.ID // Peer.ID
}

func (a *PeerAddress) decodeYAML(d *decoder, n ast.Node) {
	a.decode(d, n, PeersPort, "such as 192.0.2.1, or 192.0.2.1:9000 for a port other than 8446; host names are not resolved")
}

// ParseNodeAddress parses the listen address of a node; port is the default port.
func ParseNodeAddress(text string, port uint16) (netip.AddrPort, error) {
	a, err := netip.ParseAddrPort(text)
	if ip, plain := netip.ParseAddr(text); plain == nil {
		a, err = netip.AddrPortFrom(ip, port), nil
	}
	if err != nil {
		return netip.AddrPort{}, fmt.Errorf("want an IP address, got %q", Clip(text))
	}
	if ip := a.Addr(); ip.IsUnspecified() || ip.IsMulticast() || ip.Is4In6() || ip.Zone() != "" || a.Port() == 0 {
		return netip.AddrPort{}, fmt.Errorf("%s is not a usable node address", Clip(text))
	}
	return a, nil
}

// direct reports whether nodes talk to each other, and not through ospfd.
func (f *File) direct() bool { return f.Peers != nil && f.Medium == nil }

// Peer finds a peer by its name.
func (c *Config) Peer(name string) (Peer, bool) {
	if i := slices.IndexFunc(c.Peers, func(p Peer) bool { return p.Name == name }); i >= 0 {
		return c.Peers[i], true
	}
	return Peer{}, false
}

// peers translates the section. If peers are the medium, it also sets this node's router ID.
func (l *loader) peers(f *File, c *Config) {
	if f.Peers == nil {
		return
	}
	at := l.where(&f.Peers)
	c.Direct = f.direct()
	if own := f.Peers[c.Name]; own != nil && c.Direct && f.Shared && !l.isMember() { // srrctl join has written it, and the history follows
		own.id = c.RouterID
	}
	for _, name := range slices.Sorted(maps.Keys(f.Peers)) {
		if a := f.Peers[name]; a.IsValid() {
			l.peer(Peer{name, a.AddrPort, a.id}, l.where(a), c)
		}
	}
	if len(f.Peers) > protocol.MaxPeers {
		l.failAt(at, "split them into two clusters, or use OSPF", "%d peers, at most %d", len(f.Peers), protocol.MaxPeers)
	}
	self, listed := c.Peer(c.Name)
	switch {
	case f.Peers[c.Name] == nil && !l.partial[&f.Peers]:
		l.failAt(at, "add it with its address, or set node.name to its name in this list", "this node, %s, is not one of the peers", c.Name)
	case !listed || !c.Direct:
	case c.RouterID != 0 && c.RouterID != self.RouterID():
		l.failAt(l.where(&f.Node.RouterID), "remove the key; or add medium: {} if the nodes should communicate through ospfd",
			"a peer is identified by its address, and has no router ID of its own")
	default:
		c.RouterID = self.RouterID()
	}
}

// peer adds a peer, and reports conflicts with earlier ones.
func (l *loader) peer(p Peer, at Position, c *Config) {
	for _, other := range c.Peers {
		switch {
		case other.Address.Addr() == p.Address.Addr():
			l.failAt(at, "each peer needs its own host", "%s has the address of peer %s, %s", p.Name, other.Name, p.Address.Addr())
		case other.Address.Addr().Is4() != p.Address.Addr().Is4():
			l.failAt(at, "write IPv4 for all of them, or IPv6; services may have both", "%s and %s have addresses of different families", other.Name, p.Name)
		case other.RouterID() == p.RouterID():
			l.failAt(at, "rename one of them", "the names %s and %s give the same router ID", other.Name, p.Name)
		default:
			continue
		}
		break
	}
	c.Peers = append(c.Peers, p)
}

// peerAddresses rejects a peer at a service address. Owner maps each address to its service.
func (v *validator) peerAddresses(owner map[addr]string) {
	for _, name := range slices.Sorted(maps.Keys(v.file.Peers)) {
		if a := v.file.Peers[name]; owner[a.Addr()] != "" {
			v.failAt(v.where(a), "use a fixed address of the host", "peer %s is at %s, which moves with service %s", name, a.Addr(), owner[a.Addr()])
		}
	}
}

// memberAddresses warns of peer and voter addresses that would lead other nodes to the wrong host.
func (v *validator) memberAddresses() {
	f := v.file
	var loopback []Problem
	remote, peerAt := false, map[addr]string{}
	note := func(kind, name string, a addr, at Position) {
		if a.IsLoopback() {
			loopback = append(loopback, Problem{
				Position: at, Hint: "write the address at which the other nodes reach it",
				Message: fmt.Sprintf("%s %s is at the loopback address %s, which no other host can reach", kind, name, a),
			})
		}
		remote = remote || a.IsValid() && !a.IsLoopback()
	}
	for _, name := range slices.Sorted(maps.Keys(f.Peers)) {
		if a := f.Peers[name]; a.IsValid() {
			peerAt[a.Addr()] = name
			note("peer", name, a.Addr(), v.where(a))
		}
	}
	if q := f.Quorum; q != nil {
		for _, name := range slices.Sorted(maps.Keys(q.Voters)) {
			a := q.Voters[name]
			if other := peerAt[a.Addr()]; other != "" && other != name {
				v.warnAt(v.where(a), "give each voter the name and the address of its own node", "voter %s is at %s, which is the address of peer %s", name, a.Addr(), other)
			} else if !a.ofPeer {
				note("voter", name, a.Addr(), v.where(a))
			}
		}
	}
	if remote { // otherwise the whole cluster is on one host, as in a trial
		v.warnings = append(v.warnings, loopback...)
	}
}

// validateLocalPeer checks that this host has the address of its peer entry: the file is often copied from another
// node.
func (l *loader) validateLocalPeer(f *File, c *Config, interfaces subnet.Reader) {
	self, listed := c.Peer(c.Name)
	host, err := interfaces.Subnets()
	if !listed || !c.Direct || err != nil {
		return
	}
	at := slices.IndexFunc(host, func(h subnet.Connected) bool { return h.Addr == self.Address.Addr() })
	if at >= 0 && subnet.MasterKind(host[at].Interface) == "vrf" {
		l.warnAt(l.where(f.Peers[c.Name]), "give the peers addresses in the default VRF",
			"%s is on %s, which is in a VRF: the peers cannot reach each other, and services will run twice", self.Address.Addr(), host[at].Interface)
	}
	if here := LocalPeer(c.Peers, host); at < 0 && !subnet.HasAny(interfaces, append(c.FurtherAddresses(c.Name, self.Address.Addr()), self.Address.Addr())) {
		p := Problem{
			Position: l.where(f.Peers[c.Name]), Message: fmt.Sprintf("this node is called %s, and no interface of this host has %s", c.Name, self.Address.Addr()),
			Hint: "see ip addr", Unvalidated: here == "", Awaits: self.Address.Addr(), // at boot the address may come later than srrd
		}
		switch {
		case l.isMember(): // its key says which member it is
			p.Hint, p.Unvalidated = "restore that address, or run srrctl node address "+c.Name+"=ADDRESS", true
		case here != "":
			p.Hint = "its addresses match " + here + ": write that as node.name"
		}
		l.problems = append(l.problems, p)
	}
}

// LocalPeer returns the name of the peer whose address is on this host; "": none.
func LocalPeer(all []Peer, host []subnet.Connected) string {
	for _, p := range all {
		if slices.ContainsFunc(host, func(h subnet.Connected) bool { return h.Addr == p.Address.Addr() }) {
			return p.Name
		}
	}
	return ""
}

func formatPeers(all []Peer) string {
	words := make([]string, len(all))
	for i, p := range all {
		words[i] = p.Name + " " + p.Address.String()
	}
	return strings.Join(words, ", ")
}

// Where formats the address of a peer, omitting the default port.
func (p Peer) Where() string {
	if p.Address.Port() == PeersPort {
		return p.Address.Addr().String()
	}
	return p.Address.String()
}
