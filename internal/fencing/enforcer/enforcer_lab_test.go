//go:build lab

package enforcer

import (
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"srr/internal/base/cgroup"
	"srr/internal/base/subprocess"
)

var (
	a4 = netip.MustParseAddr("10.71.100.7")
	a6 = netip.MustParseAddr("2001:db8::7")
	b4 = netip.MustParseAddr("10.71.100.8")
)

// TestSrrdIsKilled kills srrd's process group: the address goes first, then the service, each at its deadline. A
// service without a lease is left alone.
func TestSrrdIsKilled(t *testing.T) { srrdIsGone(t, func(s *srrd) { s.signal(syscall.SIGKILL) }) }

func TestSrrdIsStopped(t *testing.T) { srrdIsGone(t, func(s *srrd) { s.signal(syscall.SIGSTOP) }) }

// TestSrrdIsFrozen freezes srrd's control group, which does not contain the enforcer.
func TestSrrdIsFrozen(t *testing.T) { srrdIsGone(t, func(s *srrd) { s.freeze() }) }

func srrdIsGone(t *testing.T, end func(*srrd)) {
	b := newBench(t, 8*time.Second)
	b.announce(a4, a6, b4)
	web, other := b.service("web", "sleep", "1000"), b.service("other", "sleep", "1000")
	s := b.start("1", b.unit("web", a4, a6))
	s.says("ready")
	if on, _ := b.shows(a4); !on || web.Empty() {
		t.Fatal("something was ended although its lease was renewed")
	}
	end(s)
	began := time.Now()
	gone := eventually(t, "the address stays", func() bool { on, owned := b.shows(a4); on6, _ := b.shows(a6); return !on && !owned && !on6 })
	if web.Empty() {
		t.Error("the service was killed with its address")
	}
	eventually(t, "the service lives on", web.Empty)
	t.Logf("withdrawn after %v, killed after %v", gone, time.Since(began))
	if time.Since(began) > b.length {
		t.Error("too late")
	}
	if on, _ := b.shows(b4); !on || other.Empty() {
		t.Error("a service without a lease was ended, too")
	}
}

// lives requires a service to survive for longer than a lease.
func lives(b *bench, g *cgroup.Group) {
	b.t.Helper()
	for began := time.Now(); time.Since(began) < b.length+time.Second; time.Sleep(20 * time.Millisecond) {
		if g.Empty() {
			b.t.Fatalf("the service was ended after %v", time.Since(began))
		}
	}
}

// TestNextSrrd: the next srrd finds the units of its predecessor, and continues them.
func TestNextSrrd(t *testing.T) {
	b := newBench(t, time.Minute)
	s := b.start("1", b.unit("web"))
	s.says("ready")
	before, _ := b.enforcer()
	s.signal(syscall.SIGKILL)
	next := b.start("1", b.unit("web"))
	next.says("before web epoch 7 true")
	next.says("ready")
	b.renews()
	if now, _ := b.enforcer(); now != before {
		t.Error("the enforcer was replaced")
	}
}

// TestRevived: srrd and the enforcer are killed, and the start-up of the next srrd hangs.
func TestRevived(t *testing.T) {
	b := newBench(t, 2*time.Second)
	web := b.service("web", "sleep", "1000")
	s := b.start("1", b.unit("web"))
	s.says("ready")
	eventually(t, "the list is not stored", func() bool { return len((&Client{opt: Options{Dir: b.dir}}).load()) == 1 })
	pid, _ := b.enforcer()
	s.freeze() // so that it starts no other enforcer
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	s.signal(syscall.SIGKILL)
	ended(t, pid)
	if err := os.WriteFile(filepath.Join(s.group, "cgroup.freeze"), []byte("0"), 0); err != nil {
		t.Fatal(err)
	}
	b.start("1").says("acted web 2")
	eventually(t, "the service goes on", web.Empty)
}

// TestMovedInTime: after a late renewal, completed steps stay and no further one is taken.
func TestMovedInTime(t *testing.T) {
	b := newBench(t, 8*time.Second)
	b.announce(a4)
	web := b.service("web", "sleep", "1000")
	s := b.start("1", b.unit("web", a4))
	s.says("ready")
	s.signal(syscall.SIGSTOP)
	eventually(t, "the address stays", func() bool { on, _ := b.shows(a4); return !on })
	s.signal(syscall.SIGCONT)
	s.says("acted web 1")
	lives(b, web)
	if on, _ := b.shows(a4); on {
		t.Error("the address is back")
	}
}

// TestEnforcerIsKilled: srrd starts another one at once, with the same list.
func TestEnforcerIsKilled(t *testing.T) {
	b := newBench(t, time.Minute)
	b.start("1", b.unit("web")).says("ready")
	first, _ := b.enforcer()
	if err := syscall.Kill(first, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	took := eventually(t, "there is no enforcer", func() bool {
		l, err := dial(filepath.Join(b.dir, socket), nil)
		if err != nil {
			return false
		}
		defer l.conn.Close()
		return peerPID(t, l) != first && len(l.hello.Units) == 1
	})
	t.Logf("there is one again after %v", took)
	b.renews()
}

// TestEnforcerIsFrozen: it is replaced, and cannot act later.
func TestEnforcerIsFrozen(t *testing.T) {
	b := newBench(t, time.Minute)
	b.start("1", b.unit("web")).says("ready")
	first, _ := b.enforcer()
	if err := syscall.Kill(first, syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	ended(t, first)
	eventually(t, "there is no enforcer", func() bool { _, err := os.Stat(filepath.Join(b.dir, socket)); return err == nil })
	b.renews()
}

// TestSleepingEnforcer: it finds the new deadlines when it wakes up, however long it has slept.
func TestSleepingEnforcer(t *testing.T) {
	b := newBench(t, 5*time.Second)
	web := b.service("web", "sleep", "1000")
	b.start("1", b.unit("web")).says("ready")
	pid, _ := b.enforcer()
	for _, sig := range []syscall.Signal{syscall.SIGSTOP, syscall.SIGCONT} {
		if err := syscall.Kill(pid, sig); err != nil {
			t.Fatal(err)
		}
		time.Sleep(b.length + b.length/10)
	}
	if web.Empty() {
		t.Error("the service was ended although srrd had renewed its lease")
	}
}

// TestNewVersion: a new enforcer takes over the units of the old one, and terminates it.
func TestNewVersion(t *testing.T) {
	b := newBench(t, time.Minute)
	s := b.start("1", b.unit("web"))
	s.says("ready")
	first, _ := b.enforcer()
	s.signal(syscall.SIGKILL)
	next := b.start("2", b.unit("web"))
	next.says("before web epoch 7 true")
	next.says("ready")
	ended(t, first)
	b.renews()
}

// TestNewVersionAlone: the new enforcer keeps guarding even if its srrd dies before sending a list.
func TestNewVersionAlone(t *testing.T) {
	b := newBench(t, 10*time.Second)
	web := b.service("web", "sleep", "1000")
	s := b.start("1", b.unit("web"))
	s.says("ready")
	first, _ := b.enforcer()
	s.signal(syscall.SIGKILL)
	began := time.Now()
	second := subprocess.Resident{Name: "enforcer", Cgroup: "fence", Group: b.group, Args: []string{Command, b.dir, "2"}, Log: slog.Default()}
	if err := second.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	ended(t, first)
	if web.Empty() {
		t.Error("the service was ended too early")
	}
	eventually(t, "the service lives on", web.Empty)
	if time.Since(began) > b.length {
		t.Error("too late")
	}
}

// TestGroupThatFillsAgain is killed again, until srrd has a lease for it.
func TestGroupThatFillsAgain(t *testing.T) {
	b := newBench(t, 6*time.Second)
	web := b.service("web", "sh", "-c", "while :; do sleep 1000 & sleep 0.01; done")
	s := b.start("1", b.unit("web"))
	s.says("ready")
	s.signal(syscall.SIGKILL)
	eventually(t, "the service lives on", web.Empty)
	for range 5 {
		b.service("web", "sleep", "1000")
		if took := eventually(t, "what came back lives on", web.Empty); took > time.Second {
			t.Errorf("it lived for %v", took)
		}
	}
	b.start("1", b.unit("web")).says("ready")
	b.service("web", "sleep", "1000")
	lives(b, web)
}

// TestCleanupIsSpared: after the kill deadline only stops and checks survive, and only as long as srrd does.
func TestCleanupIsSpared(t *testing.T) {
	b := newBench(t, 2*time.Second)
	run := func(part string) *cgroup.Group { return b.runIn(b.root.Group("web", part), "sleep", "1000") }
	web, early := run("service"), run("stop.1")
	s := b.start("1", b.unit("web"))
	s.says("ready")
	s.signal(syscall.SIGSTOP)
	eventually(t, "the service lives on", web.Empty)
	spared := []*cgroup.Group{early, run("stop.2"), run("check.3")}
	for _, part := range []string{"start.4", "restart.5", "base", "hooks", "stop"} {
		eventually(t, part+" lives on", run(part).Empty)
	}
	for _, g := range spared {
		if g.Empty() {
			t.Errorf("%s was killed", filepath.Base(g.Dir()))
		}
	}
	s.signal(syscall.SIGKILL)
	eventually(t, "calls outlive srrd", b.root.Group("web").Empty)
}
