package server

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"srr/internal/alarm"
	"srr/internal/base/subprocess"
	"srr/internal/transport"
)

// ProcessState is the state of the mirror process itself, for operators.
type ProcessState struct {
	Outdated string            // why a process of another build still runs; empty: none does
	Hung     time.Time         // when a process was last killed as unresponsive; zero: never
	Binding  transport.Binding // of the mirror port
}

// Process returns the state of the mirror process.
func (c *Client) Process() ProcessState {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.process
}

// Run keeps the process running until ctx ends. The process then stays for the next srrd.
func (c *Client) Run(ctx context.Context) {
	subprocess.Supervise(ctx, "mirrors", c.o.Log, c.o.Trouble, c.runOnce)
}

// runOnce connects to the process, starting it if needed, and follows it and its successors after upgrades until one
// ends.
func (c *Client) runOnce(ctx context.Context) error {
	for {
		ch, err := dial(c.o.Path)
		if err == nil {
			c.o.Resident.Adopt(ctx, ch.conn)
		} else if err = c.o.Resident.Start(ctx); err == nil {
			ch, err = dial(c.o.Path)
		}
		if err != nil {
			return err
		}
		if replaced, err := c.runSession(ctx, ch); !replaced {
			return err
		}
	}
}

// runSession sends the desired state and receives the status until the process ends. A process of another build is
// served too, until it is replaced.
func (c *Client) runSession(ctx context.Context, ch *channel) (replaced bool, err error) {
	var running sync.WaitGroup
	defer running.Wait()
	connected, end := context.WithCancelCause(ctx)
	defer end(nil)
	context.AfterFunc(connected, func() { ch.conn.Close() })
	received := make(chan struct{}, 1)
	running.Go(func() { c.killIfHung(connected, ch, received) })
	for first := true; ; first = false {
		var n Status
		if err := ch.in.Decode(&n); err != nil {
			end(fmt.Errorf("the mirror process has ended: %w", err))
			return false, context.Cause(connected)
		}
		c.handleStatus(&n)
		select {
		case received <- struct{}{}:
		default:
		}
		if !first {
			continue
		}
		running.Go(func() { end(c.sendDesired(connected, ch)) }) // only after the first status has shown the disks in use
		if n.Software != subprocess.Build(c.o.Software) {
			done := make(chan bool, 1)
			go func() {
				done <- c.replace(ctx, connected, n.HandsOver)
				end(nil)
			}()
			defer func() { replaced = <-done }()
		}
	}
}

func (c *Client) sendDesired(ctx context.Context, ch *channel) error {
	for {
		c.mu.Lock()
		o, changed := c.desired, c.changed
		c.mu.Unlock()
		if err := ch.send(&o); err != nil {
			return fmt.Errorf("send an order to the mirror process: %w", err)
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil
		}
	}
}

// The process sends a status at least every second. While it is silent, srrd samples whether it is runnable, so a pause of
// the whole host counts as one sample. Both limits grow by the tolerance.
const (
	sampleInterval = time.Second
	blockedLimit   = alarm.MirrorHungAfter    // while it is stopped or blocked
	starvedLimit   = alarm.MirrorStarvedAfter // while it runs or waits for a CPU
)

// silence is the sampled time without a status.
type silence struct{ all, blocked time.Duration }

func (s *silence) sample(runnable bool) {
	s.all += sampleInterval
	if !runnable {
		s.blocked += sampleInterval
	}
}

func (s *silence) isHang(tolerance time.Duration) bool {
	return s.blocked >= blockedLimit+tolerance || s.all >= starvedLimit+tolerance
}

// killIfHung kills a process that sends no status, which ends the connection.
func (c *Client) killIfHung(ctx context.Context, ch *channel, received <-chan struct{}) {
	peer, err := subprocess.Peer(ch.conn)
	if err != nil {
		return // dial has checked it, so the connection is closed
	}
	var quiet silence
	for {
		select {
		case <-ctx.Done():
			return
		case <-received:
			quiet = silence{}
		case <-time.After(sampleInterval):
			quiet.sample(runnable(peer.Pid))
			if !quiet.isHang(c.o.Tolerance) {
				continue
			}
			c.o.Log.Error("the mirror process does not answer and is replaced", "took", quiet.all)
			c.mu.Lock()
			c.process.Hung = time.Now()
			c.mu.Unlock()
			subprocess.KillPeer(ch.conn, c.o.Log)
			// A thread that is blocked on a device keeps all sockets of the killed process open.
			_ = os.Remove(c.o.Path)
			_ = os.Remove(filepath.Join(filepath.Dir(c.o.Path), handoverSocket))
			ch.conn.Close()
			return
		}
	}
}

// runnable reports whether a thread of a process runs or waits for a CPU (proc_pid_stat(5)).
func runnable(pid int32) bool {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", pid))
	for _, path := range threads {
		stat, _ := os.ReadFile(path)
		if bytes.HasPrefix(stat[bytes.LastIndexByte(stat, ')')+1:], []byte(" R")) {
			return true
		}
	}
	return false
}
