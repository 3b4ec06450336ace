package daemon

import (
	"context"
	"errors"
	"fmt"
	"time"

	"srr/internal/alarm"
	"srr/internal/base/clock"
	"srr/internal/base/sdnotify"
	"srr/internal/daemon/subsystem"
	"srr/internal/node"
	"srr/internal/status"
)

const (
	// inboxSize is how many events may be queued before senders block.
	inboxSize = 4096
	// batch is how many queued events the core processes before its output is applied.
	batch = 4096
	// Applying an output is deferred by restTimes the cost of the previous one, and by restMax at most. See rest.
	restTimes = 3
	restMax   = 30 * time.Millisecond
	// stallLimit is how late a tick may be before that counts as a stall.
	stallLimit = time.Second
	// diskHangAfter is how long a write may be pending without an alarm.
	diskHangAfter = alarm.NotDurableAfter
)

// mailbox connects the other goroutines to the loop.
type mailbox struct {
	inbox    chan node.Input
	requests chan func()
	ended    chan struct{} // closed when the loop has ended
}

func newMailbox() mailbox {
	return mailbox{make(chan node.Input, inboxSize), make(chan func()), make(chan struct{})}
}

// send queues an event for the core, unless the loop has ended.
func (m *mailbox) send(in node.Input) {
	select {
	case m.inbox <- in:
	case <-m.ended:
	}
}

// inLoop runs f in the loop and waits for it. After an error, f has not run. Once f has begun, ctx is ignored:
// otherwise the caller would report that nothing was done.
func (m *mailbox) inLoop(ctx context.Context, f func()) error {
	done := make(chan struct{})
	select {
	case m.requests <- func() { defer close(done); f() }:
		<-done
		return nil
	case <-m.ended:
		return errors.New("query the daemon: it is shutting down")
	case <-ctx.Done():
		return fmt.Errorf("query the daemon: %w", ctx.Err())
	}
}

// drain returns the queued events, so that many cost one decision.
func (m *mailbox) drain(first node.Input) []node.Input {
	events := []node.Input{first}
	for range batch {
		select {
		case in := <-m.inbox:
			events = append(events, in)
		default:
			return events
		}
	}
	return events
}

// loop is the only goroutine that touches the core.
func (d *Daemon) loop(ctx context.Context) error {
	tick := clock.Next(subsystem.TickInterval)
	timer := time.NewTimer(0)
	defer timer.Stop()
	done := ctx.Done()
	lastTick := d.host.SinceBoot()
	deadlock, stopDetector := d.abortOnDeadlock(ctx)
	defer stopDetector()
	onTick := func() {
		tick = clock.Next(subsystem.TickInterval)
		deadlock.reset(d.core.DeadlockLimit())
		lastTick = d.tick(lastTick)
	}
	// The core must learn of a stall before it decides anything else, because its view is stale.
	afterStall := func() {
		if lateness(lastTick, d.host.SinceBoot()) > stallLimit {
			onTick()
		}
	}
	// No output is applied before rested. Deferred says that one is waiting for that.
	rested, deferred := time.Duration(0), false
	d.apply()
	sdnotify.SetWatchdog(d.core.HangLimit())
	sdnotify.Notify("READY=1")
	for {
		wait := d.untilDeadline()
		if deferred {
			wait = 0
		}
		timer.Reset(max(wait, rested-d.host.SinceBoot()))
		select {
		case in := <-d.inbox:
			afterStall()
			events := d.drain(in)
			d.host.Step(events...)
			news := d.network.Observe(events)
			d.storage.Observe(events)
			d.view.observe(news, d.host.SinceBoot())
		case f := <-d.requests:
			afterStall()
			f()
		case <-timer.C:
			afterStall()
			d.host.Step(node.Tick{})
		case <-tick:
			onTick()
		case <-d.store.Notify():
			d.checkDisk()
		case <-done:
			done = nil
			d.beginStop()
		}
		select { // The select above picks at random, so a busy loop could pass over a due tick.
		case <-tick:
			onTick()
		default:
			afterStall()
		}
		began := d.host.SinceBoot()
		deferred = began < rested && !d.applier.Due(began)
		if deferred {
			continue
		}
		if exit := d.apply(); exit {
			return nil
		}
		rested = rest(began, d.host.SinceBoot())
	}
}

// rest returns when the next output may be applied, which leaves most of the time for events to accumulate. The cost
// of applying grows with the number of services, and after the loss of a node with 1,000 of them their echoes arrive
// one by one. An output that has waited for the disk is not deferred again.
func rest(began, ended time.Duration) time.Duration {
	return ended + min(restTimes*(ended-began), restMax)
}

// untilDeadline is how long the loop may sleep if no event arrives.
func (d *Daemon) untilDeadline() time.Duration {
	now := d.host.SinceBoot()
	wait := d.core.Deadline() - now
	if t := d.view.due; t > 0 {
		wait = min(wait, t-now)
	}
	return max(wait, 0)
}

// tick runs once a second, and returns the time.
func (d *Daemon) tick(last time.Duration) time.Duration {
	now := d.host.SinceBoot()
	if d.exit.stopping { // A database may need longer to stop than TimeoutStopSec=, and after a kill it would stay blocked.
		sdnotify.Notify("WATCHDOG=1\nEXTEND_TIMEOUT_USEC=30000000")
	} else {
		sdnotify.Notify("WATCHDOG=1")
	}
	d.noteStall(last, now)
	for _, s := range d.subsystems {
		s.Tick(now)
	}
	d.host.Step(node.Tick{}) // The core has no timer for a hold on a service that is not configured here, but shows it.
	d.checkDisk()
	d.syncAlarms()
	d.retryPending()
	d.advanceShutdown()
	return now
}

// lateness returns how far a tick is behind its schedule. A stall has lasted at least that long, and up to one
// TickInterval longer.
func lateness(lastTick, now time.Duration) time.Duration {
	return now - lastTick - subsystem.TickInterval
}

// noteStall records the lateness of a tick, and reports a stall to the log and the core.
func (d *Daemon) noteStall(lastTick, now time.Duration) {
	late := lateness(lastTick, now)
	d.longestStall = max(d.longestStall, late)
	if late <= stallLimit {
		return
	}
	d.lastStall = status.Stall{Began: lastTick, Ended: now}
	d.log.Warn("srrd or its host has stalled", "took", late.Round(time.Millisecond), "tolerance", d.config.Load().Tolerance)
	d.host.Step(node.Paused{For: late})
}

// checkDisk reports the state of paths.state to the core. A hung disk reports nothing by itself.
func (d *Daemon) checkDisk() {
	s := d.store.Status()
	if s.Err == nil && !s.PendingSince.IsZero() && time.Since(s.PendingSince) > diskHangAfter+d.config.Load().Tolerance {
		s.Err = fmt.Errorf("the disk has not responded since %s", s.PendingSince.Format(time.TimeOnly))
	}
	if text := subsystem.ErrorText(s.Err); text != d.diskFault {
		d.diskFault = text
		d.host.Step(node.Durable{Err: s.Err})
	}
}
