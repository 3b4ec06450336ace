package server

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"srr/internal/base/subprocess"
	"srr/internal/mirror"
)

// Client is srrd's side of the control connection: it keeps the mirror process running and sends it the desired state.
// It is safe for concurrent use.
type Client struct {
	o        ClientOptions
	attempts atomic.Uint64 // unique across restarts of srrd

	mu        sync.Mutex // guards the following
	desired   Desired
	states    map[string]State
	process   ProcessState
	hasStatus bool          // the process has sent its first status
	changed   chan struct{} // closed when the desired state changes
	progress  chan struct{} // closed when the next status arrives
}

// ClientOptions configures a Client.
type ClientOptions struct {
	Resident  subprocess.Resident // the process; its Args are set
	Path      string              // of its socket
	Software  string              // a process of another version or build is replaced
	Tolerance time.Duration       // see package tolerance
	Log       *slog.Logger
	Trouble   func(lasting bool) // as in subprocess.Supervise
	Changed   func()             // called for each status; must not block
}

// NewClient returns a Client that does nothing before Run.
func NewClient(o ClientOptions) *Client {
	c := &Client{o: o, states: map[string]State{}, changed: make(chan struct{}), progress: make(chan struct{})}
	c.attempts.Store(uint64(time.Now().UnixNano()))
	return c
}

// Set applies the configuration. Mirrors that remain keep their lease, record and serving state.
func (c *Client) Set(o Desired) {
	c.edit(func(now *Desired) {
		for i := range o.Mirrors {
			w := &o.Mirrors[i]
			if was := now.of(w.Service); was != nil {
				w.Settings.Successors = was.Settings.Successors
				w.Settings.Absences = was.Settings.Absences
				was.Name, was.Device, was.Use, was.Peers, was.Settings = w.Name, w.Device, w.Use, w.Peers, w.Settings
				was.Mkfs, was.Metadata, was.DRBDMetadata = w.Mkfs, w.Metadata, w.DRBDMetadata
				*w = *was
			}
		}
		o.Lists = now.Lists
		*now = o
	})
}

// Tolerance returns that of the options.
func (c *Client) Tolerance() time.Duration { return c.o.Tolerance }

// SetSuccessors updates that part of a mirror's settings.
func (c *Client) SetSuccessors(service string, s mirror.Successors) {
	c.mu.Lock()
	defer c.mu.Unlock()
	w := c.desired.of(service)
	if w == nil || w.Settings.Standby == s.Standby && slices.Equal(w.Settings.Ineligible, s.Ineligible) {
		return
	}
	c.editLocked(func(o *Desired) { o.of(service).Settings.Successors = s })
}

// SetStopped updates Stopped and StoppedFor of DesiredMirror.
func (c *Client) SetStopped(service string, stopped bool, tag string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	w := c.desired.of(service)
	if w == nil {
		return
	}
	if w.Stopped != stopped || w.StoppedFor != tag {
		c.editLocked(func(o *Desired) {
			o.of(service).Stopped = stopped
			o.of(service).StoppedFor = tag
		})
	}
}

// SetDeparted updates that part of the settings of all mirrors, and keeps the list.
func (c *Client) SetDeparted(nodes []string) {
	c.editAbsences(func(a *mirror.Absences) { a.Departed = nodes })
}

// SetBarred updates that part of the settings of all mirrors.
func (c *Client) SetBarred(node string) {
	c.editAbsences(func(a *mirror.Absences) { a.Barred = node })
}

func (c *Client) editAbsences(change func(*mirror.Absences)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range c.desired.Mirrors {
		was := c.desired.Mirrors[i].Settings.Absences
		next := was
		change(&next)
		if next.Barred != was.Barred || !slices.Equal(next.Departed, was.Departed) {
			c.editLocked(func(o *Desired) { o.Mirrors[i].Settings.Absences = next })
		}
	}
}

// HasStandby is as in the last call of SetSuccessors, or false.
func (c *Client) HasStandby(service string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	w := c.desired.of(service)
	return w != nil && w.Settings.Standby
}

// SetCRLs passes on the CRLs that the process cannot find in the file; nil: there are none.
func (c *Client) SetCRLs(text []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !bytes.Equal(text, c.desired.Lists) {
		c.editLocked(func(o *Desired) { o.Lists = text })
	}
}

// SetRecord passes on the voters' record of a mirror and this node's lease. It returns the record that the process
// proposes instead; empty: none. While there is a proposal, data do not count as recorded: if the process were killed,
// its successor would continue from data while the voters store the proposal.
func (c *Client) SetRecord(service, data string, l Lease) (proposed string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if s := c.states[service]; l.Epoch != 0 && (s.Used == l.Epoch || s.Resyncing == l.Epoch) && s.Asked != "" && s.Asked != data {
		proposed, l.Recorded = s.Asked, false
	}
	if w := c.desired.of(service); w != nil && (w.Data != data || w.Lease != l) {
		c.editLocked(func(o *Desired) {
			w := o.of(service)
			w.Data, w.Lease = data, l
		})
	}
	return proposed
}

// Change applies a change to a mirror of which this node is the primary, and returns when the voters have stored it.
func (c *Client) Change(ctx context.Context, service string, wanted mirror.Change) error {
	c.editMirror(service, func(w *DesiredMirror) { w.Change = wanted })
	defer c.editMirror(service, func(w *DesiredMirror) { w.Change = mirror.Change{} })
	for {
		c.mu.Lock()
		w, changed := c.desired.of(service), c.changed
		c.mu.Unlock()
		if w == nil {
			return errors.New("it is not configured any more")
		}
		if r, err := mirror.Parse(w.Data); w.Lease.Recorded && err == nil && wanted.Made(&r) {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return errors.New("the voters have not recorded the change yet; srrctl show reports the outcome")
		}
	}
}

func (c *Client) editMirror(service string, change func(*DesiredMirror)) {
	c.edit(func(o *Desired) {
		if w := o.of(service); w != nil {
			change(w)
		}
	})
}

func (c *Client) edit(change func(*Desired)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.editLocked(change)
}

func (c *Client) editLocked(change func(*Desired)) {
	c.desired.Mirrors = slices.Clone(c.desired.Mirrors) // the previous slice may still be being sent
	change(&c.desired)
	close(c.changed)
	c.changed = make(chan struct{})
}

func (o *Desired) of(service string) *DesiredMirror {
	if i := slices.IndexFunc(o.Mirrors, func(w DesiredMirror) bool { return w.Service == service }); i >= 0 {
		return &o.Mirrors[i]
	}
	return nil
}

// State returns the state of a mirror on this node, as last reported by the process.
func (c *Client) State(service string) State {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.states[service]
}

// Record returns the voters' record of a mirror, and whether this node has received it yet.
func (c *Client) Record(service string) (data string, known bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	w := c.desired.of(service)
	if w == nil {
		return "", false
	}
	return w.Data, w.Data != "" || w.Lease.Recorded
}

// Wait returns when the state of a mirror satisfies wanted.
func (c *Client) Wait(ctx context.Context, service string, wanted func(*State) bool) error {
	for {
		c.mu.Lock()
		s, progress, received := c.states[service], c.progress, c.hasStatus
		c.mu.Unlock()
		if received && wanted(&s) {
			return nil
		}
		select {
		case <-progress:
		case <-ctx.Done():
			if !received {
				return errors.New("the mirror process does not answer")
			}
			return context.Cause(ctx)
		}
	}
}

// Serve makes the disk available to applications on this node, under the lease with that epoch.
func (c *Client) Serve(ctx context.Context, service string, epoch uint64) (err error) {
	attempt := c.attempts.Add(1)
	c.editMirror(service, func(w *DesiredMirror) { w.Serve, w.Force, w.Attempt = true, false, attempt })
	waited := c.Wait(ctx, service, func(s *State) bool {
		if s.Ended != "" && s.Tried == attempt {
			err = errors.New(s.Ended)
		}
		return err != nil || s.Serving == epoch
	})
	return errors.Join(waited, err)
}

// Release stops serving the disk; with force, even if applications still use it.
func (c *Client) Release(ctx context.Context, service string, force bool) error {
	c.editMirror(service, func(w *DesiredMirror) { w.Serve, w.Force = false, force })
	why := ""
	err := c.Wait(ctx, service, func(s *State) bool {
		c.mu.Lock()
		defer c.mu.Unlock()
		why = s.Ended
		unseen := s.Service == "" && c.desired.of(service) != nil // by a new process, before its first desired state
		return s.Used == 0 && !s.Busy && !unseen
	})
	if err != nil && why != "" {
		return fmt.Errorf("%s (%w)", why, err)
	}
	return err
}

// handleStatus stores a status. Disks that a previous srrd left in use stay in use until they are released.
func (c *Client) handleStatus(n *Status) {
	c.mu.Lock()
	defer c.mu.Unlock()
	states := map[string]State{}
	for _, s := range n.States {
		s.EndedCode = receivedCode(s.Ended, s.EndedCode)
		s.ProblemCode = receivedCode(s.Problem, s.ProblemCode)
		states[s.Service] = s
		if w := c.desired.of(s.Service); w != nil && !c.hasStatus && s.Used != 0 {
			w.Serve, w.Attempt = true, c.attempts.Add(1)
		}
	}
	c.states, c.hasStatus, c.process.Binding = states, true, n.Binding
	close(c.progress)
	c.progress = make(chan struct{})
	c.o.Changed()
}
