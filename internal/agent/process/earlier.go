package process

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/base/cgroup"
	"srr/internal/base/clock"
	"srr/internal/service"
)

// EndEarlier is called before every call. It ends earlier calls that still run: those of a dead srrd, and our own that
// could not be killed. A `start` that continued would mount what `stop` has unmounted. An error means that one is left:
// the next call must not begin, and nothing is verified.
//
// Except for check and status, the calls of a service are serialized, so none of ours is in progress. Those two do not
// change the service: they run concurrently with other calls, and end none of them.
func (s *Service) EndEarlier(ctx context.Context, p service.Primitive) error {
	if ctx.Err() != nil {
		return errors.New("cancelled")
	}
	once, _ := s.host.checksEnded.LoadOrStore(s.name, new(sync.Once))
	once.(*sync.Once).Do(s.endChecks)
	if concurrent(p.String()) {
		return nil
	}
	return s.endEarlier(ctx, termGrace)
}

// concurrent reports whether the primitive may run concurrently with others.
func concurrent(primitive string) bool {
	return primitive == service.Check.String() || primitive == service.Status.String()
}

// informational reports whether the primitive does not change the service. Its leftovers are ended too, but unkillable
// ones do not block a stop.
func informational(primitive string) bool {
	p, err := service.ParsePrimitive(primitive)
	return err == nil && p.Informs()
}

func (s *Service) endEarlier(ctx context.Context, grace time.Duration) error {
	ctx, cancel := clock.WithTimeout(ctx, grace+s.KillGrace())
	defer cancel()
	notes, err := filepath.Glob(filepath.Join(s.dir, "*"+recordSuffix))
	for _, n := range notes {
		err = errors.Join(err, s.endRecorded(ctx, callRecord(n), grace))
	}
	calls, cerr := s.callGroups()
	left := make([]error, len(calls))
	var all sync.WaitGroup
	for i, c := range calls {
		if concurrent(c.primitive) {
			continue
		}
		all.Go(func() {
			if !c.Terminate(ctx, grace) && !informational(c.primitive) {
				left[i] = fmt.Errorf("an earlier %s cannot be killed: processes %v", c.primitive, first(c.Processes(), 8))
			}
			_ = c.Remove()
		})
	}
	all.Wait()
	return errors.Join(err, cerr, errors.Join(left...))
}

// endChecks kills the check and status calls of a dead srrd, whose results are no longer needed. There are none of our
// own yet.
func (s *Service) endChecks() {
	ctx, cancel := clock.WithTimeout(context.Background(), killGrace)
	defer cancel()
	calls, _ := s.callGroups()
	for _, c := range calls {
		if concurrent(c.primitive) {
			c.Kill(ctx)
		}
	}
}

// callGroup is the cgroup of one call, PRIMITIVE.N.
type callGroup struct {
	*cgroup.Group
	primitive string
}

// IsCleanup reports whether a cgroup below that of a service belongs to a call that needs no lease: a stop, or a check,
// as which probes run too. The enforcer of another version may ask, so these names are a wire format.
func IsCleanup(g *cgroup.Group) bool {
	primitive, _, isCall := strings.Cut(filepath.Base(g.Dir()), ".")
	return isCall && (primitive == service.Stop.String() || primitive == service.Check.String())
}

func (s *Service) callGroups() (calls []callGroup, err error) {
	if s.host.Groups == nil {
		return nil, nil
	}
	groups, err := s.host.Groups.Group(s.name).Children()
	for _, g := range groups {
		if primitive, _, ok := strings.Cut(filepath.Base(g.Dir()), "."); ok {
			calls = append(calls, callGroup{g, primitive})
		}
	}
	return calls, err
}

// callRecord is the path of a file, PRIMITIVE.N.call, that records a running call without its own cgroup. "" is none.
type callRecord string

const recordSuffix = ".call"

// begin creates the file before the process exists, so that no call ever runs unrecorded.
func (n callRecord) begin() error {
	if n == "" {
		return nil
	}
	return os.WriteFile(string(n), nil, 0o600)
}

func (n callRecord) setPID(pid int) {
	if n != "" {
		start, _ := StartTime(pid) // 0 if it has ended already
		_ = os.WriteFile(string(n), fmt.Appendf(nil, "%d %d\n", pid, start), 0o600)
	}
}

func (n callRecord) remove() {
	if n != "" {
		_ = os.Remove(string(n))
	}
}

// endRecorded ends a recorded call, or moves it to its own cgroup, where it can be found until it has ended. Processes
// that it has started in other sessions belong to the service.
func (s *Service) endRecorded(ctx context.Context, n callRecord, grace time.Duration) error {
	text, err := os.ReadFile(string(n))
	if errors.Is(err, fs.ErrNotExist) {
		return nil // it has ended by now
	}
	if err != nil {
		return err
	}
	var pid int
	var start uint64
	_, err = fmt.Sscan(string(text), &pid, &start)
	known := err == nil && pid > 1
	runs := known && Lives(pid, start)
	id := strings.TrimSuffix(filepath.Base(string(n)), recordSuffix)
	switch g := s.group(id); {
	case g == nil && runs && !endSession(ctx, pid, start, grace):
		return fmt.Errorf("an earlier call %s cannot be killed: process %d", id, pid)
	case g != nil && (runs || !known):
		// If srrd died before recording the PID, any process may belong to the call: then all are ended, and the
		// service is found dead.
		if !g.Adopt(s.Group(), func(p int) bool { return !known || session(p) == pid }) {
			return fmt.Errorf("an earlier call %s cannot be distinguished from the service: process %d", id, pid)
		}
	}
	n.remove()
	return nil
}

func session(pid int) int {
	sid, _ := unix.Getsid(pid)
	return sid
}

// endSession ends the leader of a session and its process group, which is all
// that is known without cgroups.
func endSession(ctx context.Context, pid int, start uint64, grace time.Duration) bool {
	soft, cancel := clock.WithTimeout(ctx, grace)
	defer cancel()
	_ = syscall.Kill(-pid, syscall.SIGTERM)
	_ = WaitExit(soft, pid, start)
	_ = syscall.Kill(-pid, syscall.SIGKILL)
	return WaitExit(ctx, pid, start) == nil
}
