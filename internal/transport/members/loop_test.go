package members

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

const retry = 3 * time.Second

// fixture runs a Loop on a fake clock. Its members have names of one letter.
type fixture struct {
	*testing.T
	loop *Loop

	mu        sync.Mutex
	round     Round
	paused    bool
	failing   string        // the members that refuse an exchange
	hanging   string        // those that do not answer before released is closed
	released  chan struct{} // see hanging
	exchanges []string      // since the last call of expect
}

func endpoints(names string) (d Directory) {
	for _, name := range names {
		d = append(d, Endpoint{Member: string(name), Addresses: []netip.AddrPort{netip.MustParseAddrPort("192.0.2.1:1")}})
	}
	return d
}

// withLoop calls test between two ticks, once a and b have had their first exchange.
func withLoop(t *testing.T, retention, poll time.Duration, test func(*fixture)) {
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{T: t, round: Round{Targets: endpoints("ab"), Version: "1", Poll: poll}, released: make(chan struct{})}
		f.loop = NewLoop(Job{Prepare: f.prepare, Exchange: f.exchange, Retry: retry, Retention: retention, Log: slog.New(slog.DiscardHandler)})
		go f.loop.Run(t.Context())
		f.expect("the start", tick+tick/2, "ab")
		test(f)
	})
}

func (f *fixture) prepare() (Round, bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	round := f.round
	round.Targets = slices.Clone(round.Targets)
	return round, !f.paused
}

func (f *fixture) exchange(ctx context.Context, e Endpoint) error {
	f.mu.Lock()
	f.exchanges = append(f.exchanges, e.Member)
	fails := strings.Contains(f.failing, e.Member)
	hangs := strings.Contains(f.hanging, e.Member)
	f.mu.Unlock()
	if hangs {
		select {
		case <-f.released:
		case <-ctx.Done():
		}
	}
	if fails {
		return errors.New("refused")
	}
	return nil
}

func (f *fixture) set(change func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	change()
}

// expect lets time pass, and checks with whom exchanges have begun.
func (f *fixture) expect(why string, within time.Duration, want string) {
	f.Helper()
	time.Sleep(within)
	synctest.Wait()
	f.mu.Lock()
	defer f.mu.Unlock()
	slices.Sort(f.exchanges)
	if got := strings.Join(f.exchanges, ""); got != want {
		f.Errorf("%s: exchanges with %q, want %q", why, got, want)
	}
	f.exchanges = nil
}

func TestOneExchangePerChange(t *testing.T) {
	withLoop(t, 0, 0, func(f *fixture) {
		f.expect("at rest", time.Hour, "")
		f.set(func() { f.round.Version = "2" })
		f.expect("a change", time.Minute, "ab")
		f.set(func() { f.round.Targets = endpoints("abc") })
		f.expect("a new member", time.Minute, "c")
		f.set(func() { f.round.Targets[1].Incarnation++ })
		f.expect("b has restarted", time.Minute, "b")
		f.set(func() { f.round.Targets = f.round.Targets[1:] })
		f.expect("a is away", tick, "")
		f.set(func() { f.round.Targets = append(f.round.Targets, endpoints("a")...) })
		f.expect("a is back", time.Minute, "a")
	})
}

func TestRetry(t *testing.T) {
	withLoop(t, 0, 0, func(f *fixture) {
		f.set(func() { f.round.Version, f.failing = "2", "b" })
		f.expect("a change", tick, "ab")
		f.expect("a pause after the failure", retry-tick, "")
		f.expect("the retry", tick, "b")
		f.set(func() { f.round.Version = "3" })
		f.expect("a change ends the pause", tick, "ab")
		f.set(func() { f.failing = "" })
		f.expect("until it has succeeded", time.Hour, "b")
	})
}

func TestHangingMemberDelaysNoOther(t *testing.T) {
	withLoop(t, 0, 0, func(f *fixture) {
		f.set(func() { f.round.Version, f.hanging = "2", "b" })
		f.expect("a change", tick, "ab")
		f.set(func() { f.round.Version = "3" })
		f.expect("another while b hangs", time.Minute, "a")
		close(f.released)
		f.expect("b has missed it", time.Minute, "b")
	})
}

func TestPollTakesTurns(t *testing.T) {
	withLoop(t, 0, time.Minute, func(f *fixture) {
		f.expect("before the interval", time.Minute-tick, "")
		f.expect("the first poll", tick, "a")
		f.expect("the second", time.Minute, "b")
		f.expect("the third", time.Minute, "a")
	})
}

func TestRetention(t *testing.T) {
	withLoop(t, time.Hour, 0, func(f *fixture) {
		f.set(func() { f.round.Version, f.round.Targets = "2", endpoints("a") })
		f.expect("b has left the directory", time.Hour+tick, "ab")
		f.set(func() { f.round.Version = "3" })
		f.expect("b is forgotten", time.Minute, "a")
	})
}

func TestWakeAndRepeat(t *testing.T) {
	withLoop(t, 0, 0, func(f *fixture) {
		f.set(func() { f.round.Version, f.hanging = "2", "b" })
		f.loop.Wake()
		f.expect("before the next tick", 0, "ab")
		f.loop.Repeat("a")
		f.loop.Repeat("b")
		f.expect("b is still busy", 0, "a")
		close(f.released)
		f.expect("its request is not lost", time.Minute, "b")
	})
}

func TestInactiveJob(t *testing.T) {
	withLoop(t, time.Hour, time.Minute, func(f *fixture) {
		f.set(func() { f.round.Version, f.paused = "2", true })
		f.expect("while inactive", 10*time.Minute, "")
		f.set(func() { f.paused = false })
		f.expect("afterwards", tick, "ab")
	})
}
