package daemon

import (
	"context"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"time"

	"srr/internal/config"
	"srr/internal/identity"
	"srr/internal/journal"
	"srr/internal/transport/porttest"
)

// TestPortsInUse: a vote or peer port that another program has raises an alarm, until that frees it.
func TestPortsInUse(t *testing.T) {
	t.Parallel()
	var others [2]net.Listener
	var at [2]netip.AddrPort
	for i := range others {
		at[i] = porttest.Reserve(t)
		l, err := net.Listen("tcp", at[i].String())
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		others[i] = l
	}
	events, err := journal.OpenLog(t.TempDir(), journal.LogOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer events.Close(context.Background())
	c := &config.Config{Name: "n1", Paths: config.Paths{State: t.TempDir(), PKI: t.TempDir()}, Quorum: config.Quorum{Voters: []config.Voter{{Name: "n1", Address: at[0]}}}}
	d := &Daemon{
		cfg: c, log: slog.New(slog.DiscardHandler), events: events, requests: make(chan func(), 8),
		identity: identity.New(identity.StoreOptions{Dir: c.Paths.PKI}), peers: []config.Peer{{Name: "n1", Address: at[1]}},
	}
	if _, err := d.openVoter(); err != nil {
		t.Fatal(err)
	}
	defer d.closers.close(d.log)
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	running.Go(func() { d.voter.Run(ctx) })
	running.Go(func() { d.watchVotePort(ctx) })
	running.Go(func() { d.openPeers().RunPKI(ctx, func(why string) { d.listenFault("peers", why) }) })
	await := func(alarms int) {
		t.Helper()
		for len(d.alarms) != alarms {
			select {
			case f := <-d.requests:
				f()
			case <-ctx.Done():
				t.Fatalf("%+v, want %d alarms", d.alarms, alarms)
			}
		}
	}
	await(2)
	for i, port := range []string{"votes", "peers"} {
		if a := d.alarms["listen "+port]; !strings.Contains(a.Text, at[i].String()+": bind: address already in use") {
			t.Errorf("%s: %+v", port, a)
		}
		others[i].Close()
	}
	await(0)
}

// TestOwnMirrorBehindNAT: srrd does not depend on a router to reach its own mirror process.
func TestOwnMirrorBehindNAT(t *testing.T) {
	for _, c := range [][3]string{
		{"n1", "0.0.0.0:8445", "127.0.0.1:8445"},
		{"n1", "[::]:8445", "[::1]:8445"},
		{"n1", "192.0.2.1:8445", "192.0.2.1:8445"},
		{"n1", "", "192.0.2.1:8445"}, // an older process does not say where it listens
		{"n2", "0.0.0.0:8445", "192.0.2.1:8445"},
	} {
		own, _ := netip.ParseAddrPort(c[1])
		if got := mirrorAddress(config.Voter{Name: c[0], Address: netip.MustParseAddrPort("192.0.2.1:8444")}, "n1", own); got.String() != c[2] {
			t.Errorf("%q: %s", c, got)
		}
	}
}
