package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"srr/internal/mirror/nbd"
)

const (
	// suspendTime is how long all disks may take to drain and to end cleanly.
	suspendTime = drainTime + leaveTime + 2*time.Second
	// settleTime is how long a replacement waits for leases, starts and stops before it is reported as blocked.
	settleTime = 10 * time.Second
	// afterFailure is the delay before writes are paused for another attempt.
	afterFailure = time.Minute
)

// replace replaces a process of another build as soon as that disturbs no client. It returns false if the connection
// ends first. Starting the successor ends the connection too, so that step depends on ctx only.
func (c *Client) replace(ctx, connected context.Context, handsOver bool) bool {
	defer c.outdated(nil)
	busy := ""
	for {
		var err error
		if handsOver {
			err = c.handOver(ctx, connected)
		} else {
			err = c.replaceUnused(ctx, &busy)
		}
		if err == nil {
			return true
		}
		if connected.Err() != nil {
			return false
		}
		c.outdated(err)
		pause := afterFailure
		if errors.As(err, new(notYet)) {
			pause = time.Second
		}
		select {
		case <-connected.Done():
			return false
		case <-time.After(pause):
		}
	}
}

// notYet is an obstacle that was found without pausing any write.
type notYet struct{ error }

func (c *Client) outdated(why error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.process.Outdated = ""
	if why != nil {
		c.process.Outdated = why.Error()
	}
}

// handOver is srrd's part of what handover.go describes.
func (c *Client) handOver(ctx, connected context.Context) error {
	if err := c.awaitSettled(connected); err != nil {
		return err
	}
	successor, err := c.o.Resident.Launch(ctx) // before any write is paused: systemd may take long
	if err != nil {
		return err
	}
	defer successor.Close()
	if successor.Unenclosed != nil {
		return fmt.Errorf("its successor could not open devices: %w; it is tried again every minute", successor.Unenclosed)
	}
	if err := c.awaitSettled(connected); err != nil {
		return err
	}
	c.suspendAll(true)
	defer c.suspendAll(false)
	if service := c.awaitAll(connected, suspendTime+c.o.Tolerance, func(_ *DesiredMirror, s *State) bool { return s.Suspended }); service != "" {
		return fmt.Errorf("the requests to %s do not complete; it is tried again every minute", service)
	}
	return successor.Run(ctx)
}

// awaitSettled waits until all disks can be handed over.
func (c *Client) awaitSettled(ctx context.Context) error {
	// A process with a thread that hangs keeps all its devices, so its successor could serve none.
	if service := c.awaitAll(ctx, settleTime, func(_ *DesiredMirror, s *State) bool { return !s.Hangs }); service != "" {
		return notYet{fmt.Errorf("the device of %s hangs", service)}
	}
	if service := c.awaitAll(ctx, settleTime, func(_ *DesiredMirror, s *State) bool { return !s.Diskless }); service != "" {
		return notYet{fmt.Errorf("the device of %s has failed", service)}
	}
	if service := c.awaitAll(ctx, settleTime, settled); service != "" {
		return notYet{fmt.Errorf("%s is starting or stopping, or its lease is not confirmed", service)}
	}
	return nil
}

// settled reports whether a disk is unused, or can end cleanly at once.
func settled(w *DesiredMirror, s *State) bool {
	return !s.Busy && (s.Used == 0 || s.Serving == w.Lease.Epoch && s.Serving != 0 && w.Serve && w.Lease.Recorded)
}

func (c *Client) suspendAll(on bool) {
	c.edit(func(o *Desired) {
		for i := range o.Mirrors {
			o.Mirrors[i].Suspend = on
		}
	})
}

// awaitAll waits until a condition holds for all mirrors. On timeout it returns a service for which it does not.
func (c *Client) awaitAll(ctx context.Context, limit time.Duration, is func(*DesiredMirror, *State) bool) (service string) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for {
		c.mu.Lock()
		service = ""
		for i := range c.desired.Mirrors {
			w := &c.desired.Mirrors[i]
			if s := c.states[w.Service]; !is(w, &s) {
				service = w.Service
			}
		}
		changed, progress := c.changed, c.progress
		c.mu.Unlock()
		if service == "" {
			return ""
		}
		select {
		case <-changed:
		case <-progress:
		case <-ctx.Done():
			return service
		}
	}
}

// replaceUnused replaces a process that cannot hand over, unless one of its sockets has a client. The kernel needs no
// handover: it resends its requests to the successor. Each socket is reserved until then, so that no client connects in
// between. The socket that was busy last time is tried first, which spares the others.
func (c *Client) replaceUnused(ctx context.Context, busy *string) error {
	var sockets []DesiredMirror
	c.mu.Lock()
	for _, w := range c.desired.Mirrors {
		if w.Socket == "" || c.states[w.Service].Serving == 0 {
			continue
		}
		sockets = append(sockets, w)
		if w.Service == *busy {
			sockets[0], sockets[len(sockets)-1] = w, sockets[0]
		}
	}
	c.mu.Unlock()
	var reserved []io.Closer
	defer func() {
		for _, r := range reserved {
			r.Close()
		}
	}()
	for i := range sockets {
		w := &sockets[i]
		r, err := nbd.Reserve(w.Socket, sendTimeout)
		*busy = w.Service
		if errors.Is(err, nbd.ErrBusy) {
			return notYet{fmt.Errorf("it cannot hand over the client of %s, and stays until that disconnects", w.Service)}
		} else if err != nil {
			return notYet{fmt.Errorf("it cannot hand over a client, and %s may have one: %w", w.Service, err)}
		}
		reserved = append(reserved, r)
	}
	return c.o.Resident.Start(ctx)
}
