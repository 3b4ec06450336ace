package daemon

import (
	"context"
	"net/netip"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"srr/internal/api"
	"srr/internal/base/subprocess"
	"srr/internal/config"
	"srr/internal/lease"
	"srr/internal/mirror"
	"srr/internal/mirror/server"
	"srr/internal/node"
)

// mirroring is what srrd knows of the process that serves mirrors.
type mirroring struct {
	news    chan struct{} // capacity 1
	missing atomic.Bool   // it could not be kept running for a while
	begin   sync.Once
	cancel  context.CancelFunc
	done    sync.WaitGroup
	alarms  map[string]api.Alarm // about mirrors; the loop owns them

	// By service; the loop owns these, too.
	polled   map[string]*polled
	verified map[string]mirror.Verify // as seen last
}

// end leaves the process alone: it ends by itself when no disk is in use.
func (m *mirroring) end() error {
	if m.cancel != nil {
		m.cancel()
	}
	m.done.Wait()
	return nil
}

// openMirrors goes on with the disks that the last srrd has left in use. The process that serves them
// outlives srrd; it is started when there is a mirror, and ends when there is none.
func (d *Daemon) openMirrors() {
	r := subprocess.Resident{
		Name: "mirror", Purpose: "serves mirrored disks", Group: d.cfg.Paths.Cgroup, Log: d.log,
		Args: append([]string{server.Command, d.cfg.Paths.Run, d.opt.Software}, d.opt.HelperFlags...),
	}
	if bus := d.agents.unit.existing(); bus != nil {
		r.Enclose = bus.Enclose
	}
	d.mirroring.news = make(chan struct{}, 1)
	d.mirrors = server.NewClient(server.ClientOptions{
		Resident: r, Path: filepath.Join(d.cfg.Paths.Run, server.Socket), Software: d.opt.Software, Log: d.log,
		Trouble: d.mirroring.missing.Store,
		Changed: func() {
			select {
			case d.mirroring.news <- struct{}{}:
			default:
			}
		},
	})
	d.agents.mirrors = d.mirrors
	d.orderMirrors(d.cfg)
}

// orderMirrors tells the process what is configured.
func (d *Daemon) orderMirrors(c *config.Config) {
	own, _ := c.Quorum.Voter(c.Name)
	o := server.Desired{Cluster: c.Cluster, Node: c.Name, RouterID: c.RouterID, PKI: c.Paths.PKI, Listen: own.MirrorAddress(), ResyncRate: int64(c.ResyncRate)}
	peers := map[string]netip.AddrPort{}
	for _, v := range c.Quorum.Voters {
		peers[v.Name] = v.MirrorAddress()
	}
	for i := range c.Services {
		s := &c.Services[i]
		if m := s.Agent.Mirror; m.Device != "" {
			o.Mirrors = append(o.Mirrors, server.DesiredMirror{
				Service: s.Name, Device: m.Device, State: c.Paths.State, Use: server.Use{Mount: m.Mount, Socket: m.Socket}, Peers: peers,
				Settings: mirror.Settings{Timeout: m.Timeout, VerifyEvery: m.VerifyEvery},
			})
		}
	}
	d.mirrors.Set(o)
	if o.Mirrors != nil {
		d.mirroring.begin.Do(func() {
			ctx, cancel := context.WithCancel(context.Background())
			d.mirroring.cancel = cancel
			d.mirroring.done.Go(func() { d.mirrors.Run(ctx) })
		})
	}
}

// mirrorAddress is where srrd reaches the mirror process of a voter. Its own one behind NAT it reaches over
// loopback, since not every router forwards to the network that a connection comes from. Own is where
// that process listens.
func mirrorAddress(v config.Voter, self string, own netip.AddrPort) netip.AddrPort {
	switch {
	case v.Name != self || !own.Addr().IsUnspecified():
		return v.MirrorAddress()
	case own.Addr().Is4():
		return netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), own.Port())
	default:
		return netip.AddrPortFrom(netip.IPv6Loopback(), own.Port())
	}
}

// mirroredBy are the services of a configuration that are mirrored disks.
func mirroredBy(services []config.Service) (names []string) {
	for i := range services {
		if services[i].Agent.Mirror.Device != "" {
			names = append(names, services[i].Name)
		}
	}
	return names
}

// fastUnits are those with a disk that does not wait for the end of a lease.
func fastUnits(services []config.Service) map[string]bool {
	fast := map[string]bool{}
	for i := range services {
		if s := &services[i]; s.Agent.Mirror.Takeover == "fast" {
			fast[s.Unit().String()] = true
		}
	}
	return fast
}

// tendMirrors carries what the voters keep of each mirror to the process that serves it, and what that
// wants them to have back.
func (l *leases) tendMirrors(now time.Duration) {
	for _, s := range l.mirrored {
		k, known := l.holdings.Value(now, s)
		if !known {
			continue
		}
		data := mirrorData(k)
		if asked := l.mirrors.SetRecord(s, data, server.Lease{Epoch: k.Epoch, Until: k.At.Kill, Recorded: k.Committed}); asked != "" {
			l.holdings.SetValue(now, s, asked)
		}
		l.judgeCopy(s, data)
	}
}

// mirrorData is what counts of what the voters keep of a mirror.
func mirrorData(k lease.Value) string {
	if r, err := mirror.Parse(k.Data); err == nil && r.After(k.Recoveries) {
		return r.String()
	}
	return k.Data
}

// judgeCopy tells the core whether this node may start the disk.
func (l *leases) judgeCopy(service, data string) {
	lacks := l.copyLacks(service, data)
	if was, told := l.lacks[service]; !told || was != lacks {
		l.lacks[service] = lacks
		l.send(node.ReplicaStatus{Service: service, Lacks: lacks})
	}
}
