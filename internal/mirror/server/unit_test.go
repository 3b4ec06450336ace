package server

import (
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"srr/internal/base/clock"
	"srr/internal/mirror"
)

// served is the mirror of n1, for which the test plays srrd.
type served struct {
	*node
	unit *unit
	want DesiredMirror
}

func newServed(t *testing.T) *served {
	c := newCluster(t)
	n := c.nodes["n1"]
	n.stop()
	u := newUnit(&process{log: n.log(), statusChanged: make(chan struct{}, 1)}, "disk")
	t.Cleanup(u.close)
	return &served{n, u, DesiredMirror{Service: "disk", Device: n.path, State: t.TempDir(), Data: c.record.String(), Lease: Lease{Epoch: 5, Until: clock.SinceBoot() + time.Hour, Recorded: true}}}
}

// until applies the desired state, and lets the voters store each proposal until a state is reached.
func (x *served) until(what string, is func(*State) bool) {
	x.c.t.Helper()
	x.c.eventually(what, func() bool {
		x.unit.apply(x.name, x.identity, &x.want)
		s := x.unit.state()
		reached := is(&s)
		if !reached && s.Asked != "" {
			x.want.Data = s.Asked
		}
		return reached
	})
}

func (x *served) stop() {
	x.c.t.Helper()
	x.want.Serve = false
	x.until("it has stopped", func(s *State) bool { return s.Used == 0 })
}

// TestAgain: a disk starts again under the same lease after a stop, and after a failed start.
func TestAgain(t *testing.T) {
	t.Parallel()
	x := newServed(t)
	w := &x.want
	w.Socket = t.TempDir()
	for attempt := range uint64(4) {
		w.Serve, w.Attempt = true, attempt+1
		if attempt == 0 {
			x.until("it does not begin", func(s *State) bool { return s.Ended != "" && s.Tried == w.Attempt && s.Used == 0 })
			w.Socket = filepath.Join(t.TempDir(), "disk.sock")
			continue
		}
		x.until("it can be used", func(s *State) bool { return s.Serving == 5 })
		x.stop()
	}
	if r, err := mirror.Parse(w.Data); err != nil || !r.Clean {
		t.Errorf("%+v, %v", r, err)
	}
}

// TestBeforeTheVotersAnswer: after a power failure the mirror must not be reported as never created, or an operator
// might create it again.
func TestBeforeTheVotersAnswer(t *testing.T) {
	var logged strings.Builder
	u := &unit{log: slog.New(slog.NewTextHandler(&logged, nil))}
	u.step()
	if s := u.state(); !strings.Contains(s.Problem, "the voters have not") || s.Faulty() || logged.Len() > 0 {
		t.Errorf("the problem is %q, and the log has %q", s.Problem, logged.String())
	}
}

// TestFileSystemIsMadeOnce: no application gets the disk while the record would tell the next primary to create a file
// system on it.
func TestFileSystemIsMadeOnce(t *testing.T) {
	t.Parallel()
	x := newServed(t)
	r := x.c.record
	r.Make = "ext4"
	x.want.Data, x.want.Serve, x.want.Attempt = r.String(), true, 1
	x.want.Socket = filepath.Join(t.TempDir(), "disk.sock")
	x.until("it can be used", func(s *State) bool { return s.Serving != 0 })
	if r, err := mirror.Parse(x.want.Data); err != nil || r.Make != "" {
		t.Errorf("the voters have %+v, %v", r, err)
	}
	x.stop()
}

// TestForeignCopy: devices have changed their names, or a disk that was replaced is put in again. It does not hold the
// replica that the voters list as up to date.
func TestForeignCopy(t *testing.T) {
	for _, other := range []func(*mirror.Record){
		func(r *mirror.Record) { r.Mirror = "other" },
		func(r *mirror.Record) { r.Of("n1").ID = "newer" },
	} {
		x := newServed(t)
		other(&x.c.record)
		x.want.Data, x.want.Serve, x.want.Attempt = x.c.record.String(), true, 1
		x.want.Socket = filepath.Join(t.TempDir(), "disk.sock")
		x.until("it has decided", func(s *State) bool { return s.Serving != 0 || strings.Contains(s.Problem, x.path) })
		if x.unit.state().Serving != 0 {
			t.Errorf("copy n1 of mirror m is served for %s", x.want.Data)
		}
		x.stop()
	}
}

// TestLeftoverIsGivenUp: the successor of a process that was killed cannot serve its device. That counts
// as used until it is removed, and then the service fails, so that applications do not wait for ever.
func TestLeftoverIsGivenUp(t *testing.T) {
	for name, spoil := range map[string]func(*served){
		"not good":   func(x *served) { x.c.record.Of("n1").Good = false },
		"lease ends": func(x *served) { x.want.Lease.Until = 0 },
	} {
		x := newServed(t)
		spoil(x)
		x.want.Data, x.want.Serve, x.want.Attempt = x.c.record.String(), true, 1
		u := &unit{process: x.unit.process, service: t.Name(), log: x.log(), node: x.name, desired: x.want, leftoverEpoch: 5}
		u.step()
		if u.state().Used == 0 {
			t.Errorf("%s: it is forgotten, and not removed", name)
		}
		u.step()
		u.closeReplica()
		if s := u.state(); s.Used != 0 || s.Ended == "" {
			t.Errorf("%s: %+v", name, s)
		}
	}
}

// TestPrimaryReportsFault: the primary reports the fault of another node's device.
func TestPrimaryReportsFault(t *testing.T) {
	x := newServed(t)
	x.c.record.Size = 2 * size
	*x.c.record.Of("n1") = mirror.Replica{Node: "n1", ID: "new", New: true}
	x.want.Data = x.c.record.String()
	x.until("it is too small", func(s *State) bool { return strings.Contains(s.Problem, x.path) })
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	at := x.address
	defer func() { x.address = at }()
	x.address = l.Addr().(*net.TCPAddr).AddrPort()
	p := &process{units: map[string]*unit{"disk": x.unit}}
	go func() { _ = NewListener(x.identity, p.replicaFor, slog.New(slog.DiscardHandler)).Serve(t.Context(), l) }()
	f := x.c.nodes["n2"].hold(1)
	defer f.Close()
	x.c.eventually("the holder says why", func() bool {
		_, copies := f.state()
		return strings.Contains(copies[0].Problem, x.unit.state().Problem)
	})
}

// TestLatePeer: a node that is configured while the disk is in use gets its replica.
func TestLatePeer(t *testing.T) {
	x := newServed(t)
	x.c.record.Clean = false
	x.want.Data, x.want.Serve, x.want.Attempt = x.c.record.String(), true, 1
	x.want.Socket = filepath.Join(t.TempDir(), "disk.sock")
	x.until("it can be used", func(s *State) bool { return s.Serving != 0 })
	defer x.stop()
	x.want.Peers = map[string]netip.AddrPort{"n2": x.c.nodes["n2"].address}
	x.until("n2 is good", func(s *State) bool { return s.Copies[1].Good })
	x.want.Peers = nil
	x.unit.apply(x.name, x.identity, &x.want)
	if err := newLink(x.unit.volume, "n2").runConnection(t.Context()); !errors.Is(err, errNoVoter) {
		t.Errorf("to a node that the file names no more: %v", err)
	}
}

// TestCopyDoesNotOpen: the successor of a process that was killed tries for a while. Then the use ends,
// so that another node can take the disk.
func TestCopyDoesNotOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := mirror.Record{Mirror: "m", Copies: []mirror.Replica{{Node: "n1", Good: true}}}
		w := DesiredMirror{Device: filepath.Join(t.TempDir(), "gone"), Data: r.String(), Lease: Lease{Epoch: 5}, Serve: true, Attempt: 1}
		u := &unit{process: &process{}, service: t.Name(), log: slog.New(slog.DiscardHandler), node: "n1", desired: w, leftoverEpoch: 5}
		for _, over := range []bool{false, true} {
			u.step()
			u.step()
			if s := u.state(); (s.Used == 0) != over || strings.Contains(s.Ended, w.Device) != over {
				t.Errorf("over should be %v: %+v", over, s)
			}
			time.Sleep(time.Minute)
		}
	})
}

// TestCreateAnew: a device does not count as in use because the process has the replica of a stopped mirror open.
func TestCreateAnew(t *testing.T) {
	x := newServed(t)
	opened := func(id string) {
		x.until("it is open", func(*State) bool { c, _ := x.unit.replicaFor(id, "n1"); return c != nil && c.disk.Head().Mirror == id })
	}
	opened("m")
	s := x.unit.state()
	if _, err := s.Examine(x.c.nodes["n2"].path, "", true); err == nil {
		t.Error("a device is taken that somebody else uses")
	}
	if got, err := s.Examine(x.path, "", true); err != nil || got != size {
		t.Fatalf("%d bytes, %v", got, err)
	}
	r, err := mirror.Create([]string{"n1", "n2"}, "n1", size, "", true, func() string { return "new" })
	if err != nil {
		t.Fatal(err)
	}
	x.want.Data = r.String()
	opened("new")
}

// TestStandbyCannotMount: files in the directory are reported at once, not only when the disk has to start here. The
// replica is still kept up to date.
func TestStandbyCannotMount(t *testing.T) {
	x := newServed(t)
	x.want.Mount = t.TempDir()
	hidden := filepath.Join(x.want.Mount, "index.html")
	if err := os.WriteFile(hidden, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	x.until("it is told of", func(s *State) bool { return strings.Contains(s.Problem, "index.html") })
	if c, err := x.unit.replicaFor("m", "n1"); c == nil {
		t.Errorf("the holder cannot write to the copy: %v", err)
	}
	x.want.Mount = filepath.Join(x.want.Mount, "missing")
	x.until("nothing is in the way", func(s *State) bool { return s.Problem == "" })
	if _, err := os.Stat(x.want.Mount); err == nil {
		t.Error("the directory is made, perhaps in that of another mirror")
	}
}

// TestSocketDestroysNothing: neither a file at its path, even the replica itself, nor the socket of another program. A
// socket without a listener is replaced, and a missing directory is created.
func TestSocketDestroysNothing(t *testing.T) {
	t.Parallel()
	x := newServed(t)
	x.want.Socket = x.path
	x.until("it is told of", func(s *State) bool { return strings.Contains(s.Problem, "is not a socket") })
	taken := filepath.Join(t.TempDir(), "taken")
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: taken})
	if err != nil {
		t.Fatal(err)
	}
	l.SetUnlinkOnClose(false)
	defer l.Close()
	try := func(path, want string) {
		t.Helper()
		x.want.Socket, x.want.Serve = path, true
		x.want.Attempt++
		x.until("it was tried", func(s *State) bool { return s.Tried == x.want.Attempt })
		if s := x.unit.state(); !strings.Contains(s.Ended, want) || (s.Serving != 0) != (want == "") {
			t.Errorf("%s: %+v", path, s)
		}
		x.stop()
	}
	try(x.path, "is not a socket")
	try(taken, "another program listens")
	l.Close()
	try(taken, "")
	try(filepath.Join(t.TempDir(), "new", "socket"), "")
	if info, err := os.Stat(x.path); err != nil || !info.Mode().IsRegular() {
		t.Errorf("the copy is gone: %v", err)
	}
}

// TestDeviceReturns: a vanished device is reported, and reopened when it is back. The primary learns that it may have
// lost unflushed writes.
func TestDeviceReturns(t *testing.T) {
	x := newServed(t)
	h, hungUp := mirror.Hello{Mirror: "m", ID: "n1", Epoch: 7}, make(chan struct{}, 2)
	forgot := func() bool {
		x.until("it is open", func(s *State) bool { return s.Device != "" && s.Problem == "" })
		c, _ := x.unit.replicaFor("m", "n1")
		h.Number++
		w, err := c.open(h, func() { hungUp <- struct{}{} })
		if err != nil {
			t.Fatal(err)
		}
		return w.CacheLost
	}
	if forgot() {
		t.Error("it has forgotten something before it was gone")
	}
	if err := os.Rename(x.path, x.path+".away"); err != nil {
		t.Fatal(err)
	}
	x.until("it is missed", func(s *State) bool { return strings.Contains(s.Problem, x.path) })
	if len(hungUp) != 1 {
		t.Error("the holder stays connected to a device that is gone")
	}
	if err := os.Rename(x.path+".away", x.path); err != nil {
		t.Fatal(err)
	}
	if !forgot() {
		t.Error("the next flush would count for what was written before")
	}
}

// TestKillWithoutLease: the release does not wait for a clean stop, which no voter would record.
func TestKillWithoutLease(t *testing.T) {
	t.Parallel()
	x := newServed(t)
	w := &x.want
	w.Socket = filepath.Join(t.TempDir(), "disk.sock")
	w.Settings.Tolerance = 40 * time.Second // so that the test gives up before a clean stop would
	w.Serve = true
	w.Attempt = 1
	x.until("it can be used", func(s *State) bool { return s.Serving == 5 })
	w.Lease = Lease{}
	w.Force = true
	x.stop()
}
