package enforcer

import (
	"log/slog"
	"net"
	"path/filepath"
	"testing"
	"time"

	"srr/internal/lease"
)

// idle returns a client that starts no process by itself.
func idle(t *testing.T, opt Options) *Client {
	t.Helper()
	b, memory, err := newSharedDeadlines()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { memory.Close() })
	opt.Log = slog.New(slog.DiscardHandler)
	return newClient(opt, b, memory)
}

// TestOldEnforcerGetsTheList: the enforcer of the previous version gets the list before the new one has started.
func TestOldEnforcerGetsTheList(t *testing.T) {
	f := idle(t, Options{Dir: t.TempDir(), Software: "2", Group: "\x00"}) // no enforcer can start in that group
	f.Set([]Unit{{Name: "db", At: until(time.Second)}})
	address := &net.UnixAddr{Net: "unix", Name: filepath.Join(f.opt.Dir, socket)}
	listener, err := net.ListenUnix("unix", address)
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	ours, err := net.DialUnix("unix", nil, address)
	if err != nil {
		t.Fatal(err)
	}
	theirs, err := listener.AcceptUnix()
	if err != nil {
		t.Fatal(err)
	}
	defer theirs.Close()
	l := newLink(ours)
	l.hello.Software = "1"
	if _, err := f.connect(t.Context(), l); err != nil {
		t.Fatal(err)
	}
	ours.Close()
	var o request
	if err := newLink(theirs).in.Decode(&o); err != nil || !o.List || len(o.Units) != 1 {
		t.Errorf("the old enforcer got %+v, %v", o, err)
	}
}

// TestExpectRestart: Stop moves to Kill, also in later renewals. No other deadline moves.
func TestExpectRestart(t *testing.T) {
	f := idle(t, Options{})
	f.Set([]Unit{{Name: "db", At: until(time.Second)}})
	check := func(want lease.Deadlines) {
		t.Helper()
		want.Stop = want.Kill
		if f.Deadlines("db") != want {
			t.Errorf("deadlines are %+v, want %+v", f.Deadlines("db"), want)
		}
	}
	f.ExpectRestart()
	check(until(time.Second))
	f.Renew("db", until(time.Minute))
	check(until(time.Minute))
}
