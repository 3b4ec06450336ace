package systemd

import (
	"context"
	"fmt"
	"syscall"
	"time"

	sd "github.com/coreos/go-systemd/v22/dbus"
	"github.com/coreos/go-systemd/v22/unit"
)

// StopOrder keeps systemd from stopping the units of a service before its dependents when the host shuts down.
//
// Each such service has a scope that is ordered after its units, so that systemd stops the scope first. The holder of
// that scope ignores the signal, and srrd ends it when the service has its turn. This works for dependents of every
// kind, needs no daemon-reload, and lapses when srrd exits. StopOrder is not safe for concurrent use.
type StopOrder struct {
	bus     *Bus
	prefix  string // of the scopes' names
	alive   lifeline
	holders map[string]*holder // by service
}

// NewStopOrder returns a StopOrder whose scopes are named after the slice of the services.
func NewStopOrder(bus *Bus, slice string) (*StopOrder, error) {
	alive, err := newLifeline()
	if err != nil {
		return nil, err
	}
	return &StopOrder{bus: bus, prefix: slice + "_order-", alive: alive, holders: map[string]*holder{}}, nil
}

// MountUnit returns the name of the unit by which systemd unmounts a directory, whoever has mounted it.
func MountUnit(dir string) string { return unit.UnitNamePathEscape(dir) + ".mount" }

// Defers reports whether the stop of a service is deferred.
func (o *StopOrder) Defers(service string) bool { return o.holders[service].alive() }

// Defer defers the stop of the units of a service until Retain no longer lists it. The limit applies from the beginning
// of the shutdown. It ends a deadlock with units whose After= contradicts depends-on.
func (o *StopOrder) Defer(ctx context.Context, service string, units []string, limit time.Duration) error {
	h, err := o.alive.spawn("")
	if err != nil {
		return err
	}
	scope := o.prefix + service + ".scope"
	err = o.bus.startTransient(ctx, scope, []sd.Property{
		sd.PropDescription("SRR stops " + service + " after the services that depend on it"),
		sd.PropAfter(units...),
		property("PIDs", []uint32{uint32(h.pid())}),
		property("CollectMode", "inactive-or-failed"),
		property("KillSignal", int32(syscall.SIGCONT)),
		property("TimeoutStopUSec", uint64(limit.Microseconds())),
	})
	if err != nil {
		h.end()
		return fmt.Errorf("make %s: %w", scope, err)
	}
	o.holders[service] = h
	return nil
}

// Retain lets systemd stop the units of all services but these.
func (o *StopOrder) Retain(services map[string]bool) {
	for service, h := range o.holders {
		if !services[service] {
			h.end()
			delete(o.holders, service)
		}
	}
}

// Close lets systemd stop all units.
func (o *StopOrder) Close() error { return o.alive.Close() }
