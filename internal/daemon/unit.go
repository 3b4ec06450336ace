package daemon

import (
	"context"
	"sync"
	"time"

	"srr/internal/agent/systemd"
	"srr/internal/base/cgroup"
)

// units makes what systemd is needed for, over one connection, which is opened
// with the first of it: agents of units, and scopes.
type units struct {
	mu  sync.Mutex
	bus *systemd.Bus
}

func (u *units) connect() (*systemd.Bus, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.bus == nil {
		bus, err := systemd.Connect()
		if err != nil {
			return nil, err
		}
		u.bus = bus
	}
	return u.bus, nil
}

// existing is the connection if systemd runs here, and nil if not, or if it does not answer: a
// fence can do without.
func (u *units) existing() *systemd.Bus {
	if !systemd.Booted() {
		return nil
	}
	bus, _ := u.connect()
	return bus
}

// groups returns where the processes of services live. Where systemd runs, that
// is never anywhere but in its scopes: who looks elsewhere would not find, and
// start a second time, what runs.
func (u *units) groups(name string) (*cgroup.Root, error) {
	if !systemd.Booted() {
		return cgroup.Open(name)
	}
	bus, err := u.connect()
	if err != nil {
		return nil, err
	}
	return systemd.OpenScopes(bus, name)
}

// awaitShutdown hands everything over before systemd ends the units of this host.
func (d *Daemon) awaitShutdown(ctx context.Context) {
	for {
		err := systemd.BeforeShutdown(ctx, func() {
			d.log.Info("the host goes down: handing over")
			d.inLoopSoon(d.hostGoesDown)
		})
		if err != nil {
			d.log.Debug("logind will not tell when the host goes down", "err", err)
		}
		select {
		case <-time.After(time.Minute):
		case <-ctx.Done():
			return
		}
	}
}

// hostGoesDown hands everything over, for good: others may hold the shutdown up for half a
// minute, and systemd would start srrd again meanwhile, which would take its services back.
func (d *Daemon) hostGoesDown() {
	d.shutdown = true
	d.beginStop()
}

func (u *units) close() error {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.bus != nil {
		u.bus.Close()
	}
	return nil
}
