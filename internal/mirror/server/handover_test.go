package server

import (
	"net"
	"path/filepath"
	"testing"
	"time"

	"srr/internal/base/subprocess"
	"srr/internal/mirror"
	"srr/internal/mirror/nbd/nbdtest"
)

// TestSuspensionIsWithdrawn: the successor receives the client and then fails. The old process has ended
// cleanly, and serves the same connection again.
func TestSuspensionIsWithdrawn(t *testing.T) {
	t.Parallel()
	x := newServed(t)
	x.want.Serve, x.want.Attempt, x.want.Socket = true, 1, filepath.Join(t.TempDir(), "disk.sock")
	x.until("it can be used", func(s *State) bool { return s.Serving != 0 })
	client, err := nbdtest.Dial(x.want.Socket, "disk")
	if err != nil {
		t.Fatal(err)
	}
	p := x.unit.process
	p.units = map[string]*unit{"disk": x.unit}
	path := filepath.Join(t.TempDir(), handoverSocket)
	l, err := subprocess.Listen(path)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	receive := func() (*suspensions, error) {
		conn, err := net.DialUnix("unix", nil, &net.UnixAddr{Name: path})
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		accepted, err := l.AcceptUnix()
		if err != nil {
			t.Fatal(err)
		}
		go func() { _ = p.suspended.send(accepted, p.isSuspended); accepted.Close() }()
		got := &suspensions{}
		return got, got.receive(conn)
	}
	if _, err := receive(); err == nil {
		t.Error("a process hands over while it serves a client")
	}

	x.want.Suspend = true
	x.until("it is suspended", func(s *State) bool { return s.Suspended })
	if r, err := mirror.Parse(x.want.Data); err != nil || !r.Clean || x.unit.state().Used != 5 {
		t.Errorf("the voters have %+v, and the state is %+v: %v", r, x.unit.state(), err)
	}
	read := make(chan error, 1)
	go func() { _, err := client.ReadAt(make([]byte, mirror.BlockSize), 0); read <- err }()
	got, err := receive()
	if one := got.take("disk", 5); err != nil || len(one.files()) != 2 {
		t.Errorf("the successor has %+v: %v", one, err)
	} else {
		one.close()
	}

	x.want.Suspend = false
	x.until("the request is answered", func(*State) bool { return len(read) > 0 })
	if err := <-read; err != nil {
		t.Error(err)
	}
	x.stop()
}

// TestSilence: a process that waits for a CPU gets more time than one that is stopped.
func TestSilence(t *testing.T) {
	const tolerance = 2500 * time.Millisecond
	for runnable, want := range map[bool]time.Duration{false: 11 * time.Second, true: 63 * time.Second} {
		var s silence
		for !s.isHang(tolerance) {
			s.sample(runnable)
		}
		if s.all != want {
			t.Errorf("runnable %t: hung after %v, want %v", runnable, s.all, want)
		}
	}
}
