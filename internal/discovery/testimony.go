package discovery

import (
	"encoding/binary"
	"fmt"

	"srr/internal/base/routerid"
)

// Testimony is what the author observes of a service from outside (docs/protection.md). No ranking depends on it.
type Testimony struct {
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

// Add includes the testimony of another node. Results about another holder than that of t.Claim are ignored.
func (t *Testimony) Add(o Testimony) {
	t.Proven, t.Rival = t.Proven.Or(o.Proven), max(t.Rival, o.Rival)
	if o.Claim == t.Claim {
		t.Answered, t.Silent = t.Answered.Or(o.Answered), t.Silent.Or(o.Silent)
	}
}

// Lost returns the addresses that used to respond, and now respond to no probe. A check overrules a ping.
func (t *Testimony) Lost() AddressSet {
	byCheck := t.Silent.Check & t.Proven.Check
	byPing := t.Silent.Ping & t.Proven.Ping &^ t.Answered.Ping
	return (byCheck | byPing) &^ t.Answered.Check
}

// Confirmed reports whether all addresses that used to respond are known to respond on this holder.
func (t *Testimony) Confirmed() bool {
	return t.Proven.Check&^t.Answered.Check == 0 && t.Proven.Ping&^(t.Answered.Ping|t.Answered.Check) == 0
}

// The testimony TLV: claim u64, then ping u16 and check u16 of answered, silent and proven, then rival u32.
const testimonySize = 24

func (t *Testimony) sets() []*AddressSet {
	return []*AddressSet{&t.Answered.Ping, &t.Answered.Check, &t.Silent.Ping, &t.Silent.Check, &t.Proven.Ping, &t.Proven.Check}
}

func (w *writer) testimony(t *Testimony) {
	if *t == (Testimony{}) || w.room() < testimonySize {
		return
	}
	b := binary.BigEndian.AppendUint64(nil, t.Claim)
	for _, set := range t.sets() {
		b = binary.BigEndian.AppendUint16(b, uint16(*set))
	}
	w.put(tagTestimony, binary.BigEndian.AppendUint32(b, uint32(t.Rival)))
}

func parseTestimony(v []byte) (t Testimony, err error) {
	if len(v) < testimonySize {
		return t, fmt.Errorf("length %d, want at least %d", len(v), testimonySize)
	}
	t.Claim = binary.BigEndian.Uint64(v)
	for k, set := range t.sets() {
		*set = AddressSet(binary.BigEndian.Uint16(v[8+2*k:]))
	}
	t.Rival = routerid.ID(binary.BigEndian.Uint32(v[20:]))
	return t, nil
}
