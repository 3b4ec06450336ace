package dnsupdate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/miekg/dns"
	"golang.org/x/sync/semaphore"
)

const (
	// responseTimeout bounds the connection setup and each exchange.
	responseTimeout = 5 * time.Second
	// fudge is the clock difference that TSIG tolerates, in seconds (RFC 8945, section 10).
	fudge = 300
)

// session is a TCP connection to the server, on which every request is signed and every response is verified. Over UDP,
// a delayed or duplicated update could arrive after the one of the next holder.
//
// Its errors have the form "cause; remedy", and do not vary between attempts, since each new text is logged.
type session struct {
	*Record
	key     key
	conn    net.Conn
	close   func()
	now     func() time.Time
	pending atomic.Bool // a request is unanswered
	// keyAccepted is set once the server has signed a response.
	keyAccepted bool
}

// open reads the key file anew, so that a rotated key needs no reload, and connects. The connection ends with ctx.
func (u *Updater) open(ctx context.Context, queue *semaphore.Weighted) (*session, error) {
	r := &u.record
	k, err := u.readKey(ctx)
	if err != nil {
		return nil, err
	}
	s := &session{Record: r, key: k, now: u.now}
	if err := queue.Acquire(ctx, 1); err != nil {
		return nil, s.unreachable(err)
	}
	dialer := net.Dialer{Timeout: responseTimeout}
	s.conn, err = dialer.DialContext(ctx, "tcp", r.Server)
	if err != nil {
		queue.Release(1)
		return nil, s.unreachable(err)
	}
	stop := context.AfterFunc(ctx, s.abort)
	s.close = func() { stop(); s.abort(); queue.Release(1) }
	return s, nil
}

// abort closes the connection with a reset, so that the kernel does not go on retransmitting an abandoned update.
func (s *session) abort() {
	if tcp, ok := s.conn.(*net.TCPConn); ok && s.pending.Load() {
		_ = tcp.SetLinger(0)
	}
	s.conn.Close()
}

// readKey returns when ctx ends, even if the file is on a hung disk. A hung read occupies a thread, so no other begins
// meanwhile.
func (u *Updater) readKey(ctx context.Context) (key, error) {
	type result struct {
		key
		error
	}
	path, read := u.record.KeyFile, make(chan result, 1)
	if u.reading.Acquire(ctx, 1) == nil {
		go func() {
			defer u.reading.Release(1)
			k, err := readKey(path)
			read <- result{k, err}
		}()
	}
	select {
	case r := <-read:
		return r.key, r.error
	case <-ctx.Done():
		return key{}, fmt.Errorf("reading the key file %s takes too long; check its file system", path)
	}
}

// exchange returns the authenticated response to a request. The caller judges its response code.
func (s *session) exchange(request *dns.Msg) (*dns.Msg, error) {
	request.SetTsig(s.key.name, s.key.algorithm.wire, fudge, s.now().Unix())
	wire, requestMAC, err := dns.TsigGenerateWithProvider(request, s.key, "", false)
	if err != nil {
		return nil, fmt.Errorf("cannot sign a request with the key in %s; use the output of tsig-keygen", s.KeyFile)
	}
	conn := dns.Conn{Conn: s.conn}
	_ = conn.SetDeadline(time.Now().Add(responseTimeout))
	s.pending.Store(true)
	if _, err = conn.Write(wire); err == nil {
		wire, err = conn.ReadMsgHeader(nil)
	}
	if err != nil {
		return nil, s.unreachable(err)
	}
	s.pending.Store(false)
	response := new(dns.Msg)
	if response.Unpack(wire) != nil || !response.Response || response.Id != request.Id {
		return nil, fmt.Errorf("%s sent a malformed response; check that it is a DNS server", s.Server)
	}
	// Errors of the key cannot be signed with it. They are trusted only to explain the failure.
	switch t := response.IsTsig(); {
	case t == nil:
		return nil, fmt.Errorf("%s responded %s without a signature; check that it is the zone's primary and has the key", s.Server, rcode(response))
	case t.Error == dns.RcodeBadKey && s.keyAccepted: // Knot's response to an update that its ACL denies
		return nil, fmt.Errorf("%s %w to update %s (BADKEY); grant the key this name and type in the zone's ACL", s.Server, errRefused, s.Name)
	case t.Error == dns.RcodeBadKey:
		return nil, fmt.Errorf("%s does not know the key in %s (BADKEY); add the key to the server, with the same name and algorithm", s.Server, s.KeyFile)
	case t.Error == dns.RcodeBadSig:
		return nil, fmt.Errorf("%s has another secret for the key in %s (BADSIG); copy the server's key to this node", s.Server, s.KeyFile)
	case t.Error == dns.RcodeBadTime:
		return nil, fmt.Errorf("the clocks of this node and %s differ by more than 5 minutes (BADTIME); synchronize both with NTP", s.Server)
	case response.Rcode == dns.RcodeNotAuth: // the library verifies no response with this code
		return nil, s.notAuthoritative("NOTAUTH")
	}
	if dns.TsigVerifyWithProvider(wire, s.key, requestMAC, false) != nil {
		return nil, fmt.Errorf("the response of %s has an invalid signature; check for a proxy or firewall that alters DNS messages", s.Server)
	}
	s.keyAccepted = true
	return response, nil
}

func (s *session) unreachable(err error) error {
	cause := "no response"
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		cause = errno.Error()
	} else if _, ok := errors.AsType[*net.DNSError](err); ok {
		cause = "its name cannot be resolved"
	} else if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		cause = "it closed the connection"
	}
	return fmt.Errorf("cannot reach the DNS server %s: %s; check that it runs, and that firewalls allow TCP to it", s.Server, cause)
}

func (s *session) notAuthoritative(code string) error {
	return fmt.Errorf("%s is not authoritative for %s (%s); set server to the zone's primary, and check zone", s.Server, s.Name, code)
}

func rcode(m *dns.Msg) string {
	if name, ok := dns.RcodeToString[m.Rcode]; ok {
		return name
	}
	return fmt.Sprint("RCODE ", m.Rcode)
}
