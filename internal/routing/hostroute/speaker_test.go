package hostroute

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"srr/internal/frr/vty"
	"srr/internal/routing"
)

// TestSlowStartIsNoFilter: with `bgp update-delay` sessions are established, and nothing is sent until that is over.
func TestSlowStartIsNoFilter(t *testing.T) {
	withBGP(t, func(t *testing.T, b bed) {
		b.change(func() { b.sends, b.theirs = false, "bgp update-delay 10 10\n" })
		if s := b.after(11*time.Second, announced); s.Unable != nil {
			t.Errorf("while bgpd waits: %v", s.Unable)
		}
		if s := b.after(time.Minute, announced); s.Unable == nil {
			t.Error("it has sent nothing long after that")
		}
	})
}

func TestFilterOutlastsOneFailedLook(t *testing.T) {
	withBGP(t, func(t *testing.T, b bed) {
		b.change(func() { b.sends = false })
		b.after(6*time.Second, announced)
		if s := b.after(time.Minute, prepared); s.Unable == nil {
			t.Fatal("the filter is not found")
		}
		b.change(func() { b.dead = true }) // the same process: Began is unchanged
		b.after(pollInterval, prepared)
		b.change(func() { b.dead = false })
		if s := b.after(pollInterval, prepared); s.Unable == nil {
			t.Error("nothing has changed, and the service comes back to be dark")
		}
	})
}

// The operator's line gets no graceful-shutdown, so routers would go on preferring this node, where the service stops.
func TestOperatorsNetworkLineDoesNotLinger(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := &configured{router{sends: true}, "router bgp 65001\n address-family ipv4 unicast\n  network 10.71.100.1/32\n exit-address-family\nexit\n"}
		b := bed{router: &v.router, kernel: &kernel{onLo: onLo{}}}
		b.Announcer = New(b.kernel, v, true, slog.New(slog.DiscardHandler))
		go b.Run(t.Context(), func() {})
		b.after(time.Minute, announced)
		b.after(50*time.Millisecond, succeeded)
		b.after(800*time.Millisecond, prepared)
		if b.kernel.onLo[a4] {
			t.Errorf("0.8 s after the stop the route is announced as before; typed: %q", b.lastSet)
		}
	})
}

// A leave that only the daemon's next beat ended would take up to two seconds.
func TestEndOfLeaveIsTold(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := bed{router: &router{sends: true}, kernel: &kernel{onLo: onLo{}}}
		b.Announcer = New(b.kernel, b.router, true, slog.New(slog.DiscardHandler))
		var told atomic.Bool
		go b.Run(t.Context(), func() { told.Store(true) })
		b.after(time.Minute, announced)
		b.after(0, succeeded)
		told.Store(false)
		time.Sleep(leaveFor + 100*time.Millisecond)
		synctest.Wait()
		if !told.Load() {
			t.Error("Set has an address to withdraw, and Run does not say so")
		}
	})
}

// Without the import check routers do learn the address: that is for the doctor alone.
func TestNoImportCheckMovesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := &configured{router{sends: true}, "router bgp 65001\n no bgp network import-check\nexit\n"}
		b := bed{router: &v.router, kernel: &kernel{onLo: onLo{}}}
		b.Announcer = New(b.kernel, v, true, slog.New(slog.DiscardHandler))
		go b.Run(t.Context(), func() {})
		if s := b.after(time.Minute, announced); s.Lost {
			t.Errorf("advertised, and lost: %v", s.Unable)
		}
	})
}

// A line that bgpd refuses is typed only while the address is announced, so the fault must outlast that.
func TestRefusedLineDoesNotSwing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := &readOnly{router{sends: true}}
		b := bed{router: &v.router, kernel: &kernel{onLo: onLo{}}}
		b.Announcer = New(b.kernel, v, true, slog.New(slog.DiscardHandler))
		go b.Run(t.Context(), func() {})
		moves, want := 0, prepared
		for range 600 { // this node is preferred: the service is here unless it is unreached, as daemon.routeOf has it
			s := b.after(100*time.Millisecond, want)
			next := announced
			if s.Unable != nil && (s.Lost || !s.Announced) {
				next = prepared
			}
			if next != want {
				moves, want = moves+1, next
			}
		}
		if moves > 4 {
			t.Errorf("the service has moved %d times in a minute", moves)
		}
	})
}

type onLo = map[netip.Addr]bool

// configured is a router with a running configuration of its own.
type configured struct {
	router
	text string
}

func (c *configured) Show(ctx context.Context, daemon, command string) ([]byte, error) {
	if command == "show running-config" {
		return []byte(c.text), nil
	}
	return c.router.Show(ctx, daemon, command)
}

// readOnly is a router that refuses all configuration.
type readOnly struct{ router }

func (*readOnly) Configure(_ context.Context, _ string, lines ...string) error {
	if len(lines) == 0 {
		return nil
	}
	return &vty.CommandError{Output: "% Configuration failed"}
}

// slowOSPF6d works, and takes 18 ms for a rule of a prefix-list, as 8.4.4 did on average for 1,000.
type slowOSPF6d struct{ text string }

func (o *slowOSPF6d) Show(context.Context, string, string) ([]byte, error) {
	return []byte(o.text), nil
}

func (*slowOSPF6d) ShowJSON(_ context.Context, _, _ string, v any) error {
	return json.Unmarshal([]byte(`{"neighbors": [{"state": "Full", "interfaceName": "eth0"}], "routes": [{"destination": "2001:db8::1/128"}]}`), v)
}

func (o *slowOSPF6d) Configure(ctx context.Context, _ string, lines ...string) error {
	for _, line := range lines {
		time.Sleep(18 * time.Millisecond)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if rule, ok := strings.CutPrefix(line, list6); ok {
			o.text += fmt.Sprintf("%s seq %d%s\n", list6, len(o.text), rule)
		}
	}
	return nil
}

func (*slowOSPF6d) Began(string) time.Time { return time.Time{} }

func TestLongListDoesNotLoseWhatIsAnnounced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, all := newSpeaker(&slowOSPF6d{ospfOurs}, routing.OSPF6, ospf6d{}), routes{a6: {announced: true}}
		for a := b6; len(all) < 1000; a = a.Next() { // a reload adds them
			all[a] = route{}
		}
		for range 5 {
			ctx, cancel := context.WithTimeout(t.Context(), roundTimeout)
			v := s.round(ctx, all, time.Now())[a6]
			cancel()
			if v.lost {
				t.Fatalf("%s is advertised all the time, and lost: %s", a6, v.unable)
			}
		}
	})
}
