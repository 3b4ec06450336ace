package daemontest

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"srr/internal/platform/platformtest"
)

// waitingClient is connected to the service shop, and waits for a response.
type waitingClient struct {
	*site
	address         netip.Addr
	holder, standby *member
	isReset         atomic.Bool
	isAborted       atomic.Bool // the server's end
}

func newWaitingClient(t *testing.T, f Features, keys string) *waitingClient {
	f.Shared = true
	w := &waitingClient{site: newSite(t, f)}
	w.setUp()
	w.address = w.services[0].address.Next().Next().Next()
	written := w.address.String()
	if !f.Routed {
		written += "/24"
	}
	file := filepath.Join(t.TempDir(), "shop.yaml")
	w.write(file, "services: {shop: {addresses: ["+written+"], "+keys+"}}")
	w.expectOutput(w.servers[0], "config apply --yes "+file, 0)
	time.Sleep(10 * time.Second)
	w.holder = w.servers[0]
	if w.Client.Reach(w.address) != w.holder.Host {
		w.holder = w.servers[1]
	}
	w.standby = w.otherServer(w.holder)
	w.connect(t)
	return w
}

// connect opens the connection to the holder.
func (w *waitingClient) connect(t *testing.T) {
	at := netip.AddrPortFrom(w.address, 5432)
	listener, err := w.holder.Host.Spawn().ListenFree(at)
	w.must(err)
	dialer := &net.Dialer{KeepAliveConfig: net.KeepAliveConfig{Idle: time.Hour}}
	conn, err := w.Client.Spawn().Dial(t.Context(), dialer, "tcp", at.String())
	w.must(err)
	t.Cleanup(func() { conn.Close() })
	go func() {
		_, err := conn.Read(make([]byte, 1))
		w.isReset.Store(err != nil)
	}()
	served, err := listener.Accept()
	w.must(err)
	t.Cleanup(func() { served.Close() })
	go func() {
		_, err := served.Read(make([]byte, 1))
		w.isAborted.Store(errors.Is(err, syscall.ECONNABORTED))
	}()
}

func (w *waitingClient) awaitStandby() {
	for end := time.Now().Add(time.Minute); !w.standby.Host.Announces(w.address); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			w.T.Fatal("want the address on the standby within a minute")
		}
	}
}

func TestClientOfABriefHolderIsReset(t *testing.T) {
	runCase(t, "between two scans", func(t *testing.T) {
		first := newWaitingClient(t, Features{}, "")
		first.expectOutput(first.holder, "move web "+first.standby.name, 0) // so that it scans periodically
		time.Sleep(time.Until(time.Now().Add(10*time.Second).Truncate(time.Second)) + 50*time.Millisecond)
		go first.holder.Srrctl("move", "shop", first.standby.name)
		first.awaitStandby()
		time.Sleep(100 * time.Millisecond)

		w := &waitingClient{site: first.site, address: first.address, holder: first.standby, standby: first.holder}
		w.connect(t)
		go w.holder.Srrctl("move", "shop", w.standby.name)
		time.Sleep(10 * time.Second)
		if !w.isReset.Load() {
			t.Error("the client still waits, want a reset")
		}
	})
}

func TestWaitingClientIsReset(t *testing.T) {
	const goal = 300 * time.Millisecond
	const linger = 300 * time.Millisecond // the former holder of a host route still responds, and cannot probe
	events := []struct {
		name   string
		within time.Duration
		play   func(*waitingClient)
	}{
		{"move", goal, func(w *waitingClient) { go w.holder.Srrctl("move", "shop", w.standby.name) }},
		{"move of a listed connection", goal, func(w *waitingClient) {
			time.Sleep(2 * time.Second)
			go w.holder.Srrctl("move", "shop", w.standby.name)
		}},
		{"drain", linger + goal, func(w *waitingClient) { go w.holder.Srrctl("drain") }},
		{"trial move", linger + goal, func(w *waitingClient) { go w.holder.Srrctl("move", "--or-back", "shop", w.standby.name) }},
		{"shutdown", time.Second, func(w *waitingClient) { w.holder.Signal() }},
		{"power loss after a restart of the standby", goal, func(w *waitingClient) {
			w.standby.Kill()
			_ = w.standby.Wait()
			w.must(w.standby.Start())
			time.Sleep(w.SettleTime())
			w.holder.Host.PowerOff()
		}},
	}
	for seed := range 2 * len(events) {
		e := events[seed/2]
		f := Features{Routed: seed%2 == 1}
		runCase(t, fmt.Sprint(e.name, ", routed ", f.Routed), func(t *testing.T) {
			w := newWaitingClient(t, f, "")
			time.Sleep(time.Duration(rand.New(rand.NewPCG(uint64(seed), 0)).Int64N(int64(time.Second))))
			e.play(w)
			w.awaitStandby()
			for w.holder.Host.On() && w.holder.Host.Announces(w.address) {
				if w.standby.Host.Tickles() > 0 {
					t.Fatal("want no tickle ACK while both nodes announce the address")
				}
				time.Sleep(10 * time.Millisecond)
			}
			time.Sleep(e.within)
			if !w.isReset.Load() {
				t.Errorf("the client still waits, want a reset within %v", e.within)
			}
			time.Sleep(10 * time.Second) // for the command
			if e.name == "shutdown" {
				_ = w.holder.Wait()
				w.must(w.holder.Start())
				time.Sleep(5 * time.Second)
			}
			if w.holder.Host.On() && !w.isAborted.Load() {
				t.Error("the former holder keeps its end, want it closed")
			}
		})
	}
}

func TestSwitchOutageResetsClientOnlyIfTheAddressMoves(t *testing.T) {
	for seed := range uint64(6) {
		runCase(t, fmt.Sprint("seed ", seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			tolerance := time.Duration(seed%2) * 2 * time.Second
			w := newWaitingClient(t, Features{Tolerance: tolerance}, "per-node: {n1: {preference: 200}}")
			time.Sleep(2 * time.Second)
			w.holder.Uplink.SetState(platformtest.DeadPort)
			w.standby.Uplink.SetState(platformtest.DeadPort)
			outage := tolerance + time.Second + time.Duration(random.Int64N(int64(3*time.Second)))
			holderDies := seed == 0
			if holderDies {
				w.holder.Host.PowerOff()
				outage += 10 * time.Second // longer than all rounds
			}
			time.Sleep(outage)
			w.standby.Uplink.SetState(platformtest.LinkUp)
			time.Sleep(700 * time.Millisecond)
			w.holder.Uplink.SetState(platformtest.LinkUp)
			time.Sleep(15 * time.Second)
			if got := w.isReset.Load(); got != holderDies {
				t.Errorf("after an outage of %v, the client is reset: %v, want %v", outage, got, holderDies)
			}
		})
	}
}

func TestWaitingClientIsNotTickled(t *testing.T) {
	powerOff := func(w *waitingClient) {
		w.holder.Host.PowerOff()
		w.awaitStandby()
	}
	routed := Features{Routed: true}
	for _, c := range []struct {
		name     string
		features Features
		keys     string
		play     func(*waitingClient)
	}{
		{"turned off", Features{}, "tickle-acks: false", powerOff},
		{"anycast", routed, "anycast: true", powerOff},
		{"during drain-for", routed, "drain-for: 1m", func(w *waitingClient) {
			go w.holder.Srrctl("move", "shop", w.standby.name)
		}},
		{"failed trial", routed, "", func(w *waitingClient) {
			w.standby.Host.SetSession(nil)
			go w.holder.Srrctl("move", "--or-back", "shop", w.standby.name)
			w.awaitStandby()
		}},
		{"split LAN", Features{Redundant: true, NoGateway: true}, "", func(w *waitingClient) {
			w.standby.Uplink.SetState(platformtest.DeadPort)
			w.holder.Uplink.SetState(platformtest.DeadPort)
			w.awaitStandby()
		}},
	} {
		runCase(t, c.name, func(t *testing.T) {
			w := newWaitingClient(t, c.features, c.keys)
			time.Sleep(2 * time.Second)
			c.play(w)
			time.Sleep(30 * time.Second)
			if got := w.standby.Host.Tickles(); got != 0 {
				t.Errorf("%d tickle ACKs, want none", got)
			}
			if w.isAborted.Load() {
				t.Error("the holder's end is closed, want it kept")
			}
		})
	}
}
