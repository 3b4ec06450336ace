// Package cgroup tracks the processes of services in cgroups of version 2 (kernel:
// Documentation/admin-guide/cgroup-v2.rst). It uses only the core files and no controller, so version 1
// hierarchies may be mounted too; see outsideDevicePolicy.
package cgroup

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Root is the tree of one daemon's services: a cgroup for each of them.
type Root struct {
	Log *slog.Logger // nil: nothing is logged; set before the first use

	manager Manager
	events  *notifier
	polls   sync.Once // logs that inotify cannot be used
}

// Manager creates the cgroups of services, in the way that the owner of the tree requires.
type Manager interface {
	// Dir returns the directory of a service's cgroup, or for "" the parent of all of them. It need not exist.
	Dir(service string) string
	// Hold ensures that the cgroup exists, and stays while it is empty.
	Hold(service string) error
	// Keep sets the list of all services: the cgroups of other services are no longer held, and those listed may be
	// created in advance. It does not block.
	Keep(services []string)
	Close() error
}

// Unified is where systemd mounts cgroup2 when it uses nothing else.
const Unified = "/sys/fs/cgroup"

// ErrNotMounted is the error of Mount on a host without version 2.
var ErrNotMounted = errors.New("control groups v2 are not mounted")

// Mount returns where cgroup2 is mounted, from /proc/self/mountinfo.
func Mount() (string, error) {
	f, err := os.Open("/proc/self/mountinfo")
	if err != nil {
		return "", fmt.Errorf("find cgroup2 mount: %w", err)
	}
	defer f.Close()
	s := bufio.NewScanner(f)
	for s.Scan() {
		before, after, ok := strings.Cut(s.Text(), " - ")
		if fields := strings.Fields(before); ok && strings.HasPrefix(after, "cgroup2 ") && len(fields) > 4 {
			return unescape(fields[4]), nil
		}
	}
	if err := s.Err(); err != nil {
		return "", fmt.Errorf("find cgroup2 mount: %w", err)
	}
	return "", ErrNotMounted
}

// unescape undoes the octal escapes of mountinfo (proc(5)).
func unescape(s string) string {
	return strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`).Replace(s)
}

// Open creates and returns the root <mount>/<prefix>, for hosts whose process 1 is not systemd. The prefix is "srr",
// except where several daemons share a host.
func Open(prefix string) (*Root, error) {
	mount, err := Mount()
	if err != nil {
		return nil, err
	}
	t := tree(filepath.Join(mount, prefix))
	if err := t.Hold(""); err != nil {
		return nil, err
	}
	return New(t), nil
}

// New returns a root whose cgroups the Manager creates. Closing the root closes the Manager.
func New(k Manager) *Root { return &Root{manager: k, events: &notifier{create: unix.InotifyInit1}} }

// None returns a root without cgroups, for a srrd that may not create any. Nothing can be started in it.
func None() *Root { return New(absent{}) }

// absent is the Manager of None.
type absent struct{}

func (absent) Dir(service string) string { return filepath.Join("/proc/self/no-cgroups", service) }
func (absent) Hold(string) error         { return errors.New("srrd has no control groups on this host") }
func (absent) Keep([]string)             {}
func (absent) Close() error              { return nil }

// tree is a Manager for a plain directory that no other program manages.
type tree string

func (t tree) Dir(service string) string { return filepath.Join(string(t), service) }
func (t tree) Keep([]string)             {}
func (t tree) Close() error              { return nil }

func (t tree) Hold(service string) error {
	if err := os.MkdirAll(t.Dir(service), 0o755); err != nil {
		return fmt.Errorf("create cgroup %s: %w", t.Dir(service), err)
	}
	return nil
}

// Keep sets the list of all services, so that their cgroups can be prepared before their first calls.
func (r *Root) Keep(services []string) { r.manager.Keep(services) }

// Close ends every wait. It leaves processes and their cgroups alone.
func (r *Root) Close() error { return errors.Join(r.events.Close(), r.manager.Close()) }

// Remove removes the root's directory and the empty cgroups below it.
func (r *Root) Remove() error { return r.Group("").Remove() }

// Group returns the cgroup of a service or of a part of it; it need not exist.
// Names of services are checked by the configuration (no slash, no dot in
// front). The service "" is all of them.
func (r *Root) Group(service string, part ...string) *Group {
	return &Group{root: r, service: service, dir: filepath.Join(append([]string{r.manager.Dir(service)}, part...)...)}
}

// Group is one cgroup and everything below it.
type Group struct {
	root    *Root
	service string
	dir     string
}

// Dir is the directory of the cgroup.
func (g *Group) Dir() string { return g.dir }

// Start starts a command that is in the cgroup from its first instruction (clone3(2), CLONE_INTO_CGROUP). It creates
// the cgroup if necessary.
func (g *Group) Start(cmd *exec.Cmd) error {
	dir, err := g.create()
	if err != nil {
		return err
	}
	defer dir.Close()
	return StartIn(dir, cmd)
}

// StartIn starts a command in the cgroup of an open directory. It refuses a frozen cgroup (`systemctl freeze`): the
// forking thread waits for the child to exec, and blocks the whole Go process.
func StartIn(dir *os.File, cmd *exec.Cmd) error {
	if by := frozenBy(dir.Name()); by != "" {
		return fmt.Errorf("control group %s is frozen: systemctl thaw %s", by, filepath.Base(by))
	}
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	cmd.SysProcAttr.UseCgroupFD, cmd.SysProcAttr.CgroupFD = true, int(dir.Fd())
	return outsideDevicePolicy(func() error { return Start(cmd) })
}

// frozenBy returns the frozen cgroup at or above dir; "": none.
func frozenBy(dir string) string {
	for ; ; dir = filepath.Dir(dir) {
		b, err := os.ReadFile(filepath.Join(dir, "cgroup.freeze"))
		if err != nil {
			return "" // the root has no such file
		}
		if strings.TrimSpace(string(b)) != "0" {
			return dir
		}
	}
}

func (g *Group) create() (*os.File, error) {
	if err := g.root.manager.Hold(g.service); err != nil {
		return nil, err
	}
	// Not MkdirAll: the Manager creates the parents.
	if err := os.Mkdir(g.dir, 0o755); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, fmt.Errorf("create cgroup %s: %w", g.dir, err)
	}
	return os.Open(g.dir)
}

// Remove removes the cgroup and those below it, if no process is left in them.
func (g *Group) Remove() error {
	var dirs []string
	g.walk(func(dir string) { dirs = append(dirs, dir) })
	var errs []error
	for _, dir := range slices.Backward(dirs) {
		if err := os.Remove(dir); err != nil && !errors.Is(err, fs.ErrNotExist) {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// Empty reports whether no process is in the cgroup or below it. A cgroup that
// does not exist is empty; one that cannot be read is not.
func (g *Group) Empty() bool {
	b, err := os.ReadFile(filepath.Join(g.dir, "cgroup.events"))
	if gone(err) {
		return true
	}
	return err == nil && strings.Contains("\n"+string(b), "\npopulated 0\n")
}

// gone reports whether an operation failed because the cgroup was removed.
func gone(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENODEV)
}

// Processes lists the processes in the cgroup and below it. The list may be
// out of date when it is read.
func (g *Group) Processes() []int {
	var pids []int
	g.walk(func(dir string) {
		b, _ := os.ReadFile(filepath.Join(dir, "cgroup.procs"))
		for f := range strings.FieldsSeq(string(b)) {
			// 0 is a process of another PID namespace: kill(0) would hit us.
			if pid, err := strconv.Atoi(f); err == nil && pid > 0 {
				pids = append(pids, pid)
			}
		}
	})
	return pids
}

// HasOwnProcesses reports whether a process is in the cgroup itself, rather than below it.
func (g *Group) HasOwnProcesses() bool {
	b, err := os.ReadFile(filepath.Join(g.dir, "cgroup.procs"))
	return len(b) > 0 || err != nil && !gone(err)
}

// Contains reports whether the process is in the cgroup or below it.
func (g *Group) Contains(pid int) bool {
	return slices.Contains(g.Processes(), pid)
}

func (g *Group) walk(visit func(dir string)) {
	_ = filepath.WalkDir(g.dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() {
			visit(path)
		}
		return nil // a cgroup that has vanished is empty
	})
}

// Adopt moves the processes of other that match which into g, until none is left or a second has passed (they may fork
// meanwhile). It reports whether none is left.
func (g *Group) Adopt(other *Group, which func(pid int) bool) bool {
	dir, err := g.create()
	if err != nil {
		return false
	}
	defer dir.Close()
	// The kernel silently leaves an exiting process where it is, and on a busy host exiting takes a while.
	for began := time.Now(); time.Since(began) < adoptFor; time.Sleep(time.Millisecond) {
		moved := false
		for _, pid := range other.Processes() {
			if which(pid) {
				moved = true
				_ = os.WriteFile(filepath.Join(g.dir, "cgroup.procs"), []byte(strconv.Itoa(pid)), 0)
			}
		}
		if !moved {
			return true
		}
	}
	return false
}

// adoptFor limits the duration of Adopt.
const adoptFor = time.Second

// All matches every process, for Adopt.
func All(int) bool { return true }

// Children lists the cgroups directly below g; none if g does not exist.
func (g *Group) Children() (groups []*Group, err error) {
	entries, err := os.ReadDir(g.dir)
	if gone(err) {
		return nil, nil
	}
	for _, e := range entries {
		if e.IsDir() {
			groups = append(groups, &Group{root: g.root, service: g.service, dir: filepath.Join(g.dir, e.Name())})
		}
	}
	return groups, err
}

// At returns the cgroup at any directory, for inspection and as the source of Adopt.
func At(dir string) *Group { return &Group{dir: dir} }

// Empty reports whether no process is in the cgroup at the directory.
func Empty(dir string) bool { return At(dir).Empty() }
