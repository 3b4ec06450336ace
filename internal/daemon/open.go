package daemon

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"path/filepath"
	"time"

	"srr/internal/agent/process"
	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/config"
	"srr/internal/console/backend"
	"srr/internal/daemon/comparison"
	"srr/internal/daemon/fencing"
	"srr/internal/daemon/network"
	"srr/internal/daemon/notices"
	"srr/internal/daemon/pki"
	"srr/internal/daemon/quorum"
	"srr/internal/daemon/reboots"
	"srr/internal/daemon/services"
	"srr/internal/daemon/shared"
	"srr/internal/daemon/storage"
	"srr/internal/daemon/subsystem"
	"srr/internal/daemon/webconsole"
	"srr/internal/daemon/witnesses"
	"srr/internal/doctor/hostcheck"
	"srr/internal/journal"
	"srr/internal/lease"
	"srr/internal/node"
	"srr/internal/node/apply"
	"srr/internal/status/availability"
)

// New reads the configuration and the saved state, opens the subsystems, and probes for running services.
// It starts and stops no service.
func New(ctx context.Context, opt Options) (_ *Daemon, err error) {
	d := &Daemon{opt: opt, log: opt.Log, mailbox: newMailbox()}
	d.host = subsystem.Host{Loop: loopView{d}, Platform: opt.Platform, Log: d.log, ConfigPath: opt.Config, Software: opt.Software, HelperFlags: opt.HelperFlags, Seed: rand.Uint64()}
	defer func() {
		if err != nil {
			close(d.ended)
			d.closers.close(d.log)
		}
	}()
	d.host.Boot, err = d.host.BootID()
	if err != nil {
		return nil, err
	}
	d.facts = opt.InspectKernel.Facts(ctx, hostcheck.Needs{})
	if err := d.openConfig(); err != nil {
		return nil, err
	}
	c := d.config.Load().Config
	if c.Witness() {
		return nil, &WitnessConfig{c}
	}
	if err := checkKernel(d.facts, c); err != nil {
		return nil, err
	}
	go d.logPlatform(ctx, c)
	d.pki = pki.New(d.host, func() []lease.Member { return d.quorum.Voters() })
	if err := pki.CanSign(c, d.pki.Store()); err != nil {
		return nil, &ConfigError{Path: opt.Config, Err: err}
	}
	processes, err := d.lockRunDir(ctx, c)
	if err != nil {
		return nil, err
	}
	saved, err := d.openState(c)
	if err != nil {
		return nil, err
	}
	if err := checkLeftServices(c, saved, d.host.Boot); err != nil {
		return nil, err
	}
	if err := d.openSubsystems(ctx, c, processes); err != nil {
		return nil, err
	}
	return d, d.openCore(ctx, c, saved)
}

// lockRunDir makes sure that this is the only srrd of its run directory.
func (d *Daemon) lockRunDir(ctx context.Context, c *config.Config) (_ *process.Host, err error) {
	if err := ownDirectories(c.Paths.Run, c.Paths.State); err != nil {
		return nil, err
	}
	processes := &process.Host{RunDir: filepath.Join(c.Paths.Run, "services")}
	processes.Trim() // Output files have grown while no srrd ran, and the following needs room.
	d.listener, err = listen(ctx, d.host.ListenAPI, filepath.Join(c.Paths.Run, "srrd.sock"), filepath.Join(c.Paths.Run, "srrd.pid"), d.log)
	if err != nil {
		return nil, err
	}
	d.closers.add("socket", d.listener.Close)
	return processes, nil
}

// openState opens the files in paths.state, and returns the core's saved state.
func (d *Daemon) openState(c *config.Config) (_ map[string]node.Saved, err error) {
	spillPath := filepath.Join(c.Paths.Run, "unsaved-state.json")
	store, state, err := journal.OpenWithSpill(c.Paths.State, spillPath, d.log, d.host.StateDisk)
	if err != nil {
		return nil, fmt.Errorf("open the state: %w", err)
	}
	d.store = store
	d.closers.addContext("state", store.Close)
	d.events, err = journal.OpenLog(filepath.Join(c.Paths.State, "events"), journal.LogOptions{Log: d.log})
	if err != nil {
		return nil, fmt.Errorf("open the journal: %w", err)
	}
	d.closers.addContext("journal", d.events.Close)
	d.auditor.trail = journal.OpenTrail(filepath.Join(c.Paths.State, "commands"), d.log)
	d.closers.addContext("trail of commands", d.auditor.trail.Close)
	d.openRoster()
	d.openInterruptions(c.Paths.State)
	saved, err := node.Decode(state.Values)
	if err != nil {
		d.log.Error("a saved value is ignored", "err", err)
	}
	if state.Damaged > 0 {
		d.log.Error("the saved state was damaged; recorded failures, claims and operator stops may be outdated or lost", "path", c.Paths.State)
	}
	d.meter, err = availability.Open(filepath.Join(c.Paths.State, "availability"), func() api.Snapshot { return *d.snapshot.Load() }, d.log)
	return saved, err
}

// openSubsystems is the wiring. A new subsystem is one more line in the list at its end.
func (d *Daemon) openSubsystems(ctx context.Context, c *config.Config, processes *process.Host) (err error) {
	peerPort := http.NewServeMux()
	store := d.pki.Store()
	d.pki.Register(peerPort)

	d.network, err = network.New(ctx, d.host, network.Options{
		Identity: store, PeerHandler: peerPort, RouteAgain: func() { d.applier.RouteAgain() }, Inspect: d.opt.Inspect,
		Confirmed:    func() { d.view.confirm(d.host.SinceBoot()) },
		NetworkCheck: services.NetworkCheck,
	})
	d.closers.addContext("network", func(ctx context.Context) error { return d.network.Close(ctx, d.exit.detach) })
	if err != nil {
		return err
	}
	d.closers.add("systemd", d.host.Systemd.Close)
	processes.Groups, err = d.openGroups(c)
	if err != nil {
		return fmt.Errorf("open the control groups of services: %w", err)
	}
	processes.Groups.Log = d.log
	d.closers.add("cgroup", processes.Groups.Close)

	d.quorum = quorum.New(d.host, quorum.Options{
		TestPath: d.network.TestPath, Confined: d.facts.IsConfined(),
		Identity: store, Groups: processes.Groups, Disk: d.store.Status,
	})
	d.closers.addContext("quorum", d.quorum.Close)
	d.fencing = fencing.New(d.host, d.quorum)
	d.storage = storage.New(d.host, storage.Options{Identity: store, Quorum: d.quorum, Execute: d.execute})
	d.closers.add("mirrors", d.storage.Close)
	d.services = services.New(d.host, services.Options{
		Processes: processes, Mirrors: d.storage.Client(), Addresses: d.network, Leases: d.quorum, Facts: d.facts,
	})
	d.closers.addContext("services", d.services.Close)
	d.notices = notices.New(d.host)
	d.notices.Observe(d.opt.OnNotice)
	d.shared = shared.New(d.host, shared.Options{Daemon: sharedDaemon{&apiBackend{d}}, Admin: admin{d.quorum, d.storage, d.fencing}, Identity: store, Prober: d.prober()})
	d.shared.Register(peerPort)
	d.pki.SetAdmit(d.shared.Admit)
	d.witnesses = witnesses.New(d.host, witnesses.Options{Identity: store, Directory: d.pki.Directory, Probes: d.network})
	d.reboots = reboots.New(d.host, c.Paths.State, d.witnesses.BootOf)
	d.closers.addContext("reboots", d.reboots.Close)
	d.comparison = comparison.New(d.host, comparison.Options{
		Identity: store, Directory: d.pki.Directory, Agent: d.services.Agent,
	})
	d.comparison.Register(peerPort)
	d.openAPI()
	peerPort.Handle(apiserver.RelayPrefix+"/", d.server.Relayed())

	d.subsystems = []runner{
		{d.network, 300 * time.Millisecond}, // The peers learn that srrd has detached, or released its services.
		{d.services, 0},
		{d.quorum, 0},
		{d.fencing, 0},
		{d.storage, 0},
		{d.pki, 0},
		{d.witnesses, 0},
		{d.reboots, 0},
		{d.comparison, 0},
		{d.shared, time.Second},
		{d.newConsole(c, peerPort), time.Second}, // A user who has stopped srrd in the console gets a response.
		{d.notices, 4 * time.Second},             // It takes two seconds, unless a sink reads from a hung disk.
	}
	for _, extension := range d.opt.Extensions {
		d.subsystems = append(d.subsystems, runner{extension(d.host, d.network), time.Second})
	}
	return nil
}

func (d *Daemon) openAPI() {
	b := &apiBackend{d}
	d.server = apiserver.New(b, b, d.log)
	d.server.SetSimulator(&simulator{d})
	d.server.SetHost(b)
	d.server.SetQuorumAdmin(sharedQuorumAdmin{admin{d.quorum, d.storage, d.fencing}, d.shared})
	d.server.SetMeter(d.meter)
	d.server.SetShared(d.shared)
	d.server.SetRelay(d.shared)
	d.server.Audit = d.audit
	d.server.Advise = d.advise
}

func (d *Daemon) newConsole(c *config.Config, peerPort *http.ServeMux) subsystem.Subsystem {
	if !c.Console.Listen.IsValid() {
		return subsystem.Base{}
	}
	o := backend.Options{API: d.server, Snapshot: (&apiBackend{d}).Snapshot, Surveyor: d.network, Router: d.network.VTY(), BGP: c.Routing.BGP}
	o.Connected, o.Clusters = c.Routing.Connected, c.Console.Clusters
	if c.Console.Edit {
		o.Configurator = &editor{d, c.Paths.State}
	}
	w := webconsole.New(d.host, webconsole.Options{PKI: d.pki, Backend: o})
	w.Register(peerPort)
	return w
}

// openCore configures the subsystems, and creates the core from the saved state and the running services.
func (d *Daemon) openCore(ctx context.Context, c *config.Config, saved map[string]node.Saved) error {
	commit, err := d.prepare(c)
	if err != nil {
		return err
	}
	commit()
	if err := d.startLeases(ctx); err != nil {
		return err
	}
	o := d.options()
	o.Saved, o.Found = saved, d.services.Probe(ctx, saved, d.incomplete())
	d.core = node.New(d.host.Now(), o)
	d.applier = apply.New(d.core, world{d})
	d.notifyReconfigured()
	return nil
}

// startLeases votes and renews leases until the daemon is closed. It precedes the probes of the services, which can
// take longer than a lease has left, and outlasts the subsystems, whose last notices may take seconds after a detach.
func (d *Daemon) startLeases(ctx context.Context) error {
	if err := d.quorum.Open(quorum.Participants{d.storage.Participant(), d.fencing.Participant()}); err != nil {
		return err
	}
	leasing, stop := context.WithCancel(context.WithoutCancel(ctx))
	d.closers.add("leases", func() error {
		stop()
		return nil
	})
	go d.quorum.RunLeases(leasing)
	return nil
}
