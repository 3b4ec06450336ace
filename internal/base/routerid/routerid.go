// Package routerid holds the identity of a node: the 32-bit OSPF router ID,
// written like an IPv4 address (RFC 2328, section 1.2).
package routerid

import (
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"net/netip"
)

// ID is an OSPF router ID in host order, so that a numerically higher ID is
// the higher router ID of the tie-breaks. Zero is not a valid router ID.
type ID uint32

// Parse reads the dotted form. It refuses zero and anything but four octets.
func Parse(s string) (ID, error) {
	a, err := netip.ParseAddr(s)
	if err != nil || !a.Is4() {
		return 0, fmt.Errorf("parse router ID %q: want four octets such as 10.0.0.1", s)
	}
	id := FromAddr(a)
	if id == 0 {
		return 0, fmt.Errorf("parse router ID %q: 0.0.0.0 is reserved", s)
	}
	return id, nil
}

// FromAddr converts an IPv4 address; any other address gives zero.
func FromAddr(a netip.Addr) ID {
	if !a.Is4() {
		return 0
	}
	b := a.As4()
	return ID(binary.BigEndian.Uint32(b[:]))
}

// Addr returns the ID as an IPv4 address.
func (id ID) Addr() netip.Addr {
	var b [4]byte
	binary.BigEndian.PutUint32(b[:], uint32(id))
	return netip.AddrFrom4(b)
}

// String returns the dotted form.
func (id ID) String() string { return id.Addr().String() }

// MarshalText writes the dotted form.
func (id ID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalText reads what MarshalText writes: 0.0.0.0, too, where no node is named.
func (id *ID) UnmarshalText(b []byte) error {
	if string(b) == ID(0).String() {
		*id = 0
		return nil
	}
	v, err := Parse(string(b))
	if err != nil {
		return err
	}
	*id = v
	return nil
}

// OfPeer returns the ID of a node that does not use OSPF: its IPv4 address, or else OfName.
func OfPeer(name string, a netip.Addr) ID {
	if a.Is4() {
		return FromAddr(a)
	}
	return OfName(name)
}

// OfName returns a hash of a name in 0.0.0.0/8, which cannot be mistaken for an address.
func OfName(name string) ID {
	h := fnv.New32a()
	h.Write([]byte(name))
	return ID(max(h.Sum32()>>8, 256))
}
