package health

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/binary"
	"net"
	"net/netip"
	"time"

	"srr/internal/service"
)

// ICMP is up when an echo request is answered (RFC 792, RFC 4443 section 4). It is for remote targets: a local address
// says nothing about a service.
type ICMP struct {
	Target  netip.Addr
	Sockets *EchoSockets // nil: each check opens one
}

const (
	echoHeader   = 8
	echoNonce    = 16
	echoRoom     = 128 // for a reply, and the longest header of IPv4 that a raw socket puts before it
	echoRequest  = 8
	echoReply    = 0
	echo6Request = 128
	echo6Reply   = 129
	echoEvery    = time.Second // between requests that are not answered
)

// Check sends an echo request, and again each second, until one is answered.
func (c *ICMP) Check(ctx context.Context) Result {
	s, err := c.Sockets.get(c.Target.Is6())
	if err != nil {
		return Unknownf("could not check: %v", err)
	}
	stop := context.AfterFunc(ctx, func() { _ = s.SetDeadline(time.Unix(1, 0)) })
	r := c.ping(ctx, s)
	if stop() && r.Health == service.Up {
		c.Sockets.put(s)
	} else {
		_ = s.Close() // packets queued for neighbor resolution would take buffer space from the next check
	}
	return r
}

func (c *ICMP) ping(ctx context.Context, s *echoSocket) Result {
	request, to := c.request(s.tag), s.address(c.Target)
	at := time.Now()
	for {
		if _, err := s.WriteTo(request, to); err != nil {
			return FromError(ctx, err)
		}
		err := c.await(ctx, s, request[echoHeader:])
		if err == nil {
			return Upf("echo from %v in %v", c.Target, time.Since(at).Round(10*time.Microsecond))
		}
		if ctx.Err() != nil {
			return FromError(ctx, ctx.Err())
		}
	}
}

// request builds the message. The nonce identifies the reply; the identifier cannot, since a ping socket sets its own.
func (c *ICMP) request(tag uint32) []byte {
	b := make([]byte, echoHeader+echoNonce)
	b[0] = echoRequest
	if c.Target.Is6() {
		b[0] = echo6Request
	}
	b[7] = 1 // sequence number
	_, _ = rand.Read(b[4:6])
	_, _ = rand.Read(b[echoHeader:])
	binary.BigEndian.PutUint32(b[echoHeader:], tag)
	if c.Target.Is4() { // the kernel computes the checksum of ICMPv6
		binary.BigEndian.PutUint16(b[2:], checksum(b))
	}
	return b
}

// checksum is the Internet checksum (RFC 1071) of an even number of bytes.
func checksum(b []byte) uint16 {
	var sum uint32
	for i := 0; i < len(b); i += 2 {
		sum += uint32(binary.BigEndian.Uint16(b[i:]))
	}
	sum = sum>>16 + sum&0xffff
	return ^uint16(sum + sum>>16)
}

// await reads until the reply with the nonce arrives, or the next request is due. ICMP errors are ignored: an
// unreachable target just times out.
func (c *ICMP) await(ctx context.Context, conn net.PacketConn, nonce []byte) error {
	if err := conn.SetReadDeadline(time.Now().Add(echoEvery)); err != nil {
		return err
	}
	if ctx.Err() != nil { // its deadline may have been overwritten
		return ctx.Err()
	}
	reply := byte(echoReply)
	if c.Target.Is6() {
		reply = echo6Reply
	}
	buf := make([]byte, echoRoom)
	for {
		n, _, err := conn.ReadFrom(buf)
		if err != nil {
			return err
		}
		if b := buf[:n]; n >= echoHeader && b[0] == reply && bytes.Equal(b[echoHeader:], nonce) {
			return nil
		}
	}
}
