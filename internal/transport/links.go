package transport

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"srr/internal/base/clock"
)

// MaxLinks is how many addresses a member may have.
const MaxLinks = 8

// linkDelay is the head start of each address of a member over the next one.
const linkDelay = 100 * time.Millisecond

// Links returns the addresses of a member that has redundant links, and nil for any other. A member uses the same
// ports at all of them. The function is called for each connection, so it follows reloads. It may be nil.
type Links func(member string) []netip.Addr

// Of returns where a member serves a port: the given address, and then its others.
func (l Links) Of(member string, first netip.AddrPort) []netip.AddrPort {
	all := []netip.AddrPort{first}
	if l == nil || !first.IsValid() {
		return all
	}
	for _, a := range l(member) {
		if a != first.Addr() {
			all = append(all, netip.AddrPortFrom(a, first.Port()))
		}
	}
	return all
}

// Serve calls serve for each address of a member except the first, until ctx ends. It ends the call for an address that
// is removed, and repeats one that has returned.
func (l Links) Serve(ctx context.Context, member string, first netip.AddrPort, serve func(context.Context, netip.AddrPort)) {
	var serving sync.WaitGroup
	defer serving.Wait()
	running := map[netip.AddrPort]context.CancelFunc{}
	update := func() {
		wanted := l.Of(member, first)[1:]
		for at, stop := range running {
			if !slices.Contains(wanted, at) {
				stop()
				delete(running, at)
			}
		}
		for _, at := range wanted {
			if running[at] != nil {
				continue
			}
			ctx, stop := context.WithCancel(ctx)
			running[at] = stop
			serving.Go(func() {
				for ; ctx.Err() == nil; clock.Pause(ctx, time.Second) {
					serve(ctx, at)
				}
			})
		}
	}
	if l == nil {
		return
	}
	update()
	for range clock.Every(ctx, time.Second) {
		update()
	}
}

// Race returns the first connection that one of the addresses accepts, as in RFC 8305: each attempt begins when the
// previous one has failed, or has had the delay. If all fail, the error has all causes.
func Race(ctx context.Context, to []netip.AddrPort, delay time.Duration, dial func(context.Context, netip.AddrPort) (net.Conn, error)) (net.Conn, error) {
	if len(to) == 1 {
		return dial(ctx, to[0])
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type attempt struct {
		index int
		conn  net.Conn
		err   error
	}
	results, errs := make(chan attempt), make([]error, len(to))
	for begun, ended := 0, 0; ended < len(to); {
		var next <-chan time.Time
		if begun < len(to) {
			a := attempt{index: begun}
			go func() {
				a.conn, a.err = dial(ctx, to[a.index])
				deliver(ctx, results, a, a.conn)
			}()
			begun++
			next = time.After(delay)
		}
		select {
		case a := <-results:
			if a.err == nil {
				return a.conn, nil
			}
			errs[a.index] = a.err
			ended++
		case <-next:
		case <-ctx.Done():
			return nil, joinLine(append(errs, ctx.Err()))
		}
	}
	return nil, joinLine(errs)
}

// deliver sends the result of an attempt, or closes its connection if the race is over.
func deliver[T any](ctx context.Context, results chan<- T, result T, conn net.Conn) {
	select {
	case results <- result:
	case <-ctx.Done():
		if conn != nil {
			conn.Close()
		}
	}
}

// joinLine is errors.Join with a message of one line.
func joinLine(errs []error) (joined error) {
	for _, err := range errs {
		if joined != nil && err != nil {
			joined = fmt.Errorf("%w; %w", joined, err)
		} else if err != nil {
			joined = err
		}
	}
	return joined
}
