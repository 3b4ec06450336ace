package frr

import (
	"context"
	"errors"
	"time"

	"srr/internal/doctor/frrcheck"
	"srr/internal/routing/address"
)

// Config is the operator's configuration of the OSPF domain.
type Config struct {
	// MinArrival is how old an LSA must be, on every router, before its successor is accepted.
	MinArrival time.Duration
}

// ospfd holds ospfd's settings as last read.
type ospfd struct {
	process frrcheck.Process
	areas   map[string]frrcheck.AreaKind
	err     error // it could not be read
}

func readOSPFd(ctx context.Context, v frrcheck.VTY) ospfd {
	p, areas, err := frrcheck.ReadProcess(ctx, v)
	return ospfd{p, areas, err}
}

func (o ospfd) known() bool { return o.err == nil && o.process.RouterID != "" }

// errNoArea: interfaces come later than ospfd itself; until then it is unknown
// how far records go.
var errNoArea = errors.New("ospfd is in no area yet")

// fault says why this node must not run its services where it is; nil: it may.
func (o ospfd) fault() error {
	switch {
	case o.err != nil:
		return o.err
	case len(o.areas) == 0:
		return errNoArea
	}
	return o.process.SizeFault()
}

// Check validates a configuration against the local ospfd; it returns nothing if ospfd cannot be queried. arrival is
// ospfd's MinLSArrival if that exceeds the configured one.
func Check(ctx context.Context, v frrcheck.VTY, c Config, services []frrcheck.Scoped) (arrival time.Duration, fault error) {
	o := readOSPFd(ctx, v)
	if o.err != nil || len(o.areas) == 0 {
		return 0, nil
	}
	if o.disproves(c.MinArrival) {
		arrival = o.minArrival()
	}
	return arrival, errors.Join(o.fault(), frrcheck.AreaFault(o.areas, services))
}

// Areas returns ospfd's areas as last read; nil if they are unknown. The map is immutable.
func (a *Announcer) Areas() map[string]frrcheck.AreaKind {
	if a == nil {
		return nil
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.result.areas
}

// Configure applies a new configuration.
func (a *Announcer) Configure(c Config) {
	if a == nil {
		return
	}
	a.jobs.add(func() {
		a.config = c
		a.applyHold()
		a.ensure()
	})
}

// applyHold has the addresses wait for as long as the slowest router needs.
func (a *Announcer) applyHold() {
	said := a.config.MinArrival
	if was := a.disproved; was != a.ospfd.disproves(said) {
		a.disproved = !was
		if a.disproved {
			a.Log.Warn("routing.frr.min-arrival does not hold for this router; addresses are held back for longer", "from", said, "to", a.ospfd.minArrival())
		}
	}
	length := a.ospfd.hold(said)
	a.mu.Lock()
	same := a.hold == length
	a.hold = length
	a.mu.Unlock()
	if !same {
		a.changed() // a shorter one may have ended
	}
}

// holdFor is how long an address stays withdrawn now.
func (a *Announcer) holdFor() time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.hold
}

// hold is how long an address stays withdrawn, from the larger of the configured MinLSArrival and the local ospfd's.
func (o ospfd) hold(said time.Duration) time.Duration {
	return address.HoldFor(max(said, o.minArrival()))
}

// disproves reports that ospfd was read and has a larger MinLSArrival than configured.
func (o ospfd) disproves(said time.Duration) bool { return o.known() && o.minArrival() > said }

// minArrival is that of this host's ospfd. Until it was read it is taken for
// the default.
func (o ospfd) minArrival() time.Duration {
	if !o.known() {
		return address.MinLSArrival
	}
	return time.Duration(o.process.LSAMinArrival) * time.Millisecond
}
