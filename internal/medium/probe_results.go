package medium

import (
	"encoding/binary"
	"fmt"

	"srr/internal/base/routerid"
)

// ProbeResults are what the author observes of a service from outside (docs/operating.md#served-and-protected). No ranking depends on
// them.
type ProbeResults struct {
	// Claim is that of the holder to which Answered and Silent refer.
	Claim            uint64
	Answered, Silent Probes
	// Proven are the probes of the author that have ever succeeded, on any holder.
	Proven Probes
	// Rival is a router outside the cluster whose route to an address attracts the clients; 0: none.
	Rival routerid.ID
}

// Probes is a set of probes of a service's addresses.
type Probes struct {
	Ping  AddressSet
	Check AddressSet // with the service's own network check
}

// Or returns the union.
func (p Probes) Or(o Probes) Probes { return Probes{p.Ping | o.Ping, p.Check | o.Check} }

// Add includes the results of another node. Results about another holder than that of r.Claim are ignored.
func (r *ProbeResults) Add(o ProbeResults) {
	r.Proven, r.Rival = r.Proven.Or(o.Proven), max(r.Rival, o.Rival)
	if o.Claim == r.Claim {
		r.Answered, r.Silent = r.Answered.Or(o.Answered), r.Silent.Or(o.Silent)
	}
}

// AddFrom includes the results of a node with the holder's definition, and reports whether they count. Those of a node that
// is not heard, or that clients do not reach either, only show what has responded before.
func (r *ProbeResults) AddFrom(o ProbeResults, isHeard, isUnreached bool) (counts bool) {
	counts = isHeard && !isUnreached
	if !counts {
		o = ProbeResults{Proven: o.Proven}
	}
	r.Add(o)
	return counts
}

// Lost returns the addresses that used to respond, and now respond to no probe. A check overrules a ping.
func (r *ProbeResults) Lost() AddressSet {
	byCheck := r.Silent.Check & r.Proven.Check
	byPing := r.Silent.Ping & r.Proven.Ping &^ r.Answered.Ping
	return (byCheck | byPing) &^ r.Answered.Check
}

// Confirmed reports whether all addresses that used to respond are known to respond on this holder.
func (r *ProbeResults) Confirmed() bool {
	return r.Proven.Check&^r.Answered.Check == 0 && r.Proven.Ping&^(r.Answered.Ping|r.Answered.Check) == 0
}

// The TLV of the probe results: claim u64, then ping u16 and check u16 of answered, silent and proven, then rival u32.
const probeResultsSize = 24

func (r *ProbeResults) sets() []*AddressSet {
	return []*AddressSet{&r.Answered.Ping, &r.Answered.Check, &r.Silent.Ping, &r.Silent.Check, &r.Proven.Ping, &r.Proven.Check}
}

func (w *writer) probeResults(r *ProbeResults) {
	if *r == (ProbeResults{}) || w.room() < probeResultsSize {
		return
	}
	b := binary.BigEndian.AppendUint64(nil, r.Claim)
	for _, set := range r.sets() {
		b = binary.BigEndian.AppendUint16(b, uint16(*set))
	}
	w.put(tagProbeResults, binary.BigEndian.AppendUint32(b, uint32(r.Rival)))
}

func parseProbeResults(v []byte) (r ProbeResults, err error) {
	if len(v) < probeResultsSize {
		return r, fmt.Errorf("length %d, want at least %d", len(v), probeResultsSize)
	}
	r.Claim = binary.BigEndian.Uint64(v)
	for k, set := range r.sets() {
		*set = AddressSet(binary.BigEndian.Uint16(v[8+2*k:]))
	}
	r.Rival = routerid.ID(binary.BigEndian.Uint32(v[20:]))
	return r, nil
}
