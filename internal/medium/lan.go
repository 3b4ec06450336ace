package medium

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"
)

// LANReport is the author's evidence about the LANs of a service's addresses (docs/internals/decisions/lans.md). It is zero while
// nothing is in doubt.
type LANReport struct {
	// Silent are the addresses on whose LAN the gateway does not respond to the author, or no host does.
	Silent AddressSet
	// Heard are the addresses on whose LAN a host other than their holder responds to the author.
	Heard AddressSet
	// GatewayHeard are the addresses on whose LAN the author's gateway has responded since another node became silent.
	GatewayHeard AddressSet
	// Split are the addresses whose holder no longer responds to the author on their LAN.
	Split AddressSet
	// WasConnected are the addresses on whose LAN the nodes have reached each other. A new standby cannot know that.
	WasConnected AddressSet
	// CoAnnounces is set while the author announces the addresses beside that holder.
	CoAnnounces bool
	Neighbors   Neighbors
}

// Neighbors are hosts of a LAN that are worth probing. Unused entries are invalid, and come last.
type Neighbors [4]netip.Addr

// Add inserts the valid addresses that are new, as long as there is room.
func (n *Neighbors) Add(all ...netip.Addr) {
	for _, a := range all {
		free := slices.Index(n[:], netip.Addr{})
		if free >= 0 && !slices.Contains(n[:], a) {
			n[free] = a
		}
	}
}

// AddressSet is a subset of a list of addresses, by position.
type AddressSet uint16

// AllOf returns the set of all addresses of a list.
func AllOf(list []netip.Addr) AddressSet { return AddressSet(1<<len(list) - 1) }

// Has reports whether the address at position k is in the set.
func (s AddressSet) Has(k int) bool { return s&(1<<k) != 0 }

// Include adds the address at position k if a condition holds.
func (s *AddressSet) Include(k int, condition bool) {
	if condition {
		*s |= 1 << k
	}
}

// Select returns the addresses of a list that are in the set.
func (s AddressSet) Select(list []netip.Addr) (selected []netip.Addr) {
	for k, a := range list {
		if s.Has(k) {
			selected = append(selected, a)
		}
	}
	return selected
}

// Translate converts a subset of one list to a subset of another.
func (s AddressSet) Translate(from, to []netip.Addr) (translated AddressSet) {
	for _, a := range s.Select(from) {
		if k := slices.Index(to, a); k >= 0 {
			translated.Include(k, true)
		}
	}
	return translated
}

// The LAN TLV: silent u16, heard u16, split u16, was connected u16, bits u8, a reserved byte, gateway heard u16,
// then each neighbor in 16 bytes.
const (
	lanFixed       = 12
	lanNeighbor    = 16
	bitCoAnnounces = 1 << 0
)

// lanReport writes as many neighbors as fit.
func (w *writer) lanReport(r *LANReport) {
	if *r == (LANReport{}) || w.room() < lanFixed {
		return
	}
	var b []byte
	for _, set := range []AddressSet{r.Silent, r.Heard, r.Split, r.WasConnected} {
		b = binary.BigEndian.AppendUint16(b, uint16(set))
	}
	b = append(b, 0, 0)
	b = binary.BigEndian.AppendUint16(b, uint16(r.GatewayHeard))
	if r.CoAnnounces {
		b[8] |= bitCoAnnounces
	}
	for _, a := range r.Neighbors {
		if raw := a.As16(); a.IsValid() && len(b)+lanNeighbor <= w.room() {
			b = append(b, raw[:]...)
		}
	}
	w.put(tagLAN, b)
}

func parseLANReport(v []byte) (r LANReport, err error) {
	if len(v) < lanFixed || (len(v)-lanFixed)%lanNeighbor != 0 {
		return r, fmt.Errorf("length %d, want %d plus a multiple of %d", len(v), lanFixed, lanNeighbor)
	}
	r.Silent = AddressSet(binary.BigEndian.Uint16(v))
	r.Heard = AddressSet(binary.BigEndian.Uint16(v[2:]))
	r.Split = AddressSet(binary.BigEndian.Uint16(v[4:]))
	r.WasConnected = AddressSet(binary.BigEndian.Uint16(v[6:]))
	r.CoAnnounces = v[8]&bitCoAnnounces != 0
	r.GatewayHeard = AddressSet(binary.BigEndian.Uint16(v[10:]))
	for raw := range slices.Chunk(v[lanFixed:], lanNeighbor) {
		r.Neighbors.Add(netip.AddrFrom16([lanNeighbor]byte(raw)).Unmap())
	}
	return r, nil
}
