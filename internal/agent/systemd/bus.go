package systemd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	sd "github.com/coreos/go-systemd/v22/dbus"
	"github.com/godbus/dbus/v5"
	"golang.org/x/sys/unix"

	"srr/internal/base/clock"
)

// Sockets of systemd: its own, which only root may use and which needs no
// message bus, and that of the bus.
const (
	privateSocket = "/run/systemd/private"
	busSocket     = "/run/dbus/system_bus_socket"
)

const (
	dialTimeout = 5 * time.Second
	redialAfter = time.Second

	// A systemd that re-executes itself, as after an update, drops its connections and accepts new ones within some 100
	// ms.
	reconnectInterval = 20 * time.Millisecond
	reconnectTimeout  = 2 * time.Second
)

// Dial opens one connection to systemd's D-Bus interface. It calls changed, unless that is nil,
// with the name of each unit whose state may have changed.
type Dial func(changed func(unit string)) (*dbus.Conn, error)

// Bus is the connection to systemd that all units share. It reconnects when the connection is lost, as when systemd is
// updated.
type Bus struct {
	census census
	// enclosing has the scopes of helpers that are being created. The queries of definitions yield to them.
	enclosing precedence
	// urgent has those, the scopes of services, probes and preflights. Reloads and the comparison of files yield to them.
	urgent precedence

	dial   Dial
	cgroup string // where systemd's root cgroup is mounted

	tolerance atomic.Int64 // a time.Duration; see LazyBus.Tolerate

	dialSem chan struct{} // holds a token while no dial is in progress

	mu      sync.Mutex
	conn    *sd.Conn
	waiters map[string]map[chan struct{}]bool // by unit
}

// Connect connects to the systemd of this host.
func Connect() (*Bus, error) { return ConnectTo(DialHost, "") }

// ConnectTo connects to systemd through dial. Cgroup is the directory of its root cgroup; empty: the cgroup2 mount
// point.
func ConnectTo(dial Dial, cgroup string) (*Bus, error) {
	b := &Bus{dial: dial, cgroup: cgroup, dialSem: make(chan struct{}, 1), waiters: make(map[string]map[chan struct{}]bool)}
	b.dialSem <- struct{}{}
	ctx, cancel := context.WithTimeout(context.Background(), dialTimeout)
	defer cancel()
	_, err := b.connection(ctx)
	return b, err
}

// DialHost tries systemd's own socket, then the bus.
func DialHost(changed func(unit string)) (*dbus.Conn, error) {
	conn, err := DialSocket(privateSocket, false, changed)
	if err == nil {
		return conn, nil
	}
	conn, err2 := DialSocket(busSocket, true, changed)
	if err2 == nil {
		return conn, nil
	}
	return nil, fmt.Errorf("%w; %w", err, err2)
}

// DialSocket connects to a socket. Greet sends the Hello that a message bus requires.
func DialSocket(path string, greet bool, changed func(unit string)) (*dbus.Conn, error) {
	c, err := net.DialTimeout("unix", path, dialTimeout)
	if err != nil {
		return nil, fmt.Errorf("connect to systemd at %s: %w", path, err)
	}
	deadline := time.Now().Add(dialTimeout)
	_ = c.SetDeadline(deadline) // a hung process 1 accepts connections, but never responds
	conn, err := dbus.NewConn(newSignalFilter(c, changed))
	if err == nil {
		err = conn.Auth([]dbus.Auth{dbus.AuthExternal(strconv.Itoa(os.Getuid()))})
	}
	if err == nil {
		err = awaitRead(c.(*net.UnixConn), deadline)
	}
	if err == nil && greet {
		err = conn.Hello()
	}
	if err != nil {
		_ = c.Close()
		return nil, fmt.Errorf("connect to systemd at %s: %w", path, err)
	}
	return conn, c.SetDeadline(time.Time{})
}

// awaitRead waits until the peer has read all that was written. A busy systemd would otherwise read the
// first request together with the end of the authentication, and leave it in its buffer until more
// arrives or the connection is closed. A stop would then be carried out long after its time-out.
func awaitRead(c *net.UnixConn, deadline time.Time) error {
	raw, err := c.SyscallConn()
	if err != nil {
		return err
	}
	for ; time.Now().Before(deadline); time.Sleep(time.Millisecond) {
		var unread int
		if closed := raw.Control(func(fd uintptr) { unread, err = unix.IoctlGetInt(int(fd), unix.SIOCOUTQ) }); closed != nil {
			return closed
		}
		if err != nil || unread == 0 {
			return err
		}
	}
	return os.ErrDeadlineExceeded
}

// allow extends a timeout by the tolerance.
func (b *Bus) allow(timeout time.Duration) time.Duration {
	return timeout + time.Duration(b.tolerance.Load())
}

// Close ends the connection.
func (b *Bus) Close() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.conn != nil {
		b.conn.Close()
	}
}

// connection returns the connection, and reconnects if it is lost.
func (b *Bus) connection(ctx context.Context) (*sd.Conn, error) {
	select {
	case <-b.dialSem:
		defer func() { b.dialSem <- struct{}{} }()
	case <-ctx.Done():
		return nil, fmt.Errorf("connect to systemd: %w", ctx.Err())
	}
	b.mu.Lock()
	conn := b.conn
	b.mu.Unlock()
	if conn != nil && conn.Connected() {
		return conn, nil
	}
	return b.open()
}

// query sends an idempotent request. If the connection breaks before the response, it retries on a new one, for at most
// reconnectTimeout. A response from systemd is never retried, even if it is an error.
func (b *Bus) query(ctx context.Context, request func(*sd.Conn) error) error {
	retries, cancel := clock.WithTimeout(ctx, b.allow(reconnectTimeout))
	defer cancel()
	for {
		conn, err := b.connection(ctx)
		if err == nil {
			if err = request(conn); err == nil || refused(err) || ctx.Err() != nil {
				return err
			}
			conn.Close() // a request that could not be written does not close it
		}
		if retries.Err() != nil || !pause(retries, reconnectInterval) {
			return err
		}
	}
}

// refused distinguishes an error response from systemd from a transport error.
func refused(err error) bool {
	var response dbus.Error
	return errors.As(err, &response)
}

// open connects and subscribes. The library's requests for that have no timeout, and a message bus accepts them even if
// process 1 hangs, so without the timers this caller and all later ones would block forever.
func (b *Bus) open() (*sd.Conn, error) {
	var made []*dbus.Conn
	var late []*time.Timer
	defer func() {
		for _, t := range late {
			t.Stop()
		}
	}()
	conn, err := sd.NewConnection(func() (*dbus.Conn, error) {
		c, err := b.dial(b.wake)
		if err == nil {
			made = append(made, c)
			late = append(late, time.AfterFunc(dialTimeout, func() { _ = c.Close() }))
		}
		return c, err
	})
	if err != nil {
		return nil, err
	}
	if err := conn.Subscribe(); err != nil {
		conn.Close()
		return nil, fmt.Errorf("subscribe to systemd: %w", err)
	}
	for _, c := range made {
		context.AfterFunc(c.Context(), b.wakeAll)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.conn = conn
	return conn, nil
}

func (b *Bus) wake(unit string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	wake(b.waiters[unit])
	wake(b.waiters[anyUnit])
}

func (b *Bus) wakeAll() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, set := range b.waiters {
		wake(set)
	}
}

func wake(set map[chan struct{}]bool) {
	for c := range set {
		select {
		case c <- struct{}{}:
		default:
		}
	}
}

// anyUnit subscribes to all units.
const anyUnit = ""

// subscribe returns a channel that is filled when the state of one of the units changes, or could have.
func (b *Bus) subscribe(units ...string) (c chan struct{}, cancel func()) {
	c = make(chan struct{}, 1)
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, unit := range units {
		if b.waiters[unit] == nil {
			b.waiters[unit] = make(map[chan struct{}]bool)
		}
		b.waiters[unit][c] = true
	}
	return c, func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		for _, unit := range units {
			delete(b.waiters[unit], c)
			if len(b.waiters[unit]) == 0 {
				delete(b.waiters, unit)
			}
		}
	}
}
