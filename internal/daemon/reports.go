package daemon

import (
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/node"
)

// reportBatchDelay is how long a snapshot may wait for the periodic reports of the other nodes, which arrive at about
// the same time. A snapshot for each would be a tenth of the idle cost with 1,000 services.
const reportBatchDelay = 1500 * time.Millisecond

// nodeRecords caches the last node record of each author. Entries only save work, so any may be dropped.
type nodeRecords map[routerid.ID]medium.Record

// maxNodeRecords bounds the cache: any router that can flood LSAs can use arbitrary router IDs.
const maxNodeRecords = 1024

// isRepeat stores a node record, and reports whether it differs from its predecessor only by the next report number.
func (m *nodeRecords) isRepeat(r *medium.Record) bool {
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

// observe schedules a snapshot for inputs from other nodes, which cause no events in the core.
func (p *publisher) observe(inputs []node.Input, now time.Duration) {
	for _, in := range inputs {
		_, report := in.(node.Report)
		m, _ := in.(node.Medium)
		seen, isRecord := m.Event.(medium.Seen)
		switch {
		case isRecord && !p.records.isRepeat(&seen.Record):
			p.schedule(now + publishLag)
		case (isRecord || report) && p.last >= p.batchUntil: // once, so that reports cannot delay snapshots indefinitely
			p.batchUntil = now + reportBatchDelay
		}
	}
}
