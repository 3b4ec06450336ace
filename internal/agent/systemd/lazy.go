package systemd

import (
	"sync"
	"time"

	"srr/internal/base/cgroup"
)

// LazyBus is one connection to systemd, which is opened at its first use. The zero value is ready.
type LazyBus struct {
	mu        sync.Mutex
	bus       *Bus
	tolerance time.Duration
}

// Tolerate extends the timeouts of requests, kills and the creation of scopes by the longest stall that must have no
// consequence.
func (l *LazyBus) Tolerate(stall time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.tolerance = stall
	if l.bus != nil {
		l.bus.tolerance.Store(int64(stall))
	}
}

// Connect returns the connection.
func (l *LazyBus) Connect() (*Bus, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.bus == nil {
		bus, err := Connect()
		if err != nil {
			return nil, err
		}
		bus.tolerance.Store(int64(l.tolerance))
		l.bus = bus
	}
	return l.bus, nil
}

// Optional returns the connection, or nil if systemd does not run here or does not respond.
func (l *LazyBus) Optional() *Bus {
	if !Booted() {
		return nil
	}
	bus, _ := l.Connect()
	return bus
}

// Groups opens the control groups of the services. Under systemd they are always its scopes: a search
// elsewhere would miss a running service, and start it a second time.
func (l *LazyBus) Groups(name string) (*cgroup.Root, error) {
	if !Booted() {
		return cgroup.Open(name)
	}
	bus, err := l.Connect()
	if err != nil {
		return nil, err
	}
	return OpenScopes(bus, name)
}

// Close closes the connection, if it was opened.
func (l *LazyBus) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.bus != nil {
		l.bus.Close()
	}
	return nil
}
