package network

import (
	"srr/internal/medium"
	"srr/internal/node"
)

// After a start or a failover, each standby publishes the first success of every probe, a few per second. Such a
// confirmation changes no route and ends no outage, so the work that covers all services is not repeated for each.

// instanceRecords caches the last instance record of each author and service. Entries only save work, so any may be
// dropped.
type instanceRecords map[medium.Key]instanceRecord

type instanceRecord struct {
	incarnation uint64
	body        *medium.Instance
}

// maxInstanceRecords bounds the cache: any router that can flood LSAs can use arbitrary router IDs.
const maxInstanceRecords = 16 * medium.MaxInstances

// isConfirmation notes an event, and reports whether it is a record that only adds successful probes to its predecessor.
func (m *instanceRecords) isConfirmation(e medium.Event) bool {
	switch e := e.(type) {
	case medium.Down:
		*m = nil
	case medium.Gone:
		delete(*m, e.Key)
	case medium.Seen:
		r := &e.Record
		if r.Instance == nil {
			return false
		}
		if *m == nil || len(*m) > maxInstanceRecords {
			*m = instanceRecords{}
		}
		last := (*m)[r.Key()]
		(*m)[r.Key()] = instanceRecord{r.Version.Incarnation, r.Instance}
		return last.body != nil && last.incarnation == r.Version.Incarnation && onlyConfirms(r.Instance, last.body)
	}
	return false
}

func onlyConfirms(i, earlier *medium.Instance) bool {
	expected := *earlier
	expected.ProbeResults = i.ProbeResults
	expected.CheckedAt = i.CheckedAt // each record has the latest
	return expected.Same(i) && addsSuccesses(i.ProbeResults, earlier.ProbeResults)
}

// addsSuccesses reports whether results differ from earlier ones, and only by successes where nothing had failed.
func addsSuccesses(r, earlier medium.ProbeResults) bool {
	hasFailure := r.Silent.Or(earlier.Silent) != medium.Probes{}
	keepsSuccesses := r.Answered.Or(earlier.Answered) == r.Answered && r.Proven.Or(earlier.Proven) == r.Proven
	return r != earlier && !hasFailure && keepsSuccesses && r.Rival == earlier.Rival && r.Claim >= earlier.Claim
}

// Observe notes events that the core has just processed, and returns those that are no confirmations. It is called in
// the loop.
func (n *Network) Observe(events []node.Input) (others []node.Input) {
	others = make([]node.Input, 0, len(events))
	for _, in := range events {
		m, isMedium := in.(node.Medium)
		if isMedium && n.records.isConfirmation(m.Event) {
			n.noteConfirmation()
			continue
		}
		if isMedium {
			n.remote.outdate()
			n.noteMove(m.Event)
		}
		others = append(others, in)
	}
	return others
}

func (n *Network) noteConfirmation() {
	n.remote.confirmed = true
	n.opt.Confirmed()
}
