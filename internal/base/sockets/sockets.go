// Package sockets is the interface to a host's TCP, UDP and unix sockets. Host implements it for the real one.
package sockets

import (
	"context"
	"net"
	"net/netip"
)

// Dialer opens connections.
type Dialer interface {
	// Dial is d.DialContext.
	Dial(ctx context.Context, d *net.Dialer, network, address string) (net.Conn, error)
}

// Network also opens ports.
type Network interface {
	Dialer
	// Listen opens a TCP port. For an address that no interface has, the error is syscall.EADDRNOTAVAIL.
	Listen(netip.AddrPort) (net.Listener, error)
	// ListenFree also accepts an address that is missing for the moment (IP_FREEBIND).
	ListenFree(netip.AddrPort) (net.Listener, error)
	// ListenUDP binds like ListenFree.
	ListenUDP(netip.AddrPort) (net.PacketConn, error)
}

// Host has the sockets of this host. It is a Network on Linux, and elsewhere only a Dialer.
type Host struct{}

// Dial implements Dialer.
func (Host) Dial(ctx context.Context, d *net.Dialer, network, address string) (net.Conn, error) {
	return d.DialContext(ctx, network, address)
}

// ResetOnClose makes Close reset a TCP connection, which saves a minute in TIME_WAIT.
func ResetOnClose(c net.Conn) {
	if tcp, ok := c.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0) // best effort
	}
}
