package status

import (
	"slices"
	"strings"
	"time"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/node/membership"
)

// peer is the current and the last known state of another node. The core drops the records of a silent node, which
// no longer affect decisions, but operators still want to see them.
type peer struct {
	*membership.NodeView
	state     since
	source    string // the origin of state
	gate      since
	report    report
	node      *medium.Record // the last one; nil: there was none
	instances []medium.Record
	// offered are its records when they were last complete, if settled. A node that ends withdraws them one by one.
	offered []medium.Record
	settled bool

	known    Member // from the roster, or the configuration
	expected string // see api.Node
	awaited  bool
	hasLeft  bool // it has shut down
	isGoing  bool // it is drained and has withdrawn all instances, as in the last second of a shutdown
	wasAlive bool // it was alive in the previous snapshot

	alarmsSince map[string]time.Time // by code
}

// alive reports whether the node is reachable and has a node record.
func (h *peer) alive() bool { return h.Node != nil && h.Reach.State != medium.ReachDown }

// absent returns the entry of a node that the core does not know, keeping its last known state h, which may be nil.
func absent(h *peer, id routerid.ID, src *Source) *peer {
	if h == nil {
		h = &peer{}
	}
	h.update(&membership.NodeView{ID: id}, src)
	return h
}

// updatePeers refreshes the peers from the core's snapshot.
func (v *View) updatePeers(src *Source) {
	before := v.peers
	v.peers = make(map[routerid.ID]*peer, len(src.Core.Peers))
	witnesses := suspectedBy(src.Core.Peers)
	for i := range src.Core.Peers {
		p := &src.Core.Peers[i]
		h := before[p.ID]
		if h == nil {
			h = &peer{}
		}
		v.peers[p.ID] = h
		h.update(p, src)
	}
	v.complete(before, src)
	for id, h := range v.peers {
		state := peerState(h.NodeView)
		h.source = h.Reach.Source
		if by, suspected := witnesses[id]; suspected && state == api.NodeUp {
			state, h.source = api.NodeSuspect, "not a neighbor of "+v.title(by)+" any more"
		}
		h.state.set(state, src.Now)
		if state == api.NodeDown && h.node == nil {
			h.source = api.SourceNotHeard
		}
	}
}

func (h *peer) update(p *membership.NodeView, src *Source) {
	h.NodeView = p
	h.noteShutdown()
	if p.Node == nil {
		return
	}
	joining := api.GateOpen
	if p.Node.Node.Flags.Has(medium.JoinGate) {
		joining = api.GateJoining
	}
	if h.node == nil && joining == api.GateOpen {
		h.gate.state = joining // leaves the time unknown
	}
	h.gate.set(joining, src.Now)
	if e := p.Node.Node.Evidence; e.Report != 0 {
		h.report.update(e, p.Node.Version.Incarnation, src)
	} else {
		h.report = report{}
	}
	// Keep the last records of services that it may still hold; they vanish before its node record does.
	instances := slices.Clip(p.Instances)
	for i := range h.instances {
		name := h.instances[i].Instance.Service
		if _, unclear := p.Unknown[name]; unclear && !hasRecord(p.Instances, name) {
			instances = append(instances, h.instances[i])
		}
	}
	h.node, h.instances = p.Node, instances
	// A host that shuts down is drained, and withdraws its instances before it announces that it leaves.
	b := p.Node.Node
	withdraws := b.Flags.Has(medium.Drained) && len(p.Instances) < len(h.offered)
	if atRest(b.Flags) && len(p.Instances) >= b.Instances && !withdraws {
		h.offered, h.settled = p.Instances, true
	}
}

// noteShutdown does not rely on the last record alone, which srrd sends only as it exits.
func (h *peer) noteShutdown() {
	if h.Node != nil && len(h.Instances) > 0 {
		stays := func(r medium.Record) bool { return !r.Instance.Flags.Has(medium.Leaving) }
		h.isGoing = !slices.ContainsFunc(h.Instances, stays)
	}
	h.isGoing = h.isGoing && h.Flags.Has(medium.Drained)
	hasGone := (h.hasLeft || h.isGoing) && h.Node == nil
	h.hasLeft = hasGone || h.Flags.Has(medium.NodeLeaving)
}

// atRest reports whether a node has published all its instances, and is not about to withdraw them.
func atRest(f medium.NodeFlags) bool {
	return f.Has(medium.Settled) && f&(medium.NodeLeaving|medium.Detached) == 0
}

// hasRecord searches instance records that are sorted by service.
func hasRecord(records []medium.Record, service string) bool {
	_, found := slices.BinarySearchFunc(records, service, func(r medium.Record, name string) int {
		return strings.Compare(r.Instance.Service, name)
	})
	return found
}

// name returns the node's last reported name, or else its remembered or configured one, or "".
func (h *peer) name() string {
	if h.node == nil {
		return h.known.Name
	}
	return h.node.Node.Name
}

// title is the name of a node, or its router ID.
func (v *View) title(id routerid.ID) string {
	if h := v.peers[id]; h != nil && h.name() != "" {
		return h.name()
	}
	return id.String()
}
