package demo

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/base/version"
	"srr/internal/console"
	"srr/internal/daemon/quorum"
	"srr/internal/node"
	"srr/internal/node/membership"
	"srr/internal/service"
	"srr/internal/status"
	"srr/internal/status/availability"
	"srr/internal/status/diagnosis"
	"srr/sim/host"
)

// member is the part of srrd that the simulator lacks, for one server: its snapshots, its journal and its API. It
// implements apiserver.Backend.
type member struct {
	unsimulated
	journal
	cluster  *cluster
	host     *host.Host
	api      *apiserver.Server
	meter    *availability.Meter
	snapshot atomic.Pointer[api.Snapshot]
	changed  func() // tells the console of a new snapshot

	// The state of the running srrd.
	core   *node.Node
	view   status.View
	lacks  string // what its core was last told of the replica
	voters map[string]api.Voter
}

func newMember(c *cluster, h *host.Host) *member {
	m := &member{cluster: c, host: h, meter: availability.InMemory(), changed: func() {}, journal: journal{added: make(chan struct{})}}
	m.snapshot.Store(&api.Snapshot{})
	m.api = apiserver.New(m, m, slog.New(slog.DiscardHandler))
	m.api.SetHost(m)
	m.api.SetMeter(m.meter)
	m.api.SetSimulator(m)
	m.api.Audit = func(a apiserver.AuditEntry) {
		m.add(api.Event{Time: m.Snapshot().At, Node: h.Name, Kind: api.EventCommand, Service: a.Service, Reason: "command", Detail: a.String()})
	}
	return m
}

func (m *member) awake() bool { return m.host.Awake() }

// record adds an event of the core to the journal.
func (m *member) record(e *node.Event) {
	if e.Kind == node.EventPeer && m.cluster.member(e.Subject) == nil {
		return // A real witness is no peer.
	}
	configured := func(name string) bool { return m.host.Spec(name) != nil }
	m.add(status.Event(m.snapshot.Load(), status.CoreEvent(e, m.host.Name, configured)))
}

// publish informs the core of its replica, and makes a snapshot. The caller holds the cluster's lock.
func (m *member) publish() {
	c, h := m.cluster, m.host
	if !m.awake() {
		return
	}
	if m.core != h.Core() {
		m.core, m.view, m.lacks, m.voters = h.Core(), status.View{}, "", map[string]api.Voter{}
	}
	now := h.Now()
	var facts []node.Input
	if lacks := c.mirror.record.Lacks(h.Name, now.Wall); lacks != m.lacks {
		m.lacks, facts = lacks, []node.Input{node.ReplicaStatus{Service: disk, Lacks: lacks}}
	}
	h.Inform(facts...)
	src := status.Source{
		Core: m.core.Snapshot(), Cluster: "demo", RouterID: h.ID, Name: h.Name, Software: version.Version(), Now: now.Wall, Boot: now.Boot,
		Describe: func(string) api.Definition { return api.Definition{Agent: "simulated"} },
		Disk:     func(name string) *status.Disk { return c.mirror.view(name, h) },
	}
	src.Core.Peers = slices.DeleteFunc(slices.Clone(src.Core.Peers), func(p membership.NodeView) bool { return p.ID == c.world.Host(witness).ID })
	for _, o := range c.members {
		if o != m {
			src.Expected = append(src.Expected, status.Expected{Name: o.host.Name, By: api.ExpectedVoter, RouterID: o.host.ID, Exact: true})
		}
	}
	s := m.view.Snapshot(&src)
	for i := range s.Nodes {
		s.Nodes[i].Software, s.Nodes[i].Console = s.Software, s.Nodes[i].RouterID.String()+":8443"
	}
	s.Sequence, s.Quorum = m.snapshot.Load().Sequence+1, m.quorum(&s)
	s.Alarms = append(s.Alarms, silentVoters(s.Quorum)...)
	m.snapshot.Store(&s)
	for _, e := range m.view.Events() {
		m.add(e)
	}
	m.meter.Observe(c.world.Queue.Now(), &s)
	m.changed()
}

// silentVoters returns the alarms that srrd raises for voters that do not respond.
func silentVoters(q *api.Quorum) (alarms []api.Alarm) {
	for _, v := range q.Voters {
		if v.Fault != "" && !v.Since.IsZero() {
			alarms = append(alarms, api.NewAlarm(alarm.Voter, api.Alarm{Text: "voter " + v.Name + " does not answer this node", Absent: v.Name, Since: v.Since}))
		}
	}
	return alarms
}

// voterPort is only shown.
const voterPort = 8444

// quorum returns the voters as this server reaches them.
func (m *member) quorum(s *api.Snapshot) *api.Quorum {
	w, usable := m.cluster.world, m.host.UsableVoters()
	q := &api.Quorum{Node: s.Node, Set: 1, LeaseSeconds: w.Lease().Seconds(), Leases: quorum.RecordedLeases(s)}
	for _, h := range w.Voters() {
		v := api.Voter{Name: h.Name, Address: netip.AddrPortFrom(h.ID.Addr(), voterPort).String(), Self: h == m.host, Fault: "does not answer"}
		if slices.Contains(usable, h.Name) {
			v.Fault, v.RoundTripSeconds = "", (2 * time.Millisecond).Seconds()
		}
		if was, known := m.voters[h.Name]; known && was.Fault != v.Fault {
			v.Since = s.At
		} else {
			v.Since = was.Since
		}
		m.voters[h.Name] = v
		q.Voters = append(q.Voters, v)
	}
	q.Reached = q.Responding() > len(q.Voters)/2
	diagnosis.AssessLoss(q)
	return q
}

// Snapshot implements apiserver.Backend.
func (m *member) Snapshot() api.Snapshot { return *m.snapshot.Load() }

// Do implements apiserver.Backend.
func (m *member) Do(_ context.Context, c api.Command) (api.Reply, error) {
	command := status.CoreCommand(c)
	if command.Verb == "" {
		return api.Reply{}, console.NotSimulated
	}
	m.cluster.mu.Lock()
	defer m.cluster.mu.Unlock()
	text, err := m.host.Do(command)
	m.cluster.settle()
	s := m.snapshot.Load()
	return api.Reply{Text: status.Named(s, text)}, status.Refused(s, err)
}

// Explain implements apiserver.Backend.
func (m *member) Explain(_ context.Context, u service.Unit) (api.Explain, error) {
	m.cluster.mu.Lock()
	defer m.cluster.mu.Unlock()
	if m.awake() {
		if e, ok := m.host.Core().Explain(m.host.Now(), u); ok {
			return status.Explain(m.Snapshot(), e), nil
		}
	}
	return api.Explain{}, fmt.Errorf("%s on %s: %w", u, m.host.Name, api.ErrNotFound)
}
