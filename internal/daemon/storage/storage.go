// Package storage is the subsystem of mirrored disks. The mirror process does the I/O, and outlives srrd.
// This package configures it, relays the mirrors' records between it and the voters, and carries out the
// mirror commands.
package storage

import (
	"context"
	"net/netip"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"srr/internal/api"
	"srr/internal/base/subprocess"
	"srr/internal/config"
	"srr/internal/daemon/quorum"
	"srr/internal/daemon/subsystem"
	"srr/internal/identity"
	"srr/internal/medium"
	"srr/internal/mirror"
	"srr/internal/mirror/server"
	"srr/internal/node"
	"srr/internal/node/selection"
)

// Options are the dependencies of a Storage.
type Options struct {
	Identity *identity.Store
	Quorum   *quorum.Quorum
	// Execute carries out a command as if an operator had given it. It must not be called in the loop.
	Execute func(context.Context, api.Command) (api.Reply, error)
}

// Storage is the subsystem.
type Storage struct {
	subsystem.Base
	host     subsystem.Host
	identity *identity.Store
	quorum   *quorum.Quorum
	client   *server.Client
	execute  func(context.Context, api.Command) (api.Reply, error)

	processDown atomic.Bool // the mirror process has not been running for a while
	merging     atomic.Bool // see prepareMerge
	restoring   atomic.Bool // see advanceRestore
	supervising sync.WaitGroup
	// changingRequest is held by changeSourceRequest: two claims of one node would overtake each other.
	changingRequest sync.Mutex

	// The loop owns these.
	stop     context.CancelFunc // nil until a mirror is configured
	alarms   subsystem.AlarmSet
	polled   map[string]*polled       // by service
	verified map[string]mirror.Verify // by service, as seen last
	stops    map[string]*yielding     // by service
	departed []string                 // the nodes that have shut down in order; immutable
}

// New returns the subsystem. The mirror process is started when a mirror is configured, and exits when none is.
func New(host subsystem.Host, opt Options) *Storage {
	st := &Storage{host: host, identity: opt.Identity, quorum: opt.Quorum, polled: map[string]*polled{}, verified: map[string]mirror.Verify{}}
	st.execute = opt.Execute
	st.stops = map[string]*yielding{}
	paths := host.Config().Paths
	r := subprocess.Resident{
		Name: "mirror", Purpose: "serves mirrored disks", Group: paths.Cgroup, Log: host.Log, NeedsScope: true,
		Args: append([]string{server.Command, paths.Run, host.Software}, host.HelperFlags...),
	}
	if bus := host.Systemd.Optional(); bus != nil {
		r.Enclose = bus.Enclose
	}
	st.client = server.NewClient(server.ClientOptions{
		Resident: r, Path: filepath.Join(paths.Run, server.Socket), Software: host.Software, Log: host.Log,
		Tolerance: host.Config().Tolerance, Trouble: st.processDown.Store, Changed: opt.Quorum.Wake,
	})
	return st
}

// Client is the connection to the mirror process, for the agents of mirrored disks.
func (st *Storage) Client() *server.Client { return st.client }

// id returns the key of a mirror at the voters and in the mirror processes.
func (st *Storage) id(service string) string { return st.host.Config().ServiceID(service) }

// Prepare implements subsystem.Subsystem.
func (st *Storage) Prepare(next *config.Config) (commit func(), err error) {
	want := desired(next)
	return func() {
		st.client.Set(want)
		st.client.SetDeparted(st.departed)
		if want.Mirrors != nil && st.stop == nil { // before Run, because the probes of the services need the process
			var ctx context.Context
			ctx, st.stop = context.WithCancel(context.Background())
			st.supervising.Go(func() { st.client.Run(ctx) })
		}
	}, nil
}

func desired(c *config.Config) server.Desired {
	own, _ := c.MirrorAddress(c.Name)
	d := server.Desired{Cluster: c.Cluster, Node: c.Name, RouterID: c.RouterID, PKI: c.Paths.PKI, Listen: own, Links: c.Links, ResyncRate: int64(c.ResyncRate)}
	peers := map[string]netip.AddrPort{}
	for _, node := range c.VoteNodes() {
		peers[node], _ = c.MirrorAddress(node)
	}
	for i := range c.Services {
		s := &c.Services[i]
		if m := s.Agent.Mirror; m.Device != "" {
			settings := mirror.Settings{Timeout: m.Timeout, VerifyEvery: m.VerifyEvery, Tolerance: c.Tolerance}
			settings.Timeout = settings.ReplicaTimeout() // the process of an older version ignores the tolerance
			d.Mirrors = append(d.Mirrors, server.DesiredMirror{
				Service: c.ServiceID(s.Name), Name: s.Name, Device: m.Device, State: c.Paths.State, Peers: peers, Settings: settings,
				Use: m.Use(), Mkfs: m.MkfsOptions,
				Metadata: m.Metadata, DRBDMetadata: m.DRBDMetadata,
			})
		}
	}
	return d
}

// Tick implements subsystem.Subsystem.
func (st *Storage) Tick(time.Duration) {
	st.checkMirrors()
	st.prepareMerge()
	if s := st.host.Snapshot(); s != nil {
		for _, name := range mirroredBy(st.host.Config().Services) {
			standby := st.host.Core().WhyStays(st.host.Config().Service(name).Unit(), selection.ForFaultyReplica) == ""
			st.client.SetSuccessors(st.id(name), mirror.Successors{Ineligible: ineligible(s, name), Standby: standby})
			st.yieldToFollower(s, name)
			st.advanceRestore(name)
		}
	}
	st.client.SetCRLs(st.identity.UnsavedCRLs()) // those that could not be written, as on a full disk
}

// Observe tells the primaries which nodes have shut down in order. It is called in the loop, with the inputs of the core:
// a node withdraws its record right after it has said so, and no snapshot need lie in between.
func (st *Storage) Observe(inputs []node.Input) {
	for _, in := range inputs {
		m, _ := in.(node.Medium)
		seen, _ := m.Event.(medium.Seen)
		n := seen.Record.Node
		if n == nil || n.Flags.Has(medium.NodeLeaving) == slices.Contains(st.departed, n.Name) {
			continue
		}
		st.departed = slices.DeleteFunc(slices.Clone(st.departed), func(name string) bool { return name == n.Name })
		if n.Flags.Has(medium.NodeLeaving) {
			st.departed = append(st.departed, n.Name)
		}
		st.client.SetDeparted(st.departed)
	}
}

// ineligible returns the nodes that do not offer a service. A drained node, or one in maintenance, still takes over as
// a last resort.
func ineligible(s *api.Snapshot, name string) (nodes []string) {
	svc, err := s.FindService(name)
	if err != nil {
		return nil
	}
	for i := range svc.Instances {
		if at := &svc.Instances[i]; !at.Offered() {
			nodes = append(nodes, at.Node)
		}
	}
	return nodes
}

// Close leaves the mirror process running: it exits by itself when no disk is in use.
func (st *Storage) Close() error {
	if st.stop != nil {
		st.stop()
	}
	st.supervising.Wait()
	return nil
}

// mirrorAddress returns the address of a node's mirror process. Behind NAT, the local process is reached over
// loopback, because not every router supports hairpinning. Own is the local process's listen address.
func mirrorAddress(at netip.AddrPort, self bool, own netip.AddrPort) netip.AddrPort {
	switch {
	case !self || !own.Addr().IsUnspecified():
		return at
	case own.Addr().Is4():
		return netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), own.Port())
	default:
		return netip.AddrPortFrom(netip.IPv6Loopback(), own.Port())
	}
}

// mirroredBy returns the services that are mirrored disks.
func mirroredBy(services []config.Service) (names []string) {
	for i := range services {
		if services[i].Agent.Mirror.Device != "" {
			names = append(names, services[i].Name)
		}
	}
	return names
}
