package daemon

import (
	"time"

	"srr/internal/base/routerid"
	"srr/internal/discovery"
	"srr/internal/node"
)

// gatherReports is how long a snapshot may wait for the periodic reports of the other nodes, which come at
// about the same time. One for each would be a tenth of the cost at rest with a thousand services.
const gatherReports = 1500 * time.Millisecond

// nodeRecords are the last node records, by author. They only save work, so any may be forgotten.
type nodeRecords map[routerid.ID]discovery.Record

// maxNodeRecords bounds them: anybody who can flood LSAs can do so in any name.
const maxNodeRecords = 1024

// confirms keeps a node record, and reports whether it is the last one of its author with a new report.
func (m *nodeRecords) confirms(r *discovery.Record) bool {
	if r.Node == nil {
		return false
	}
	if *m == nil || len(*m) > maxNodeRecords {
		*m = nodeRecords{}
	}
	last := (*m)[r.Author]
	(*m)[r.Author] = *r
	if last.Node == nil || last.Version.Incarnation != r.Version.Incarnation || last.Nonce != r.Nonce {
		return false
	}
	expected := *last.Node
	expected.Evidence.Report++
	return expected.Same(r.Node)
}

// notice schedules the snapshot that shows some facts. What another node does is no event of this one.
func (p *publisher) notice(facts []node.Input, now time.Duration) {
	for _, in := range facts {
		_, report := in.(node.Report)
		m, _ := in.(node.Medium)
		seen, isRecord := m.Event.(discovery.Seen)
		switch {
		case isRecord && !p.records.confirms(&seen.Record):
			p.soon(now + publishLag)
		case (isRecord || report) && p.last >= p.gatherUntil: // once, so that reports cannot hold snapshots up
			p.gatherUntil = now + gatherReports
		}
	}
}
