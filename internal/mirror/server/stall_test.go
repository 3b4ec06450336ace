package server

import (
	"path/filepath"
	"strings"
	"testing"

	"srr/internal/mirror"
)

// openedCopy waits until the unit has opened its replica.
func (x *served) openedReplica() (c *Replica) {
	x.c.t.Helper()
	x.want.Socket = filepath.Join(x.c.t.TempDir(), "disk.sock")
	x.until("the replica is open", func(s *State) bool { c, _ = x.unit.replicaFor("m", "n1"); return c != nil && s.Problem == "" })
	return c
}

// TestHungStandby: its node is no candidate and keeps its mirror process, until the device answers.
func TestHungStandby(t *testing.T) {
	t.Parallel()
	for name, hang := range map[string]func(*unit, *Replica) (resume func()){
		"in a write of the primary": func(_ *unit, c *Replica) func() {
			c.mu.Lock()
			go func() { _, _ = c.do(mirror.Hello{}, &mirror.Op{Kind: mirror.Flush}, nil) }()
			return c.mu.Unlock
		},
		"while it is opened": func(u *unit, _ *Replica) func() {
			u.opening.Lock()
			return u.opening.Unlock
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			x := newServed(t)
			func() {
				defer hang(x.unit, x.openedReplica())()
				x.until("it is reported", func(s *State) bool { return s.Hangs && !s.CanResync && strings.Contains(s.Problem, "hangs") })
			}()
			x.until("it has recovered", func(s *State) bool { return !s.Hangs && s.Problem == "" })
		})
	}
}

// TestTakeoverOnHungDevice: the start fails, can be stopped, and has outdated no other replica.
func TestTakeoverOnHungDevice(t *testing.T) {
	t.Parallel()
	x := newServed(t)
	x.c.record.Clean = false
	x.want.Data = x.c.record.String()
	c := x.openedReplica()
	c.mu.Lock()
	defer c.mu.Unlock()
	x.want.Serve, x.want.Attempt = true, 1
	x.until("the start has failed", func(s *State) bool { return strings.Contains(s.Ended, "hangs") && !s.Busy && s.Used == 0 })
	if x.want.Data != x.c.record.String() {
		t.Errorf("the voters have %s", x.want.Data)
	}
}
