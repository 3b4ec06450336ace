package probe

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"runtime"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// Config of a pinger.
type Config struct {
	Namespace string       // path of the client's network namespace; "": the current one
	Targets   []netip.Addr // of one family
	// Interval between two probes of one target. 0: 2 ms.
	Interval time.Duration
	// Grace is how long an answer may take. 0: 50 ms.
	Grace time.Duration
	// UDPPort sends UDP datagrams to an echo service at this port. 0: ICMP.
	UDPPort int
}

// Pinger probes one or many addresses by ICMP echo or UDP.
type Pinger struct {
	c       Config
	index   map[netip.Addr]int
	stop    chan struct{}
	done    chan struct{}
	mu      sync.Mutex // guards records
	records []record
	err     error
}

// Start begins to probe.
func Start(c Config) (*Pinger, error) {
	if c.Interval == 0 {
		c.Interval = 2 * time.Millisecond
	}
	if c.Grace == 0 {
		c.Grace = 50 * time.Millisecond
	}
	p := &Pinger{
		c: c, index: map[netip.Addr]int{}, records: make([]record, len(c.Targets)),
		stop: make(chan struct{}), done: make(chan struct{}),
	}
	for i, t := range c.Targets {
		p.index[t] = i
	}
	ready := make(chan error)
	go p.thread(ready)
	return p, <-ready
}

// Stop waits for late answers and returns one result for each target.
func (p *Pinger) Stop() ([]Result, error) {
	select {
	case <-p.stop:
	default:
		close(p.stop)
	}
	<-p.done
	return p.results(time.Now()), p.err
}

// Results returns the results so far.
func (p *Pinger) Results() []Result { return p.results(time.Now()) }

func (p *Pinger) results(end time.Time) []Result {
	p.mu.Lock()
	defer p.mu.Unlock()
	out := make([]Result, len(p.records))
	for i := range p.records {
		out[i] = p.records[i].result(end, p.c.Grace)
	}
	return out
}

// Quiet reports whether everything was answered in the last d.
func (p *Pinger) Quiet(d time.Duration) bool {
	now := time.Now()
	for i := range p.records {
		p.mu.Lock()
		quiet := p.records[i].quiet(now, d, p.c.Grace)
		p.mu.Unlock()
		if !quiet {
			return false
		}
	}
	return true
}

// Answered reports whether the newest probe of a target whose answer is due
// was answered.
func (p *Pinger) Answered(target int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	r := &p.records[target]
	due := time.Now().Add(-p.c.Grace)
	for i := len(r.sent) - 1; i >= 0; i-- {
		if r.ok[i] {
			return true
		}
		if r.sent[i].Before(due) {
			return false
		}
	}
	return false
}

// thread is locked to a thread of the operating system, in the client's
// namespace and, if allowed, with real-time priority.
func (p *Pinger) thread(ready chan<- error) {
	defer close(p.done)
	runtime.LockOSThread() // never unlocked, see lab.InNamespace
	fd, err := p.open()
	ready <- err
	if err != nil {
		return
	}
	defer func() { _ = unix.Close(fd) }()
	// Without the permission the measurement is slightly less precise.
	_ = unix.SchedSetAttr(0, &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_FIFO, Priority: 10}, 0)
	p.err = p.loop(fd)
}

func (p *Pinger) open() (int, error) {
	if err := enter(p.c.Namespace); err != nil {
		return -1, err
	}
	family, kind, proto := unix.AF_INET, unix.SOCK_RAW, unix.IPPROTO_ICMP
	if p.c.Targets[0].Is6() {
		family, proto = unix.AF_INET6, unix.IPPROTO_ICMPV6
	}
	if p.c.UDPPort != 0 {
		kind, proto = unix.SOCK_DGRAM, unix.IPPROTO_UDP
	}
	fd, err := unix.Socket(family, kind|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, proto)
	if err != nil {
		return -1, fmt.Errorf("open probe socket: %w", err)
	}
	for _, opt := range []int{unix.SO_RCVBUFFORCE, unix.SO_SNDBUFFORCE} {
		_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, opt, 4<<20)
	}
	return fd, nil
}

// burstTick is the interval of bursts, which replace single probes that would be due more often. Two cores that also
// run the routers cannot afford a wake-up for each of 10,000 probes and 10,000 answers a second.
const burstTick = 2 * time.Millisecond

// recoveredSkip is how many turns a recovered target skips in burst mode: 10,000 probes a second take a tenth of all
// CPUs, which the recovery of the other targets needs.
const recoveredSkip = 4

// loop sends one probe per tick, or a burst of them, to all targets in turn, and
// takes answers in between.
func (p *Pinger) loop(fd int) error {
	tick, burst := p.c.Interval/time.Duration(len(p.c.Targets)), 1
	if tick < burstTick && len(p.c.Targets) > 1 {
		burst = int(burstTick / tick)
		tick *= time.Duration(burst)
	}
	next := time.Now()
	for target := 0; ; target = (target + burst) % len(p.c.Targets) {
		select {
		case <-p.stop:
			return p.receive(fd, time.Now().Add(p.c.Grace))
		default:
		}
		for i := range burst {
			if at := (target + i) % len(p.c.Targets); burst == 1 || p.turn(at) {
				p.send(fd, at)
			}
		}
		next = next.Add(tick)
		now := time.Now()
		if next.Before(now.Add(-10 * time.Millisecond)) {
			next = now // this thread was stalled; do not catch up in a burst
		}
		if burst > 1 {
			ts := unix.NsecToTimespec(max(next.Sub(now), 0).Nanoseconds())
			_ = unix.Nanosleep(&ts, nil) // and take all answers at once
		}
		if err := p.receive(fd, next); err != nil {
			return err
		}
	}
}

// turn reports whether it is the target's turn to be probed.
func (p *Pinger) turn(target int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.records[target].turn(time.Now(), (recoveredSkip+1)*p.c.Interval)
}

// send counts a probe that cannot be sent, for want of a route, as lost.
func (p *Pinger) send(fd, target int) {
	p.mu.Lock()
	seq := p.records[target].send(time.Now())
	p.mu.Unlock()
	msg := make([]byte, 16)
	addr := p.c.Targets[target]
	msg[0], _ = echoTypes(addr)
	binary.BigEndian.PutUint16(msg[4:], uint16(os.Getpid()))
	binary.BigEndian.PutUint16(msg[6:], uint16(seq))
	binary.BigEndian.PutUint32(msg[8:], uint32(seq))
	if addr.Is6() { // the kernel computes that checksum
		_ = unix.Sendto(fd, msg, 0, &unix.SockaddrInet6{Addr: addr.As16(), Port: p.c.UDPPort})
		return
	}
	binary.BigEndian.PutUint16(msg[2:], checksum(msg))
	_ = unix.Sendto(fd, msg, 0, &unix.SockaddrInet4{Addr: addr.As4(), Port: p.c.UDPPort})
}

// echoTypes are those of ICMP (RFC 792) or ICMPv6 (RFC 4443).
func echoTypes(a netip.Addr) (request, reply byte) {
	if a.Is6() {
		return 128, 129
	}
	return 8, 0
}

// receive reads answers until a deadline.
func (p *Pinger) receive(fd int, until time.Time) error {
	buf := make([]byte, 256)
	for {
		n, from, err := unix.Recvfrom(fd, buf, 0)
		switch {
		case err == nil:
			switch a := from.(type) {
			case *unix.SockaddrInet4:
				p.take(netip.AddrFrom4(a.Addr), buf[:n])
			case *unix.SockaddrInet6:
				p.take(netip.AddrFrom16(a.Addr), buf[:n])
			}
			continue
		case errors.Is(err, unix.EAGAIN):
		case errors.Is(err, unix.EINTR), errors.Is(err, unix.ECONNREFUSED), errors.Is(err, unix.EHOSTUNREACH), errors.Is(err, unix.ENETUNREACH):
			continue
		default:
			return fmt.Errorf("receive answer: %w", err)
		}
		left := time.Until(until)
		if left <= 0 {
			return nil
		}
		ts := unix.NsecToTimespec(left.Nanoseconds())
		if _, err := unix.Ppoll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, &ts, nil); err != nil && !errors.Is(err, unix.EINTR) {
			return fmt.Errorf("wait for answer: %w", err)
		}
	}
}

func (p *Pinger) take(from netip.Addr, msg []byte) {
	request, want := echoTypes(from)
	if p.c.UDPPort != 0 {
		want = request // as it was sent
	} else if from.Is4() {
		// A raw socket hands over the IP header too.
		if len(msg) < 20 || len(msg) < int(msg[0]&15)*4 {
			return
		}
		msg = msg[int(msg[0]&15)*4:]
	}
	target, known := p.index[from]
	if !known || len(msg) < 16 || msg[0] != want || binary.BigEndian.Uint16(msg[4:]) != uint16(os.Getpid()) {
		return
	}
	p.mu.Lock()
	p.records[target].answer(int(binary.BigEndian.Uint32(msg[8:])), time.Now())
	p.mu.Unlock()
}

// checksum of RFC 1071 over an even number of bytes.
func checksum(b []byte) uint16 {
	var sum uint32
	for i := 0; i+1 < len(b); i += 2 {
		sum += uint32(binary.BigEndian.Uint16(b[i:]))
	}
	for sum > 0xffff {
		sum = sum>>16 + sum&0xffff
	}
	return ^uint16(sum)
}
