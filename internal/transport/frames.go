package transport

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"srr/internal/base/sockets"
)

// A link with a wrong MTU accepts connections, and drops large frames. Protocols with little data avoid such frames.
// The mirror needs them for its throughput, so it chooses a link that carries them.
const (
	// smallSegment fits into the smallest MTU of IPv6.
	smallSegment = 1220
	// handshakeDelay is the head start of a handshake over that on the next link. With redundantTimeout and the pause before
	// a reconnect, it is below the default timeout of a replica.
	handshakeDelay = 300 * time.Millisecond
	// maxRecord is the largest payload of a TLS record (RFC 8446, section 5.1), and more than that of a jumbo frame.
	maxRecord = 1 << 14
	// handshakeRecord begins the header of a TLS record. The length follows.
	handshakeRecord = "\x16\x03\x01"
	// maxProtocolName is the limit of ALPN (RFC 7301, section 3.1).
	maxProtocolName = 255
)

// SmallFrames returns a dialer whose TCP connections also work on a link that drops large frames.
func SmallFrames(network sockets.Dialer) sockets.Dialer { return smallFrames{network} }

type smallFrames struct{ network sockets.Dialer }

// Dial implements sockets.Dialer.
func (s smallFrames) Dial(ctx context.Context, d *net.Dialer, network, address string) (net.Conn, error) {
	limited := *d
	sockets.LimitSegments(&limited, smallSegment)
	c, err := s.network.Dial(ctx, &limited, network, address)
	if err == nil {
		sockets.EndWithSource(c)
	}
	return c, err
}

// DialBulk is Dial with frames of full size. Of several addresses, it takes the first whose link carries them. If none
// does, it falls back to small ones.
func DialBulk(ctx context.Context, network sockets.Dialer, to []netip.AddrPort, config *tls.Config, protocol string) (*Conn, error) {
	if len(to) == 1 {
		return dial(ctx, network, to, config, protocol)
	}
	conn, err := raceHandshakes(ctx, network, to, config, protocol)
	if errors.Is(err, syscall.ETIMEDOUT) { // a host has accepted the connection, but has not acknowledged the data
		return Dial(ctx, network, to, config, protocol)
	}
	if err != nil {
		return nil, err
	}
	return newClientConn(ctx, conn.(*tls.Conn), config), nil
}

// raceHandshakes returns the first *tls.Conn whose padded handshake succeeds. It begins with the address that accepts a
// connection first, so that a dead link costs no handshakeDelay.
func raceHandshakes(ctx context.Context, network sockets.Dialer, to []netip.AddrPort, config *tls.Config, protocol string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, HandshakeTime)
	defer cancel()
	first, err := connect(ctx, network, to)
	if err != nil {
		return nil, err
	}
	remote, _ := netip.ParseAddrPort(first.RemoteAddr().String()) // an invalid one equals no address
	others := slices.DeleteFunc(slices.Clone(to), func(at netip.AddrPort) bool { return at == remote })
	return Race(ctx, slices.Insert(others, 0, remote), handshakeDelay, func(ctx context.Context, at netip.AddrPort) (net.Conn, error) {
		if at == remote {
			return paddedHandshake(ctx, first, config, protocol)
		}
		raw, err := connectLink(ctx, network, at, len(to))
		if err != nil {
			return nil, err
		}
		return paddedHandshake(ctx, raw, config, protocol)
	})
}

// paddedHandshake fills a frame with the names of protocols that no server has. Raw is closed after an error.
func paddedHandshake(ctx context.Context, raw net.Conn, config *tls.Config, protocol string) (net.Conn, error) {
	padding := slices.Repeat([]string{strings.Repeat("-", maxProtocolName)}, fullSegment(raw)/maxProtocolName+1)
	conn, err := handshake(ctx, raw, config.Clone(), append([]string{protocol}, padding...))
	if err != nil {
		return nil, err
	}
	return conn, nil
}

func fullSegment(c net.Conn) int { return min(sockets.SegmentSize(c), maxRecord) }

// ErrLargeFrame means that a port accepts a connection, but does not respond to a frame of full size. Either the link
// drops it, or the server hangs.
var ErrLargeFrame = errors.New("no response to a large frame")

// CheckLink connects to the port of a Server, and sends a frame of full size. Each step may take the timeout.
//
// The frame is a TLS record of zeros. The server rejects it only when all of it has arrived, and needs no cryptography for that.
func CheckLink(ctx context.Context, network sockets.Dialer, at netip.AddrPort, timeout time.Duration) error {
	c, err := network.Dial(ctx, &net.Dialer{Timeout: timeout}, "tcp", at.String())
	if err != nil {
		return err
	}
	sockets.ResetOnClose(c)
	defer c.Close()
	defer context.AfterFunc(ctx, func() { c.Close() })()
	_ = c.SetDeadline(time.Now().Add(timeout)) // a closed connection fails the write
	size := fullSegment(c)
	header := binary.BigEndian.AppendUint16([]byte(handshakeRecord), uint16(size))
	_, err = c.Write(append(header, make([]byte, size)...))
	if err == nil {
		_, err = c.Read(make([]byte, 1))
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return ErrLargeFrame
	}
	return ctx.Err() // a reset is a response, too
}
