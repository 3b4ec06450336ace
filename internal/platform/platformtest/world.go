// Package platformtest has virtual hosts on a virtual network. Each gives srrd a platform.Platform, and records what the
// host really has: addresses with their lifetimes, programs and hook calls. Under testing/synctest they run on virtual time.
//
// The network has switches with ARP, routers, connected routes, TCP, UDP and ICMP echo, for IPv4 only. Programs are
// models: their files must exist, but are never run. State files are real.
package platformtest

import (
	"fmt"
	"net/netip"
	"sync"
	"time"
)

// World is a set of hosts and the switches between them. It is safe for concurrent use.
type World struct {
	// mu guards the state of all hosts, links and sockets. Nothing waits while it is held.
	mu        sync.Mutex
	hosts     []*Host
	links     int
	observers []func(Event)
}

// NewWorld returns a world without hosts.
func NewWorld() *World { return &World{} }

// Event is a change of what a host really has or does.
type Event struct {
	At      time.Time
	Host    *Host
	Kind    EventKind
	Service string     // of a program or hook
	Addr    netip.Addr // of Announced and Withdrawn
	// Guarded means that the enforcer has a lease for an announced address, or that a program was started under one.
	Guarded bool
	// Detail is the definition of a started program, the state of a hook, or the cause of any other event.
	Detail string
}

// EventKind classifies an Event.
type EventKind string

// The kinds of events.
const (
	Started   EventKind = "started"
	Stopping  EventKind = "is stopping"
	Stopped   EventKind = "stopped"
	Announced EventKind = "announced"
	Withdrawn EventKind = "withdrawn"
	HookRan   EventKind = "ran a hook"
	Booted    EventKind = "booted"
	Fenced    EventKind = "was fenced"
	// Unguarded is an announced address for which the enforcer no longer has a lease.
	Unguarded EventKind = "no longer guards"
	// Flooding is a request that is repeated without a pause.
	Flooding EventKind = "floods"
)

// The causes in Event.Detail that are no action of SRR.
const (
	ByCrash    = "crashed"
	ByPowerCut = "power cut"
	ByExpiry   = "expired"
)

func (e Event) String() string {
	subject := e.Service
	if e.Addr.IsValid() {
		subject = e.Addr.String()
	}
	return fmt.Sprintf("%s %s %s (%s)", e.Host.Name, e.Kind, subject, e.Detail)
}

// Observe calls f for each event from now on, in their order. F must not call a method of this package.
func (w *World) Observe(f func(Event)) {
	defer w.lock()()
	w.observers = append(w.observers, f)
}

func (w *World) lock() (unlock func()) {
	w.mu.Lock()
	return w.mu.Unlock
}

func (h *Host) report(e Event) {
	e.At = time.Now()
	e.Host = h
	for _, observe := range h.world.observers {
		observe(e)
	}
}

// after calls f with the lock held, unless the host has lost power meanwhile.
func (h *Host) after(d time.Duration, f func()) *time.Timer {
	boot := h.kernel
	return time.AfterFunc(d, func() {
		defer h.world.lock()()
		if h.kernel == boot {
			f()
		}
	})
}

// signal wakes the goroutines that wait for a change. The zero value is ready.
type signal struct{ changed chan struct{} }

func (s *signal) broadcast() {
	if s.changed != nil {
		close(s.changed)
		s.changed = nil
	}
}

func (s *signal) next() <-chan struct{} {
	if s.changed == nil {
		s.changed = make(chan struct{})
	}
	return s.changed
}

// await releases the lock until the next broadcast, or until a deadline that is not zero.
func (w *World) await(s *signal, deadline time.Time) {
	changed := s.next()
	var expired <-chan time.Time
	if !deadline.IsZero() {
		timer := time.NewTimer(time.Until(deadline))
		defer timer.Stop()
		expired = timer.C
	}
	w.mu.Unlock()
	defer w.mu.Lock()
	select {
	case <-changed:
	case <-expired:
	}
}

func hasPassed(deadline time.Time) bool { return !deadline.IsZero() && !time.Now().Before(deadline) }
