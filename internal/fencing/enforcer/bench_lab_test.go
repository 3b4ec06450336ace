//go:build lab

package enforcer

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/vishvananda/netns"

	"srr/internal/agent/systemd"
	"srr/internal/base/cgroup"
	"srr/internal/base/cgroup/cgrouptest"
	"srr/internal/base/subprocess"
	"srr/internal/lease"
	"srr/internal/routing"
	"srr/internal/routing/address"
)

// renewed are the deadlines of a lease that is renewed now.
func renewed(length time.Duration) lease.Deadlines {
	now := bootTime()
	return lease.Deadlines{Stop: now + length/2, Kill: now + length*85/100, Reset: now + length*95/100, End: now + length}
}

// The fake srrd uses the enforcer as srrd does: it sets the units that it is given, and renews their leases until it
// exits.
func init() {
	fakeSrrd = func(args []string) error {
		var units []Unit
		length, err := time.ParseDuration(args[4])
		if err := errors.Join(err, json.Unmarshal([]byte(args[2]), &units)); err != nil {
			return err
		}
		log := slog.New(slog.NewTextHandler(os.Stderr, nil))
		var bus *systemd.Bus
		if systemd.Booted() {
			if bus, err = systemd.Connect(); err != nil {
				return err
			}
		}
		f, before, err := Open(Options{
			Dir: args[0], Group: args[1], Bus: bus, Software: args[3], Log: log,
			Acted: func(unit string, done Step) { fmt.Println("acted", unit, done) }, Trouble: func(bool) {},
		})
		if err != nil {
			return err
		}
		for _, u := range before {
			fmt.Println("before", u.Name, u.Text, u.At.Kill > bootTime())
		}
		f.Revive()
		if units == nil { // its start-up hangs
			time.Sleep(time.Hour)
		}
		for i := range units {
			units[i].At = renewed(length)
		}
		if err := <-f.Set(units); err != nil {
			return err
		}
		fmt.Println("ready")
		for ; ; time.Sleep(length / 10) {
			for _, u := range units {
				f.Renew(u.Name, renewed(length))
			}
		}
	}
}

// bench is the fixture for a test's services, addresses and enforcers.
type bench struct {
	t     *testing.T
	dir   string
	root  *cgroup.Root
	group string // name of the control group of the enforcer and the fake srrds
	// length is the lease length. It is long in tests where no lease may expire, since the machine may be busy.
	length time.Duration
}

// newBench moves the test into a network namespace of its own.
func newBench(t *testing.T, length time.Duration) *bench {
	t.Helper()
	t.Parallel()
	b := &bench{t: t, length: length, root: cgrouptest.Root(t), group: fmt.Sprintf("shc_%d_%s", os.Getpid(), t.Name())}
	runtime.LockOSThread() // never unlocked: the thread ends with the goroutine
	ns, err := netns.New()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ns.Close() })
	if out, err := exec.Command("ip", "link", "set", "lo", "up").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	// Not t.TempDir: socket paths must be short.
	b.dir, err = os.MkdirTemp("", "fence")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		mount, _ := cgroup.Mount()
		for _, name := range []string{b.group, b.group + "-fence"} {
			g := cgroup.At(filepath.Join(mount, name))
			for until := time.Now().Add(10 * time.Second); !g.Empty() && time.Now().Before(until); time.Sleep(5 * time.Millisecond) {
				_ = os.WriteFile(filepath.Join(g.Dir(), "cgroup.freeze"), []byte("0"), 0)
				g.Signal(syscall.SIGKILL)
			}
			if err := g.Remove(); err != nil && !errors.Is(err, os.ErrNotExist) {
				t.Error(err)
			}
		}
		os.RemoveAll(b.dir)
	})
	return b
}

// srrd is a running fakeSrrd.
type srrd struct {
	t     *testing.T
	group string
	cmd   *exec.Cmd
	lines chan string
}

// start starts a fake srrd in its own control group, and waits until its list is guarded.
func (b *bench) start(software string, units ...Unit) *srrd {
	b.t.Helper()
	text, err := json.Marshal(units)
	if err != nil {
		b.t.Fatal(err)
	}
	mount, err := cgroup.Mount()
	if err != nil {
		b.t.Fatal(err)
	}
	path := filepath.Join(mount, b.group)
	if err := os.MkdirAll(path, 0o755); err != nil {
		b.t.Fatal(err)
	}
	group, err := os.Open(path)
	if err != nil {
		b.t.Fatal(err)
	}
	defer group.Close()
	s := &srrd{b.t, path, exec.Command("/proc/self/exe", "fake-srrd", b.dir, b.group, string(text), software, b.length.String()), make(chan string, 100)}
	s.cmd.Stderr = os.Stderr
	out, err := s.cmd.StdoutPipe()
	if err != nil {
		b.t.Fatal(err)
	}
	s.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := cgroup.StartIn(group, s.cmd); err != nil {
		b.t.Fatal(err)
	}
	go func() {
		for r := bufio.NewScanner(out); r.Scan(); {
			s.lines <- r.Text()
		}
		close(s.lines)
		_ = s.cmd.Wait()
	}()
	return s
}

// says waits for a line.
func (s *srrd) says(want string) {
	s.t.Helper()
	late := time.After(30 * time.Second)
	for {
		select {
		case line, ok := <-s.lines:
			if !ok {
				s.t.Fatalf("srrd has ended, and did not say %q", want)
			}
			if line == want {
				return
			}
		case <-late:
			s.t.Fatalf("srrd does not say %q", want)
		}
	}
}

// signal signals the whole process group.
func (s *srrd) signal(sig syscall.Signal) {
	s.t.Helper()
	if err := syscall.Kill(-s.cmd.Process.Pid, sig); err != nil {
		s.t.Fatal(err)
	}
}

// service runs a program in the control group of a service.
func (b *bench) service(name string, argv ...string) *cgroup.Group {
	b.t.Helper()
	return b.runIn(b.root.Group(name, "service"), argv...)
}

func (b *bench) runIn(g *cgroup.Group, argv ...string) *cgroup.Group {
	b.t.Helper()
	eventually(b.t, "the control group keeps vanishing", func() bool {
		cmd := exec.Command(argv[0], argv[1:]...)
		cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
		switch err := g.Start(cmd); {
		case errors.Is(err, syscall.ENOENT), errors.Is(err, syscall.ENODEV): // the enforcer removes a group after its kill
			return false
		case err != nil:
			b.t.Fatal(err)
		}
		go cmd.Wait()
		return true
	})
	return g
}

// unit returns the Unit of a service, as srrd would build it.
func (b *bench) unit(name string, addresses ...netip.Addr) Unit {
	return Unit{Name: name, Addresses: addresses, Groups: []string{b.root.Group(name).Dir()}, Text: "epoch 7"}
}

// announce puts addresses on lo for as long as a detached srrd may leave them.
func (b *bench) announce(all ...netip.Addr) {
	b.t.Helper()
	d, err := address.Open(address.Options{})
	if err != nil {
		b.t.Fatal(err)
	}
	var want []routing.Want
	for _, a := range all {
		want = append(want, routing.Want{Addr: a, Announce: true})
	}
	for a, s := range d.Set(want) {
		if s.Err != nil {
			b.t.Fatalf("%s: %v", a, s.Err)
		}
	}
	if err := d.Close(time.Hour); err != nil {
		b.t.Fatal(err)
	}
}

// shows reports whether an address is on lo, and whether its local route is there.
func (b *bench) shows(a netip.Addr) (announced, owned bool) {
	b.t.Helper()
	k, err := address.OpenNetlink()
	if err != nil {
		b.t.Fatal(err)
	}
	defer k.Close()
	s, err := k.Dump()
	if err != nil {
		b.t.Fatal(err)
	}
	return s.Addresses[a].Ours, s.Routes[a]
}

// eventually polls until the condition holds, and returns how long that took.
func eventually(t *testing.T, what string, holds func() bool) time.Duration {
	t.Helper()
	began := time.Now()
	for !holds() {
		if time.Since(began) > 30*time.Second {
			t.Fatal(what)
		}
		time.Sleep(5 * time.Millisecond)
	}
	return time.Since(began)
}

// enforcer returns the PID of the listening enforcer, and its units.
func (b *bench) enforcer() (pid int, guards []Unit) {
	b.t.Helper()
	l, err := dial(filepath.Join(b.dir, socket), nil)
	if err != nil {
		b.t.Fatal(err)
	}
	defer l.conn.Close()
	return peerPID(b.t, l), l.hello.Units
}

// peerPID returns the PID of the peer.
func peerPID(t *testing.T, l *link) int {
	t.Helper()
	peer, err := subprocess.Peer(l.conn)
	if err != nil {
		t.Fatal(err)
	}
	return int(peer.Pid)
}

// renews requires the deadlines that the enforcer sees to advance.
func (b *bench) renews() {
	b.t.Helper()
	var before []Unit
	eventually(b.t, "the enforcer has no list", func() bool { _, before = b.enforcer(); return len(before) == 1 })
	eventually(b.t, "the enforcer sees no renewal", func() bool {
		_, now := b.enforcer()
		return len(now) == 1 && now[0].At.Kill > before[0].At.Kill && now[0].Done == Nothing
	})
}

// ended waits for the end of a process.
func ended(t *testing.T, pid int) {
	t.Helper()
	eventually(t, "an enforcer is still there", func() bool { return syscall.Kill(pid, 0) != nil })
}

// freeze freezes srrd's control group.
func (s *srrd) freeze() {
	s.t.Helper()
	if err := os.WriteFile(filepath.Join(s.group, "cgroup.freeze"), []byte("1"), 0); err != nil {
		s.t.Fatal(err)
	}
}
