package hostroute

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"srr/internal/routing"
)

// router answers as a bgpd with one neighbor would, that is told of one route. The lab has the real one.
type router struct {
	mu      sync.Mutex
	dead    bool
	sends   bool   // a4 to its neighbor
	theirs  string // in its configuration
	ours    string // the same, once it was told of a4
	lastSet string
}

func (r *router) change(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f()
}

func (r *router) Show(_ context.Context, _, command string) ([]byte, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.dead:
		return nil, errors.New("connection refused")
	case command == "show running-config":
		return []byte("router bgp 65001\n" + r.ours + r.theirs), nil
	case command == "show bgp neighbors json":
		return []byte(`{"eth0": {"bgpState": "Established", "neighborCapabilities": {"multiprotocolExtensions": {"ipv4Unicast": {"advertisedAndReceived": true}}}}}`), nil
	case r.sends:
		return fmt.Appendf(nil, `{"advertisedRoutes": {"%s/32": {}}}`, a4), nil
	}
	return []byte("{}"), nil
}

func (r *router) ShowJSON(ctx context.Context, daemon, command string, v any) error {
	text, err := r.Show(ctx, daemon, command)
	return errors.Join(err, json.Unmarshal(text, v))
}

func (r *router) Configure(_ context.Context, _ string, lines ...string) error {
	r.change(func() { r.lastSet = strings.Join(lines, "; ") })
	if strings.Contains(r.lastSet, "network") && !strings.Contains(r.lastSet, "no network") && r.ours == "" {
		r.change(func() { r.ours = strings.TrimPrefix(bgpOurs, "router bgp 65001\n") })
	}
	return nil
}

func (*router) Began(string) time.Time { return time.Time{} }

// kernel is a fake that applies every request.
type kernel struct{ onLo map[netip.Addr]bool }

func (k *kernel) Set(want []routing.Want) map[netip.Addr]routing.State {
	states := map[netip.Addr]routing.State{}
	clear(k.onLo)
	for _, w := range want {
		states[w.Addr], k.onLo[w.Addr] = routing.State{Owned: !w.Prepare || w.Announce, Announced: w.Announce}, w.Announce
	}
	return states
}

func (*kernel) Run(context.Context, func()) {}
func (*kernel) Renew() (bool, error)        { return false, nil }
func (*kernel) Close(time.Duration) error   { return nil }

type bed struct {
	*Announcer
	*router
	kernel *kernel
}

func withBGP(t *testing.T, test func(*testing.T, bed)) {
	synctest.Test(t, func(t *testing.T) {
		b := bed{router: &router{sends: true}, kernel: &kernel{map[netip.Addr]bool{}}}
		b.Announcer = New(b.kernel, b.router, true, slog.New(slog.DiscardHandler))
		go b.Run(t.Context(), func() {})
		test(t, b)
	})
}

// after wants something for a while, and returns the state of its first address then.
func (b bed) after(d time.Duration, want ...routing.Want) routing.State {
	b.Set(want)
	time.Sleep(d)
	synctest.Wait()
	return b.Set(want)[want[0].Addr]
}

var (
	announced = routing.Want{Addr: a4, BGP: true, Announce: true, Claim: 2000}
	owned     = routing.Want{Addr: a4, BGP: true}
	succeeded = routing.Want{Addr: a4, BGP: true, Succeeded: true}
	prepared  = routing.Want{Addr: a4, BGP: true, Prepare: true}
)

func TestGracefulShutdown(t *testing.T) {
	withBGP(t, func(t *testing.T, b bed) {
		b.after(0, announced)
		if s := b.after(0, succeeded); s.Announced || !s.Owned || !b.kernel.onLo[a4] || !strings.Contains(b.lastSet, "graceful-shutdown") {
			t.Errorf("succeeded: %+v, on lo: %v, typed: %s", s, b.kernel.onLo, b.lastSet)
		}
		if s := b.after(leaveFor/2, prepared); s.Owned || !b.kernel.onLo[a4] {
			t.Errorf("stopped: %+v, on lo: %v", s, b.kernel.onLo)
		}
		b.after(leaveFor/2, prepared)
		if b.kernel.onLo[a4] {
			t.Error("it stays for ever")
		}
		b.after(0, announced)
		b.after(0, owned)
		if b.kernel.onLo[a4] {
			t.Error("it stays although nobody takes it over")
		}
		b.after(0, announced)
		b.after(0, succeeded)
		if err := b.Close(time.Minute); err != nil || b.kernel.onLo[a4] {
			t.Errorf("it is left for the next srrd; %v", err)
		}
	})
}

func TestFaultIsLostOnlyIfItLasts(t *testing.T) {
	withBGP(t, func(t *testing.T, b bed) {
		if s := b.after(0, announced); s.Unable != nil || s.Pending {
			t.Errorf("%+v", s)
		}
		b.change(func() { b.dead = true })
		if s := b.after(pollInterval, announced); s.Unable == nil || s.Lost {
			t.Errorf("after one look: %+v", s)
		}
		if s := b.after(pollInterval, announced); !s.Lost {
			t.Errorf("after two: %+v", s)
		}
		b.change(func() { b.dead = false })
		if s := b.after(pollInterval, announced); s.Unable != nil || s.Lost {
			t.Errorf("mended: %+v", s)
		}
	})
}

func TestOneFamilyIsMissing(t *testing.T) {
	withBGP(t, func(t *testing.T, b bed) {
		six := routing.Want{Addr: a6, BGP: true, Prepare: true}
		if s := b.after(0, six, prepared); s.Unable == nil || s.Unable.Error() != "no BGP session carries IPv6" {
			t.Errorf("IPv6: %+v", s)
		}
		if s := b.after(0, prepared, six); s.Unable != nil {
			t.Errorf("IPv4: %+v", s)
		}
	})
}

func TestFilterIsRemembered(t *testing.T) {
	withBGP(t, func(t *testing.T, b bed) {
		b.after(0, announced)
		b.change(func() { b.sends = false })
		if s := b.after(confirmEvery+5*time.Second, announced); !s.Lost {
			t.Errorf("filtered: %+v", s)
		}
		if s := b.after(time.Hour, prepared); s.Unable == nil {
			t.Errorf("the service has left, and would come back: %+v", s)
		}
		b.change(func() { b.theirs = "ip prefix-list OUT seq 5 permit any\n" })
		if s := b.after(pollInterval, prepared); s.Unable != nil {
			t.Errorf("the operator has changed something: %+v", s)
		}
	})
}
