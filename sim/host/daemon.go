package host

import (
	"fmt"
	"net/netip"
	"slices"
	"time"

	"srr/internal/lease"
	"srr/internal/node"
	"srr/internal/node/apply"
	"srr/internal/service"
)

// daemon models one srrd process after internal/daemon: its event loop and its components.
type daemon struct {
	host   *Host
	life   int
	core   *node.Node // nil until the probes have ended
	newer  bool
	medium *ospfMedium
	runner *runner
	checks *checks
	probes *probes
	drains map[service.Unit][]netip.Addr // of the last output
	voter  *lease.Voter                  // nil: it does not vote
	// unwritten has the voter's saves that are not durable yet.
	unwritten []lease.Save
	leases    *leases // nil: nothing here is strict
	reporter  reporter

	beganAt   time.Duration // boot time
	inbox     []node.Input
	taken     []node.Input // the previous inbox, reused as a buffer
	turning   bool         // a turn of the loop is scheduled
	frozen    bool         // SIGSTOP
	deferred  []func()     // events that came due while frozen
	stalled   bool         // nothing is renewed
	stalls    int
	beatBase  time.Duration // of the heartbeat's ticker; the last beat while it is stalled
	wakeAt    time.Duration // when a turn is scheduled for a deadline
	fuse      int           // effects until it crashes; 0: none
	detaching bool
	detachAt  time.Duration

	applier   *apply.Applier
	routed    levels // the output that the routes reflect
	checked   uint64 // the output that the checks reflect
	known     map[string]node.Route
	withdrawn map[string]time.Duration
	holdUntil time.Duration
	undurable bool // a write is pending
}

// levels identify the wanted routes and the kernel state at the last apply. While both are unchanged there is nothing
// to do.
type levels struct {
	wanted uint64 // Output.Shown
	kernel uint64 // Host.routeChanges
}

// restartAfter is the unit's RestartSec plus the start-up time.
const restartAfter = 100 * time.Millisecond

// StartDaemon starts srrd, which first probes for running services.
func (h *Host) StartDaemon() {
	if !h.on || h.daemon != nil {
		return
	}
	h.masked = false
	h.lives++
	d := &daemon{
		host: h, life: h.lives, newer: h.newer, beatBase: h.now(),
		known: map[string]node.Route{}, withdrawn: map[string]time.Duration{}, wakeAt: -1,
	}
	d.medium, d.runner, d.checks = newMedium(d), newRunner(d), newChecks(d)
	d.probes = &probes{d: d, jobs: map[string]*probeJob{}}
	h.daemon = d
	h.startVoter()
	saved, err := node.Decode(h.disk.values)
	if err != nil {
		h.emit(Effect{Kind: Broken, Text: err.Error()})
	}
	found := h.probe(saved)
	d.after(h.env.between(20*time.Millisecond, 150*time.Millisecond), func() { d.begin(saved, found) })
}

// probe finds the running services and the announced addresses.
func (h *Host) probe(saved map[string]node.Saved) map[string]node.Found {
	found := map[string]node.Found{}
	for i := range h.services {
		s := &h.services[i]
		f := node.Found{Running: h.exists(s.Name), Text: "processes"}
		if h.routes[s.Name].announced {
			f.Announced = s.Addresses
		}
		if f.Running || len(f.Announced) > 0 {
			found[s.Name] = f
		}
	}
	return found
}

func (d *daemon) begin(saved map[string]node.Saved, found map[string]node.Found) {
	h := d.host
	h.emit(Effect{Kind: DaemonBegan})
	d.guarded(func() {
		o := d.options()
		o.Saved, o.Found = saved, found
		d.core = node.New(d.now(), o)
		d.applier = apply.New(d.core, world{d})
		d.beganAt = d.now().Boot
		d.startLeases()
	})
	d.beatBase = h.now()
	h.inheritRoutes()
	d.routeAgain()
	d.medium.dial()
	d.startReports()
	d.turn()
}

func (d *daemon) options() node.Options {
	h := d.host
	o := node.Options{
		Cluster: h.env.Cluster, Name: h.Name, RouterID: h.ID, Boot: h.bootID(),
		Seed: uint64(h.ID)*7919 + uint64(d.life)*104729, Software: "sim",
		Services: slices.Clone(h.services), AloneAfter: h.config.AloneAfter, StartCutOff: h.config.StartCutOff,
		Tolerance: h.env.Tolerance, Lease: h.env.Lease(), TerseHints: true,
	}
	if h.env.Audit {
		o.Audit = func(finding string) { h.emit(Effect{Kind: Broken, Text: "the core fails its audit " + finding}) }
	}
	return o
}

func (d *daemon) reload() {
	if d.core != nil {
		d.routeAgain()
		d.ask(func() { d.core.Reconfigure(d.now(), d.options()) })
	}
}

// now returns the host's local time.
func (d *daemon) now() node.Now {
	t := d.host.now()
	return node.Now{Boot: d.host.clock.bootTime(t), Wall: d.host.clock.wallTime(t)}
}

func (d *daemon) alive() bool { return d.host.daemon == d }

// after schedules do within this process. A frozen daemon runs it when it is thawed.
func (d *daemon) after(t time.Duration, do func()) { d.host.afterIn(d, t, do) }

// Freeze suspends the process, as SIGSTOP does, or resumes it. Systemd's watchdog kills it unless it resumes in time.
func (h *Host) Freeze(frozen bool) {
	d := h.daemon
	if d == nil || d.frozen == frozen {
		return
	}
	d.frozen = frozen
	if frozen {
		d.stall()
		return
	}
	d.endStall()
	due := d.deferred
	d.deferred = nil
	for _, do := range due {
		d.after(0, func() { d.unfrozen(do) })
	}
}

// lastBeat returns the time of the last heartbeat, which renews everything once a second while the loop runs.
func (d *daemon) lastBeat(now time.Duration) time.Duration {
	if d.stalled {
		return d.beatBase
	}
	return d.beatBase + (now-d.beatBase)/heartbeat*heartbeat
}

// stall stops all renewals. The last heartbeat has reset systemd's watchdog and renewed the addresses.
func (d *daemon) stall() {
	if d.stalled {
		return
	}
	d.beatBase, d.stalled = d.lastBeat(d.host.now()), true
	d.stalls++
	stall := d.stalls
	d.host.expireAfter(d.beatBase, 0)
	d.after(d.beatBase+d.watchdogAfter()-d.host.now(), func() {
		if d.stalled && d.stalls == stall {
			d.host.end(endedByWatchdog)
		}
	})
}

const (
	endedByWatchdog = "systemd's watchdog ended it"
	startTimeout    = 90 * time.Second // the unit's TimeoutStartSec
)

// watchdogAfter is the true time after the last heartbeat at which systemd's watchdog fires.
func (d *daemon) watchdogAfter() time.Duration {
	if d.core == nil { // it is still starting
		return startTimeout
	}
	return d.host.clock.lasts(d.core.HangLimit())
}

// endStall is the first heartbeat after a stall.
func (d *daemon) endStall() {
	if !d.stalled || d.frozen {
		return
	}
	d.stalled = false
	d.beat(d.beatBase)
}

// beat is a late heartbeat.
func (d *daemon) beat(last time.Duration) {
	d.beatBase = d.host.now()
	d.host.renew()
	d.routeAgain()
	if late := d.host.clock.measures(d.host.now()-last) - heartbeat; late > time.Second {
		d.inbox = slices.Insert(d.inbox, 0, node.Input(node.Paused{For: late}))
	}
	d.turnSoon()
}

// routesDueAtBeat schedules a retry of the routes at the next heartbeat, since no event signals that the kernel accepts
// an address again. Heartbeats without an effect are not simulated.
func (d *daemon) routesDueAtBeat() {
	if d.stalled {
		return // the heartbeat that ends the stall retries
	}
	now := d.host.now()
	d.after(d.lastBeat(now)+heartbeat-now, func() {
		d.routeAgain()
		d.turn()
	})
}

// routeAgain makes the next turn reapply the addresses. A starting daemon does so anyway.
func (d *daemon) routeAgain() {
	if d.applier != nil {
		d.applier.RouteAgain()
	}
}

// resumed is called after a pause of the whole host. If its clocks were paused too, the daemon cannot notice it.
func (d *daemon) resumed(since time.Duration, clocksStoodStill bool) {
	now := d.host.now()
	switch last := d.lastBeat(since); {
	case clocksStoodStill:
		d.beatBase = last + now - since
		d.wakeAt = -1
		d.turnSoon()
	case d.stalled: // it is frozen, and its timers are set
	case now-last >= d.watchdogAfter() && d.host.env.Random.IntN(2) == 0: // systemd and srrd wake up together
		d.beatBase, d.stalled = last, true
		d.host.expireAfter(last, 0)
		d.host.end(endedByWatchdog)
	default:
		d.host.expireAfter(last, 0)
		d.beat(last)
	}
}

// send queues an input for the loop.
func (d *daemon) send(in node.Input) {
	if d.alive() {
		d.inbox = append(d.inbox, in)
		d.turnSoon()
	}
}

// turnSoon schedules a turn of the loop, which consumes all inputs queued by then.
func (d *daemon) turnSoon() {
	if d.turning {
		return
	}
	d.turning = true
	d.after(d.host.env.between(20*time.Microsecond, 300*time.Microsecond), func() {
		d.turning = false
		d.turn()
	})
}

// turn feeds the queued inputs to the core and applies its output.
func (d *daemon) turn() {
	if d.core == nil || d.frozen {
		return
	}
	d.guarded(func() {
		inbox := d.inbox
		d.inbox = d.taken
		d.core.Step(d.now(), inbox...)
		clear(inbox)
		d.taken = inbox[:0]
		d.apply()
	})
}

// guarded turns a panic of the code under test into an effect. A process that crashes between two effects does nothing
// more.
func (d *daemon) guarded(do func()) {
	defer func() {
		if p := recover(); p != nil && p != any(crashed{}) {
			d.host.emit(Effect{Kind: Broken, Text: fmt.Sprint(p)})
			d.host.end("panic")
		}
	}()
	do()
}

// schedule schedules a turn for the core's next deadline.
func (d *daemon) schedule() {
	if d.core == nil || !d.alive() {
		return
	}
	h := d.host
	at := d.core.Deadline()
	if at > d.now().Boot+1000*time.Hour {
		at = -1
	} else {
		at = max(h.clock.when(at), h.now())
	}
	if d.holdUntil > h.now() && (at < 0 || d.holdUntil < at) {
		at = d.holdUntil
	}
	if at < 0 || d.wakeAt >= h.now() && d.wakeAt <= at {
		return
	}
	d.wakeAt = at
	d.after(at-h.now(), func() {
		if d.wakeAt == at {
			d.wakeAt = -1
			d.turn()
		}
	})
}

// ask runs an operator's request in the loop.
func (d *daemon) ask(do func()) {
	d.guarded(func() {
		do()
		d.apply()
	})
}

// Do executes an operator's command.
func (h *Host) Do(c node.Command) (string, error) {
	if !h.Awake() {
		return "", fmt.Errorf("srrd on %s does not answer", h.Name)
	}
	d := h.daemon
	var reply string
	var err error
	d.ask(func() {
		reply, err = d.core.Command(d.now(), c)
		d.detaching = d.detaching || c.Verb == node.Detach && err == nil
	})
	return reply, err
}

// Wall reads the host's wall clock.
func (h *Host) Wall() time.Time { return h.clock.wallTime(h.now()) }

// Now returns the host's local time.
func (h *Host) Now() node.Now {
	return node.Now{Boot: h.clock.bootTime(h.now()), Wall: h.Wall()}
}

// Kill kills srrd. Systemd restarts it after back; never if that is negative.
func (h *Host) Kill(back time.Duration) {
	if h.daemon == nil {
		return
	}
	h.dropDaemon("killed")
	h.comeBack(back)
}

// CrashAfter makes srrd crash just before its n-th side effect from now on.
func (h *Host) CrashAfter(n int) {
	if h.daemon != nil {
		h.daemon.fuse = n
	}
}

// Upgrade selects the version of the next srrd.
func (h *Host) Upgrade(newer bool) { h.newer = newer }

// end terminates srrd on its own initiative or the kernel's. Systemd restarts it.
func (h *Host) end(how string) {
	h.dropDaemon(how)
	h.comeBack(restartAfter)
}

func (h *Host) comeBack(after time.Duration) {
	h.masked = after < 0
	if h.masked {
		return
	}
	lives := h.lives
	h.after(after, func() {
		if h.lives == lives && !h.masked {
			h.StartDaemon()
		}
	})
}

// dropDaemon terminates srrd: its addresses expire, and ospfd flushes its records.
func (h *Host) dropDaemon(how string) {
	d := h.daemon
	if d == nil {
		return
	}
	if !d.stalled {
		h.expireAfter(d.lastBeat(h.now()), 0)
	}
	h.gone(d, how)
}

// gone is the cleanup common to every termination of srrd.
func (h *Host) gone(d *daemon, how string) {
	h.daemon = nil
	h.disk.lose(false)
	d.medium.close()
	h.emit(Effect{Kind: DaemonEnded, Text: how})
}
