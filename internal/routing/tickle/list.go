// Package tickle decides which TCP connections get a tickle ACK after their address has moved, and when. A tickle ACK
// is an empty segment outside the client's window. The client responds with its real sequence numbers (RFC 9293,
// section 3.10.7.4), and the kernel of the new holder, which has no such socket, resets the connection. A live
// connection is unaffected, so an outdated entry is harmless.
//
// The holder keeps a List and sends its Changes. Every other node collects them in a Table. The package is pure.
package tickle

import (
	"maps"
	"net/netip"
	"time"
)

const (
	// MaxConnections bounds the list of one node.
	MaxConnections = 1 << 16
	// keepFor is how long connections are remembered for a successor. A Linux client retransmits for about as long.
	keepFor = 15 * time.Minute
)

// Connection is a TCP connection as the holder of the local address sees it.
type Connection struct{ Local, Remote netip.AddrPort }

// isValid reports whether the connection is between two different unicast addresses that need no zone.
func (c Connection) isValid() bool {
	local, remote := c.Local.Addr(), c.Remote.Addr()
	return isEndpoint(c.Local) && isEndpoint(c.Remote) && local.Is4() == remote.Is4() && local != remote
}

func isEndpoint(a netip.AddrPort) bool { return a.Port() != 0 && a.Addr().IsGlobalUnicast() }

// Set is a set of connections.
type Set map[Connection]bool

// List has the connections of the addresses that this node announces, or has withdrawn recently. The entries of a
// withdrawn address outlast their sockets, since the client may not have received the FIN or the reset.
type List struct {
	current   Set // immutable
	announced map[netip.Addr]bool
	withdrawn map[netip.Addr]time.Duration // when the entries expire; disjoint from announced
	lacksScan bool                         // for an address that Extend has added
}

// Current returns the connections. The set is immutable.
func (l *List) Current() Set { return l.current }

// Withdraws reports whether an address of the last update is no longer announced.
func (l *List) Withdraws(announced map[netip.Addr]bool) bool {
	for a := range l.announced {
		if !announced[a] {
			return true
		}
	}
	return false
}

// Extend takes announced addresses that include the former ones. The next update lists their connections, even if they
// have been withdrawn by then.
func (l *List) Extend(now time.Duration, announced map[netip.Addr]bool) {
	if len(announced) > len(l.announced) {
		l.lacksScan = true
		l.setAnnounced(now, announced)
	}
}

// IsOutdated reports whether the list needs an update, given whether the host's sockets may have changed.
func (l *List) IsOutdated(now time.Duration, announced map[netip.Addr]bool, socketsChanged bool) bool {
	for _, until := range l.withdrawn {
		if now >= until {
			return true
		}
	}
	return socketsChanged || l.lacksScan || !maps.Equal(announced, l.announced)
}

// Update takes the announced addresses and all sockets of the host, and reports whether the list has changed.
func (l *List) Update(now time.Duration, announced map[netip.Addr]bool, sockets []Connection) (changed bool) {
	next := make(Set, len(l.current))
	add := func(c Connection) {
		if len(next) < MaxConnections {
			next[c] = true
		}
	}
	for _, c := range sockets {
		isOurs := announced[c.Local.Addr()] || l.announced[c.Local.Addr()]
		if isOurs && c.isValid() {
			add(c)
		}
	}
	l.setAnnounced(now, announced)
	l.lacksScan = false
	for c := range l.current {
		if _, stays := l.withdrawn[c.Local.Addr()]; stays {
			add(c)
		}
	}
	if maps.Equal(next, l.current) {
		return false
	}
	l.current = next
	return true
}

func (l *List) setAnnounced(now time.Duration, announced map[netip.Addr]bool) {
	if l.withdrawn == nil {
		l.withdrawn = map[netip.Addr]time.Duration{}
	}
	for a := range l.announced {
		l.withdrawn[a] = now + keepFor
	}
	maps.DeleteFunc(l.withdrawn, func(a netip.Addr, until time.Duration) bool { return announced[a] || now >= until })
	l.announced = announced
}
