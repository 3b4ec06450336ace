// Package process runs the calls of services as processes and tracks the processes that they leave behind. Agents that
// call programs are built on it.
//
// A service has up to three kinds of cgroup below srr/NAME, so that one query of the kernel shows whether anything of
// the service is left:
//
//	service  what `start`, `restart` and `reload` run and leave behind
//	base     what the other calls leave behind on purpose: the export of a
//	         disk that `activate` starts, the mailer of `failed`; it ends
//	         with `deactivate`
//	stop.7   one call that is not of the first kind, here the seventh of all,
//	         a `stop`; it is killed as a whole without touching the service
package process

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"sync"
	"sync/atomic"
	"time"

	"srr/internal/agent"
	"srr/internal/base/cgroup"
	"srr/internal/base/clock"
	"srr/internal/service"
)

const (
	termGrace = 2 * time.Second // between TERM and KILL
	killGrace = 2 * time.Second // after KILL; a process that survives it is unkillable
)

// DefaultPath is the PATH of primitives.
const DefaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// Host holds the state that the services of one daemon share.
type Host struct {
	// RunDir holds a directory for each service: results, outputs, process
	// IDs. It must not outlive a boot: /run/srr/services.
	RunDir string
	// Groups is the root of the cgroups. Without it only process groups are known, and a stop is verified by its own
	// result alone.
	Groups *cgroup.Root
	// Path is the PATH of primitives; empty: DefaultPath.
	Path string
	// Tolerance is the longest stall that must have no consequence.
	Tolerance time.Duration

	calls atomic.Uint64 // numbers the calls: a service's checks use another Service than its agent, but the same cgroup

	prints atomic.Bool // some service has a directory for its outputs

	checksEnded sync.Map // by service: a sync.Once for the checks of a srrd that died
}

// Service runs the calls of one service.
type Service struct {
	host    *Host
	name    string
	dir     string // below Host.RunDir
	pidFile string

	stuck [service.NumPrimitives]atomic.Pointer[cgroup.Group] // of the last call, if it could not be ended
}

var validName = regexp.MustCompile(`^[a-z0-9][a-z0-9_-]{0,31}$`)

// New prepares a service. PidFile, if not empty, is where the service's
// daemon writes the ID of its main process; the death of that process then
// counts as the service's.
func New(host *Host, name, pidFile string) (*Service, error) {
	if !validName.MatchString(name) {
		return nil, fmt.Errorf("prepare service %q: not a name", name)
	}
	if pidFile != "" && !filepath.IsAbs(pidFile) {
		return nil, fmt.Errorf("prepare service %s: pid file %q: not an absolute path", name, pidFile)
	}
	dir := filepath.Join(host.RunDir, name)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("prepare service %s: %w", name, err)
	}
	host.prints.Store(true)
	return &Service{host: host, name: name, dir: dir, pidFile: pidFile}, nil
}

// Name is the service's name.
func (s *Service) Name() string { return s.name }

// KillGrace is how long a process may survive KILL before it counts as unkillable. One that waits for a stalled disk
// exits only when the disk responds.
func (s *Service) KillGrace() time.Duration { return killGrace + s.host.Tolerance }

// Dir is the service's directory below Host.RunDir, for agent state that must survive a restart of the daemon.
func (s *Service) Dir() string { return s.dir }

// Group returns the cgroup of the service's own processes, or nil if the
// host has none.
func (s *Service) Group() *cgroup.Group { return s.group("service") }

func (s *Service) group(part string) *cgroup.Group {
	if s.host.Groups == nil {
		return nil
	}
	return s.host.Groups.Group(s.name, part)
}

// startsService reports whether the primitive may leave processes of the service itself behind.
func startsService(p service.Primitive) bool {
	return p == service.Start || p == service.Restart || p == service.Reload
}

// keepsLeftovers reports whether the primitive's leftover processes are kept in the cgroup base.
func keepsLeftovers(p service.Primitive) bool {
	return p != service.Check && p != service.Status && p != service.Deactivate && p != service.Publish
}

// Running reports whether processes of the service live, and which.
func (s *Service) Running() (bool, string) {
	g := s.Group()
	if g == nil || g.Empty() {
		return false, "no processes"
	}
	return true, fmt.Sprintf("processes %v in %s", first(g.Processes(), 8), g.Dir())
}

// Probe reports whether the service has processes.
func (s *Service) Probe(context.Context) (agent.Found, error) {
	running, text := s.Running()
	return agent.Found{Running: running, Text: text}, nil
}

func first(pids []int, n int) []int { return pids[:min(n, len(pids))] }

// Kill ends the service's processes and earlier calls by force and reports whether
// none is left.
func (s *Service) Kill(ctx context.Context) bool {
	g := s.Group()
	if g == nil || s.endEarlier(ctx, 0) != nil {
		return false
	}
	ctx, cancel := clock.WithTimeout(ctx, s.KillGrace())
	defer cancel()
	return g.Kill(ctx)
}

// expect records whether the service should have processes from now on, so that Watch can distinguish a dead service
// from one without processes, even after a restart of the daemon.
func (s *Service) expect(processes bool) {
	path := filepath.Join(s.dir, "expected")
	if processes {
		_ = os.WriteFile(path, nil, 0o600)
	} else {
		_ = os.Remove(path)
	}
}

func (s *Service) expected() bool {
	_, err := os.Lstat(filepath.Join(s.dir, "expected"))
	return !errors.Is(err, os.ErrNotExist)
}
