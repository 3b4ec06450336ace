package daemon

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"srr/internal/base/clock"
	"srr/internal/base/sdnotify"
	"srr/internal/node"
)

// exit is how the daemon has been asked to end.
type exit struct {
	stopping bool // by a signal
	shutdown bool // by an operator, or with the host: systemd must not restart srrd
	withHost bool // the host goes down
	detach   bool // services keep running
	// detachBy is when a detaching daemon stops waiting for the other nodes; 0: it has not begun to wait.
	detachBy time.Duration
}

// ErrShutdown is returned by Run after an operator's shutdown, and when the host goes down. The daemon must not be
// restarted automatically.
var ErrShutdown = errors.New("shut down by an operator, or with the host")

// detachGrace is how long a detaching daemon waits for the other nodes to hear of that.
const detachGrace = time.Second

// meterGrace is how long the shutdown waits until the availability figures are on the disk.
const meterGrace = time.Second

// Run serves until ctx ends, which moves the services to other nodes, or until an operator shuts the daemon down
// or detaches it. It returns after everything is closed.
func (d *Daemon) Run(ctx context.Context) error {
	defer d.closers.close(d.log)
	background, stopBackground := context.WithCancel(context.WithoutCancel(ctx))
	defer stopBackground()

	d.services.FirstReport()
	d.publish()
	go d.serveAPI(background)
	go d.watchEdits(background, editWatch{parsed: d.files.stamp})
	go d.watchRechecks(background)
	go d.awaitLogind(background)
	go d.awaitShutdownJob(background)
	var waits []func()
	for _, s := range d.subsystems {
		waits = append(waits, start(background, s.Run, s.grace))
	}
	waits = append(waits, start(background, d.meter.Run, meterGrace))

	err := d.loop(ctx)
	if !d.exit.detach {
		d.publish() // for the last notices and records
	}
	close(d.ended)
	d.quorum.Flush()
	if !d.exit.detach { // After a detach, systemd is to start the next srrd soon, whatever this one waits for.
		sdnotify.Notify("STOPPING=1") // This also ends its watchdog.
	}
	if !d.exit.detach {
		d.quorum.HandOverVote(d.snapshot.Load())
	}
	d.release()
	stopBackground()
	for _, wait := range waits {
		wait()
	}
	if err == nil && d.exit.shutdown {
		return ErrShutdown
	}
	return err
}

// start calls run in a goroutine. The result waits for it to return, but no longer than grace.
func start(ctx context.Context, run func(context.Context), grace time.Duration) (wait func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		run(ctx)
	}()
	return func() {
		select {
		case <-done:
		case <-time.After(grace):
		}
	}
}

func (d *Daemon) release() {
	release(d.network.Release, d.services.Release, d.exit.detach, d.config.Load().DetachFor, d.log)
}

// release ends actions, checks and announcements. Addresses are no longer renewed, and a hung action takes longer to
// end than they live, so those that are to stay get their lifetime first. Otherwise they are removed last.
func release(addresses func(leave time.Duration) error, actions func(detach bool), detach bool, leave time.Duration, log *slog.Logger) {
	if detach {
		if err := addresses(leave); err != nil {
			log.Warn("some addresses could not be preserved for the next srrd", "err", err)
		}
		actions(true)
		return
	}
	actions(false)
	if err := addresses(0); err != nil {
		log.Warn("routes were not all removed", "err", err)
	}
}

func (d *Daemon) serveAPI(ctx context.Context) {
	if err := d.server.Serve(ctx, d.listener); err != nil {
		d.log.Error("the API server stopped", "err", err)
	}
}

// beginStop moves the services to other nodes. In maintenance mode it leaves them running, unless the host goes down.
func (d *Daemon) beginStop() {
	if d.exit.stopping {
		return // The host is going down, and now systemd has sent its signal, too.
	}
	d.exit.stopping = true
	sdnotify.Notify("STOPPING=1")
	verb := node.Shutdown
	if d.core.Self().Maintenance() && !d.exit.withHost && !d.hostIsStopping() {
		verb = node.Detach
	}
	if _, err := d.core.Command(d.host.Now(), node.Command{Verb: verb, Author: "signal", Stop: true}); err != nil {
		d.log.Error("stop", "err", err)
	}
	d.exit.detach = verb == node.Detach
}

// detached reports whether a detaching daemon has informed the other nodes, and may exit.
func (d *Daemon) detached() bool {
	if !d.exit.detach {
		return false
	}
	now := d.host.SinceBoot()
	if d.exit.detachBy == 0 {
		d.exit.detachBy = now + detachGrace
	}
	return d.core.AllHeard() || now >= d.exit.detachBy
}

// Abandon detaches without waiting for any other node. It ends the goroutines of a daemon whose platform no longer has
// any effect.
func (d *Daemon) Abandon() {
	d.host.Do(func() {
		d.exit.detachBy = d.host.SinceBoot()
		d.exit.detach = true
	})
}

// hostIsStopping asks systemd, whose signal to srrd may overtake awaitShutdownJob.
func (d *Daemon) hostIsStopping() bool {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	bus := d.host.Systemd.Optional()
	return bus != nil && bus.ShuttingDown(ctx)
}

// awaitShutdownJob moves the services when a shutdown begins without logind. systemd signals srrd only after the units
// that are ordered after it have stopped, and those may be waiting for srrd (systemd.StopOrder).
func (d *Daemon) awaitShutdownJob(ctx context.Context) {
	if bus := d.host.Systemd.Optional(); bus != nil && bus.AwaitShutdown(ctx) == nil {
		d.host.Do(d.hostGoesDown)
	}
}

// awaitLogind moves the services before systemd stops the units of this host.
func (d *Daemon) awaitLogind(ctx context.Context) {
	for {
		err := d.host.BeforeShutdown(ctx, func() { d.host.Do(d.hostGoesDown) })
		if err != nil {
			d.log.Debug("logind will not tell when the host goes down", "err", err)
		}
		if !clock.Pause(ctx, time.Minute) {
			return
		}
	}
}

// hostGoesDown stops for good. Other units may delay the shutdown for half a minute, and a srrd that systemd
// restarted meanwhile would take its services back.
func (d *Daemon) hostGoesDown() {
	if !d.exit.withHost {
		d.log.Info("the host goes down: handing over")
	}
	d.exit.shutdown = true
	d.exit.withHost = true
	d.beginStop()
}
