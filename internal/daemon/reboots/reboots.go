// Package reboots is the subsystem behind `srrctl drain --for-reboot`. It holds this server's requests to reboot itself or
// a witness, and grants each when the cluster can do without that host and without all that have asked before.
package reboots

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/base/atomicfile"
	"srr/internal/daemon/subsystem"
	"srr/internal/medium"
	"srr/internal/node"
)

// fileName is in paths.state. A request must outlast a restart of srrd, since the patches may include srrd.
const fileName = "reboots.json"

// request ends when its host has another boot ID, or when an operator withdraws it.
type request struct {
	Host    string        `json:"host"`
	Boot    medium.BootID `json:"boot,omitzero"`    // zero: not known yet
	Ticket  uint32        `json:"ticket,omitempty"` // 0: none was drawn yet
	Granted bool          `json:"granted,omitempty"`
	Stops   bool          `json:"stops,omitempty"` // the drain stops the services that cannot move
}

// Reboots is the subsystem. Its methods are called in the loop, except for Run and Close.
type Reboots struct {
	subsystem.Base
	host subsystem.Host
	// bootOf returns the boot ID of a witness, or zero.
	bootOf   func(witness string) medium.BootID
	file     atomicfile.Background
	requests []request
	saved    []request
	flooded  medium.Reboots
}

// New returns the subsystem, with the requests of the previous srrd.
func New(host subsystem.Host, stateDir string, bootOf func(witness string) medium.BootID) *Reboots {
	r := &Reboots{host: host, bootOf: bootOf}
	r.file = atomicfile.Background{Path: filepath.Join(stateDir, fileName), Log: host.Log}
	b, err := os.ReadFile(r.file.Path)
	if err == nil {
		err = json.Unmarshal(b, &r.saved)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		host.Log.Warn("the requests to reboot cannot be read; repeat srrctl drain --for-reboot", "path", r.file.Path, "err", err)
	}
	r.requests = slices.Clone(r.saved[:min(len(r.saved), medium.MaxReboots)])
	return r
}

// Close waits for the last write.
func (r *Reboots) Close(ctx context.Context) error { return r.file.Wait(ctx) }

// Request asks to reboot a host, unless that was done before.
func (r *Reboots) Request(host string, stops bool) error {
	switch k := slices.IndexFunc(r.requests, func(q request) bool { return q.Host == host }); {
	case k >= 0:
		r.requests[k].Stops = stops
	case len(r.requests) == medium.MaxReboots:
		text := fmt.Sprintf("this server already holds %d requests to reboot", medium.MaxReboots)
		return &api.Refusal{Rule: "busy", Text: text, Advice: "srrctl undrain " + r.requests[0].Host}
	default:
		r.requests = append(r.requests, request{Host: host, Stops: stops})
	}
	r.advance()
	return nil
}

// Withdraw ends the request for a host, and reports whether there was one.
func (r *Reboots) Withdraw(host string) (found bool) {
	before := len(r.requests)
	r.requests = slices.DeleteFunc(r.requests, func(q request) bool { return q.Host == host })
	found = len(r.requests) < before
	r.advance()
	return found
}

// Run implements subsystem.Subsystem. It floods the saved requests before this node has joined.
func (r *Reboots) Run(context.Context) { r.host.Do(r.advance) }

// Tick implements subsystem.Subsystem.
func (r *Reboots) Tick(time.Duration) { r.advance() }

// Alarms implements subsystem.Subsystem.
func (r *Reboots) Alarms() (all []subsystem.Alarm) {
	for _, q := range r.requests {
		text := q.Host + " has asked to reboot"
		all = append(all, subsystem.Alarm{Key: string(alarm.Reboot) + " " + q.Host, Alarm: api.NewAlarm(alarm.Reboot, api.Alarm{Text: text})})
	}
	return all
}

// View returns the requests for a snapshot.
func (r *Reboots) View(s *api.Snapshot) (all []api.Reboot) {
	for _, q := range r.requests {
		waits := whyWait(s, q)
		if !q.Granted {
			waits = cmp.Or(waits, unconfirmed)
		}
		all = append(all, api.Reboot{Host: q.Host, Waits: waits})
	}
	return all
}

// advance ends, numbers and grants the requests, and confirms those of the other servers.
func (r *Reboots) advance() {
	s := r.host.Snapshot()
	if s == nil {
		return
	}
	next := medium.Reboots{Clock: max(r.flooded.Clock, highestClock(s))}
	r.requests = slices.DeleteFunc(r.requests, r.isOver)
	for k := range r.requests {
		q := &r.requests[k]
		q.Boot = cmp.Or(q.Boot, r.currentBoot(q.Host))
		if q.Ticket == 0 && s.Gate.State != api.GateJoining {
			q.Ticket = next.Clock + 1
		}
		next.Clock = max(next.Clock, q.Ticket)
		q.Granted = q.Granted || whyWait(s, *q) == ""
		next.Requests = append(next.Requests, medium.RebootRequest{Host: medium.NameHash(q.Host), Ticket: q.Ticket, Granted: q.Granted})
	}
	if !slices.Equal(r.requests, r.saved) {
		r.saved = slices.Clone(r.requests)
		b, _ := json.Marshal(r.saved) // plain values always encode
		r.file.Put(append(b, '\n'))
	}
	if !next.Same(&r.flooded) {
		r.flooded = next
		r.host.Step(node.Reboots(next))
		r.host.Changed()
	}
}

func (r *Reboots) currentBoot(host string) medium.BootID {
	if host == r.host.Config().Name {
		return r.host.Boot
	}
	return r.bootOf(host)
}

func (r *Reboots) isOver(q request) bool {
	var unknown medium.BootID
	now := r.currentBoot(q.Host)
	return q.Boot != unknown && now != unknown && now != q.Boot
}
