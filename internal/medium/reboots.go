package medium

import (
	"encoding/binary"
	"fmt"
	"slices"
)

// Reboots are a node's requests to reboot a host, which are ordered as in Lamport's mutual exclusion.
type Reboots struct {
	// Clock is at least the highest ticket that the author has seen; 0: its version makes no requests.
	Clock    uint32
	Requests []RebootRequest // at most MaxReboots
}

// RebootRequest asks to reboot the author or a witness.
type RebootRequest struct {
	Host    uint32 // by NameHash
	Ticket  uint32
	Granted bool
}

// MaxReboots is how many requests a node record lists.
const MaxReboots = 4

const (
	rebootRequestSize = 12
	bitGranted        = 1 << 0
)

// Same reports whether both have the same content.
func (r *Reboots) Same(o *Reboots) bool {
	return r.Clock == o.Clock && slices.Equal(r.Requests, o.Requests)
}

// reboots: clock u32, then for each request host u32, ticket u32, bits u32.
func (w *writer) reboots(r *Reboots) {
	b := binary.BigEndian.AppendUint32(nil, r.Clock)
	for _, q := range r.Requests {
		var bits uint32
		if q.Granted {
			bits |= bitGranted
		}
		for _, word := range []uint32{q.Host, q.Ticket, bits} {
			b = binary.BigEndian.AppendUint32(b, word)
		}
	}
	if !r.Same(&Reboots{}) && len(b) <= w.room() {
		w.put(tagReboots, b)
	}
}

func parseReboots(v []byte) (Reboots, error) {
	if len(v)%rebootRequestSize != 4 || len(v)/rebootRequestSize > MaxReboots {
		return Reboots{}, fmt.Errorf("length %d, want 4, and %d for each of up to %d requests", len(v), rebootRequestSize, MaxReboots)
	}
	u32 := binary.BigEndian.Uint32
	r := Reboots{Clock: u32(v)}
	for q := range slices.Chunk(v[4:], rebootRequestSize) {
		r.Requests = append(r.Requests, RebootRequest{Host: u32(q), Ticket: u32(q[4:]), Granted: u32(q[8:])&bitGranted != 0})
	}
	return r, nil
}
