package server

import (
	"net"
	"path/filepath"
	"testing"
	"testing/synctest"

	"srr/internal/mirror/nbd"
)

// TestHungUnitIsRemoved: the desired state carries the leases of all mirrors, and must not wait for the device of one.
func TestHungUnitIsRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hung := &unit{ended: make(chan struct{}), closed: make(chan struct{})}
		defer close(hung.closed)
		p := &process{units: map[string]*unit{"disk": hung}}
		go p.apply(&Desired{})
		synctest.Wait()
		if len(p.units) != 0 {
			t.Error("the order waits for it")
		}
	})
}

// TestBothKilled: a new srrd learns of a device before it sends its first desired state, which would remove the device.
func TestBothKilled(t *testing.T) {
	listDevices = func() ([]nbd.InUse, error) { return []nbd.InUse{{Name: "disk@5"}, {Name: "disk@4"}, {}}, nil }
	defer func() { listDevices = nbd.List }()
	path := filepath.Join(t.TempDir(), Socket)
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: path})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	srrd, err := dial(path)
	if err != nil {
		t.Fatal(err)
	}
	defer srrd.conn.Close()
	conn, err := l.AcceptUnix()
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	(&process{clients: map[*channel]bool{newChannel(conn): true}}).sendStatus()
	var first Status
	if err := srrd.in.Decode(&first); err != nil {
		t.Fatal(err)
	}
	c := NewClient(ClientOptions{Changed: func() {}})
	c.Set(Desired{Mirrors: []DesiredMirror{{Service: "disk"}}})
	c.handleStatus(&first)
	if c.State("disk").Used != 5 || !c.desired.of("disk").Serve {
		t.Errorf("it hears %+v, and does not go on", first)
	}
}
