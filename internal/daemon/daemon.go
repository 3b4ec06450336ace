// Package daemon wires srrd: it owns the core, feeds it what the medium, the
// agents, the checks, the routing driver and operators report, and applies what
// it decides.
package daemon

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/netip"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"srr/internal/agent"
	"srr/internal/agent/preflight"
	"srr/internal/agent/process"
	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/checking"
	"srr/internal/config"
	"srr/internal/console"
	"srr/internal/daemon/availability"
	"srr/internal/discovery"
	ospfmedium "srr/internal/discovery/ospf"
	"srr/internal/frr/vty"
	"srr/internal/identity"
	"srr/internal/identity/certsync"
	"srr/internal/journal"
	"srr/internal/lease/witness"
	"srr/internal/mirror/server"
	"srr/internal/node"
	"srr/internal/node/apply"
	"srr/internal/notify"
	"srr/internal/routing"
	"srr/internal/routing/address"
	"srr/internal/routing/frr"
	"srr/internal/routing/hostroute"
	"srr/internal/routing/lan"
)

// Options are what main knows.
type Options struct {
	Config   string // path of the main configuration file
	Software string // version
	Log      *slog.Logger
	// HelperFlags have helpers that log do it as Log does.
	HelperFlags []string
}

// Daemon is one srrd. Its loop owns the core and everything that is not safe
// for concurrent use; everybody else sends to it.
type Daemon struct {
	opt  Options
	log  *slog.Logger
	boot discovery.BootID
	seed uint64

	cfg      *config.Config
	byName   map[string]*config.Service
	inOrder  []*config.Service // as they are to start when many may: by priority
	pending  *pending          // what of the file is not in force
	mistakes config.Problems   // of the last file that was read, if it could not be used
	edits    edits
	rechecks map[*config.Missing]*recheck
	// stamp is that of the files before they were read at the start.
	stamp uint64
	// changing is held from reading the configuration, or from checking what will be written
	// to it, until that is in force.
	changing sync.Mutex

	core        *node.Node
	store       *journal.Store
	roster      *rosterFile
	events      *journal.Log
	auditor     auditor
	startTiming startTiming
	medium      discovery.Medium
	peers       []config.Peer // with whom it talks directly
	direct      bool          // they are the medium, and ospfd is not
	identity    *identity.Store
	leases      *leases        // nil: nothing is strict here
	voter       *witness.Voter // nil: this node does not vote
	mirrors     *server.Client // disks that follow their services
	mirroring   mirroring
	apiOpen     error // why ospfd's API could not be closed again; nil: it is
	lsdb        *browser
	routes      routing.Announcer
	lan         *lan.Announcer               // the same
	hostRoutes  *hostroute.Announcer         // behind it
	ospf        *frr.Announcer               // behind that; nil: there is no ospfd
	present     func() ([]netip.Addr, error) // what the last srrd has left announced
	driver      *address.Driver              // at the end of all announcers
	taken       takenAway
	vty         *vty.Client
	agents      *agents
	runner      *agent.Runner
	checks      *checking.Scheduler
	checkers    checkerSet
	preflight   *preflight.Runner
	results     results
	checkRuns   checkRuns
	weighing    weighing
	hooked      hooked
	echoSockets checking.EchoSockets
	around      around
	pings       pings
	alarms      alarms
	server      *apiserver.Server
	console     *console.Server  // nil: there is none
	consoleID   *consoleIdentity // nil without a console
	certs       *certsync.Syncer
	notices     *notify.Notifier
	meter       *availability.Meter
	listen      net.Listener

	inbox    chan node.Input
	requests chan func()
	ended    chan struct{} // closes when the loop has ended
	closers  closers

	applier   *apply.Applier
	applied   applied
	snapshot  atomic.Pointer[api.Snapshot]
	view      publisher
	switching bool // the reload in progress takes over from keepalived
	detaching bool
	shutdown  bool // an operator asked for the end, or the host goes down: nobody is to start it again
	stopping  bool // somebody else did
}

// inboxSize is how many facts may wait; whoever sends more waits.
const inboxSize = 4096

// New reads the configuration and the state of the last run, looks for what it
// left, and opens everything. It starts and stops nothing.
func New(ctx context.Context, opt Options) (_ *Daemon, err error) {
	d := &Daemon{
		opt: opt, log: opt.Log, seed: rand.Uint64(), pings: newPings(),
		inbox: make(chan node.Input, inboxSize), requests: make(chan func()), ended: make(chan struct{}),
	}
	defer func() {
		if err != nil {
			d.closers.close(d.log)
		}
	}()
	if d.boot, err = bootID(); err != nil {
		return nil, err
	}
	if err := d.openConfig(Prober{}); err != nil {
		return nil, err
	}
	if d.cfg.Witness() {
		return nil, &OnlyVotes{d.cfg}
	}
	d.openIdentity()
	d.certs = d.newCertSync()
	if err := canSign(d.cfg, d.identity); err != nil {
		return nil, &ConfigError{Path: opt.Config, Err: err}
	}
	if err := d.takeOver(ctx); err != nil {
		return nil, err
	}
	if err := d.closeAPI(ctx); err != nil {
		return nil, err
	}
	if err := d.openDrivers(); err != nil {
		return nil, err
	}
	return d, d.openCore(ctx)
}

// takeOver makes sure that this is the only srrd of its run directory.
func (d *Daemon) takeOver(ctx context.Context) (err error) {
	if err := ownDirectories(d.cfg.Paths.Run, d.cfg.Paths.State); err != nil {
		return err
	}
	host := &process.Host{RunDir: filepath.Join(d.cfg.Paths.Run, "services")}
	host.Trim() // nobody did while no srrd ran, and what follows needs room
	d.agents = newAgents(host, d.log)
	d.agents.cluster, d.agents.stateDir = cluster{d, cmp.Or(d.cfg.Name, d.cfg.RouterID.String())}, d.cfg.Paths.State
	socket := filepath.Join(d.cfg.Paths.Run, "srrd.sock")
	d.listen, err = listen(ctx, socket, filepath.Join(d.cfg.Paths.Run, "srrd.pid"), d.log)
	if err != nil {
		return err
	}
	d.closers.add("socket", d.listen.Close)
	return nil
}

func (d *Daemon) openDrivers() (err error) {
	addresses, err := address.Open(address.Options{})
	if err != nil {
		return fmt.Errorf("open the routing driver: %w", err)
	}
	d.closers.add("systemd", d.agents.unit.close)
	groups, err := d.agents.unit.groups(d.cfg.Paths.Cgroup)
	if err != nil {
		return fmt.Errorf("open the control groups of services: %w", err)
	}
	d.closers.add("cgroup", groups.Close)
	groups.Log = d.log
	d.agents.host.Groups = groups
	d.runner = agent.NewRunner(d.agents.toCall, d.agentEvent)
	d.checks = checking.NewScheduler(d.seed, d.checked)
	d.closers.add("sockets of checks", d.echoSockets.Close)
	d.vty = vty.New(vty.Options{RunDir: d.cfg.Routing.VTY})
	d.lsdb = newBrowser(d.cfg, d.vty, newSigners(d.identity), d.log)
	if d.peers, d.direct = d.cfg.Peers, d.cfg.Direct; d.direct {
		d.medium = d.openPeers()
	} else {
		d.medium = ospfmedium.New(ospfmedium.Options{
			Cluster: d.cfg.Cluster, RouterID: d.cfg.RouterID, Address: d.cfg.Medium.OSPFAPI,
			OpaqueType: d.cfg.Medium.OpaqueType, Signatures: d.signatures(d.cfg), Log: d.log,
		})
	}
	d.openAnnouncer(addresses)
	d.present, d.driver = addresses.Present, addresses
	return nil
}

// openCore restores what was saved, probes what runs, and creates the core.
func (d *Daemon) openCore(ctx context.Context) error {
	store, state, err := journal.Open(d.cfg.Paths.State, d.log)
	if err != nil {
		return fmt.Errorf("open the state: %w", err)
	}
	d.store = store
	d.closers.addContext("state", store.Close)
	if d.events, err = journal.OpenLog(filepath.Join(d.cfg.Paths.State, "events"), journal.LogOptions{Log: d.log}); err != nil {
		return fmt.Errorf("open the journal: %w", err)
	}
	d.closers.addContext("journal", d.events.Close)
	d.auditor.trail = journal.OpenTrail(filepath.Join(d.cfg.Paths.State, "commands"), d.log)
	d.closers.addContext("trail of commands", d.auditor.trail.Close)
	d.openRoster()
	saved, err := node.Decode(state.Values)
	if err != nil {
		d.log.Error("a saved value is ignored", "err", err)
	}
	d.openMirrors()
	d.closers.add("mirrors", d.mirroring.end)
	commit, err := d.prepare(d.cfg.Services)
	if err != nil {
		return err
	}
	commit()
	d.preflight = preflight.New(d.log)
	d.closers.add("preflight", d.preflight.Close)
	d.planPreflight()
	if state.Damaged > 0 {
		d.log.Error("the saved state was damaged; recorded failures, claims and operator stops may be outdated or lost", "path", d.cfg.Paths.State)
	}
	fenced, err := d.openFence()
	if err != nil {
		return err
	}
	found := d.probe(ctx, saved)
	o := d.options()
	o.Saved, o.Found = saved, found
	d.newCore(o)
	if err := d.openLeases(fenced); err != nil {
		return err
	}
	d.server = apiserver.New(&backend{d}, &inspector{d}, d.log)
	d.server.SetSimulator(&simulator{d})
	d.server.SetHost(&host{d})
	d.server.SetQuorumAdmin(electorate{d})
	d.server.Audit = d.audit
	d.openConsole()
	d.openNotices()
	d.openHooks()
	return d.openMeter()
}

// newCore makes the core, and who applies what it wants.
func (d *Daemon) newCore(o node.Options) {
	d.core = node.New(d.now(), o)
	d.applier = apply.New(d.core, world{d})
}

// options are what the configuration makes of this node.
func (d *Daemon) options() node.Options {
	return node.Options{
		Cluster: d.cfg.Cluster, Name: d.cfg.Name, RouterID: d.cfg.RouterID, Boot: d.boot,
		Seed: d.seed, Software: d.opt.Software, Console: d.cfg.Console.Advertised, Services: specs(d.cfg),
		AloneAfter: d.cfg.Join.AloneAfter, StartCutOff: d.cfg.Join.StartWhenCutOff,
		ParallelStarts: d.cfg.ParallelStarts, LeaveGrace: d.cfg.LeaveGrace, DetachFor: d.cfg.DetachFor,
		Awaited: d.awaited(), Direct: d.cfg.Direct,
	}
}

// ErrShutdown is what Run returns after an operator's shutdown, and when the host goes down:
// the daemon is not to be started again by itself.
var ErrShutdown = fmt.Errorf("shut down by an operator, or with the host")

// Run serves until ctx ends, which hands everything over, or until an operator
// shuts down or detaches. It returns after everything is closed.
func (d *Daemon) Run(ctx context.Context) error {
	defer d.closers.close(d.log)
	background, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	// The last notices may take seconds. What is left running by a detach keeps its lease meanwhile.
	leasing, cancelLeases := context.WithCancel(context.WithoutCancel(ctx))
	defer cancelLeases()
	d.beginEvidence()
	d.publish()
	go preflight.Report(background, d.send)
	if d.peers != nil && !d.direct {
		go d.openPeers().RunPKI(background, func(why string) { d.listenFault("peers", why) })
	}
	go d.serve(background)
	answered := make(chan struct{})
	go func() {
		defer close(answered)
		d.runConsole(background, d.cfg.Console.Listen.String())
	}()
	flooded := make(chan struct{})
	go func() {
		defer close(flooded)
		d.runMedium(background)
	}()
	go d.agents.host.TrimWhile(background)
	go d.awaitShutdown(background)
	if d.ospf != nil {
		go d.lsdb.run(background)
	}
	go d.routes.Run(background, func() { d.inLoopSoon(d.applier.RouteAgain) })
	go d.identity.Run(background)
	go d.watchEdits(background, editWatch{parsed: d.stamp})
	go d.watchMissing(background)
	go d.keepAPIClosed(background, d.cfg.Medium) // of which port and filter stay as they are
	go d.certs.Run(background)
	go d.tellOfSessions(background)
	if d.voter != nil {
		go d.voter.Run(leasing)
		go d.watchVotePort(background)
	}
	if d.leases != nil {
		go d.leases.run(leasing)
	}
	told, measured := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(told)
		d.notices.Run(background)
	}()
	go func() {
		defer close(measured)
		d.meter.Run(background)
	}()
	err := d.loop(ctx)
	close(d.ended)
	if !d.detaching { // then the next one is to come soon, whatever this one waits for
		tellSystemd("STOPPING=1") // nobody feeds its watchdog any more
	}
	go d.discard(leasing)
	d.release()
	cancel()
	for _, last := range []struct {
		done chan struct{}
		most time.Duration
	}{
		{answered, lastAnswer}, // who has ended srrd by the console gets an answer, and the console ends with srrd
		{flooded, lastWords},   // peers hear that srrd is detached, or has let go
		{told, lastNotices},    // two seconds as a rule, unless a file that a sink needs is on a disk that hangs
		{measured, lastSums},   // unless the disk does not answer
	} {
		select {
		case <-last.done:
		case <-time.After(last.most):
		}
	}
	if err == nil && d.shutdown {
		return ErrShutdown
	}
	return err
}

// lastAnswer bounds how long the console has for what it is answering when srrd ends.
const lastAnswer = time.Second

// lastWords bounds how long the medium has for what was said last.
const lastWords = 300 * time.Millisecond

// detachWait is how long a daemon that detaches waits for primitives under way: less
// than systemd's watchdog, which nobody feeds by then.
const detachWait = 3 * time.Second

// release ends what acts on the world. Nobody renews addresses any more, and a call
// that hangs takes longer to end than they live, so those that are to stay get their
// lifetime first. Otherwise they go last, after all that still serves.
func (d *Daemon) release() {
	if d.detaching {
		if err := d.routes.Close(d.cfg.DetachFor); err != nil {
			d.log.Warn("some addresses could not be preserved for the next srrd", "err", err)
		}
		d.runner.Detach(detachWait)
	} else {
		d.runner.Close()
	}
	d.checks.Close()
	d.weighing.scheduler.Close()
	if !d.detaching {
		if err := d.routes.Close(0); err != nil {
			d.log.Warn("routes were not all removed", "err", err)
		}
	}
}

// discard takes facts that nobody wants any more, so that nobody hangs.
func (d *Daemon) discard(ctx context.Context) {
	for {
		select {
		case <-d.inbox:
		case <-ctx.Done():
			return
		}
	}
}

func (d *Daemon) serve(ctx context.Context) {
	if err := d.server.Serve(ctx, d.listen); err != nil {
		d.log.Error("the API server stopped", "err", err)
	}
}

func (d *Daemon) runMedium(ctx context.Context) {
	err := d.medium.Run(ctx, d.mediumEvent)
	if err != nil && ctx.Err() == nil {
		d.log.Error("the medium failed permanently", "err", err)
		d.send(node.Medium{Event: discovery.Refused{Err: err}})
	}
}

// mediumEvent hands what the medium observed to the loop. Each time that ospfd
// comes up, it must be told again to announce our addresses.
func (d *Daemon) mediumEvent(e discovery.Event) {
	d.send(node.Medium{Event: e})
	switch e := e.(type) {
	case discovery.Polled:
		d.lsdb.untold.Store(e.Err != nil)
	case discovery.Up:
		d.ospf.OSPFdStarted()
		d.inLoopSoon(d.applier.RouteAgain)
	case discovery.Down:
		d.ospf.OSPFdStopped()
	case discovery.Reachable:
		d.lan.Repeat()
	case discovery.Seen:
		if i := e.Record.Instance; i != nil && i.Flags.Has(discovery.OnLAN) && !i.Flags.Has(discovery.Announced) {
			d.lan.Reclaim(i.Addresses)
		}
	}
}

// send hands a fact to the loop. It waits if the loop is behind.
func (d *Daemon) send(in node.Input) { d.inbox <- in }

func (d *Daemon) now() node.Now { return node.Now{Boot: bootTime(), Wall: time.Now()} }

// inLoopSoon hands f to the loop, unless that has ended.
func (d *Daemon) inLoopSoon(f func()) {
	select {
	case d.requests <- f:
	case <-d.ended:
	}
}
