package tickle

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"slices"
)

// A message is a count (u16) and that many changes. A change is a flag (u8: 1 opened, 0 closed), the local and the
// remote endpoint. An endpoint is an IPv6 or IPv4-mapped address and a port (u16).
const (
	endpointSize = 16 + 2
	changeSize   = 1 + 2*endpointSize
	maxChanges   = 1024
)

// Change adds a connection to a list, or removes it.
type Change struct {
	Connection
	Open bool
}

// Encode returns the messages that turn one set into another. Removals come first, so the bound holds in between.
func Encode(from, to Set) (b []byte) {
	var changes [][]byte
	for flag, sets := range [][2]Set{{from, to}, {to, from}} {
		for c := range sets[0] {
			if !sets[1][c] {
				changes = append(changes, encodeChange(byte(flag), c))
			}
		}
	}
	for message := range slices.Chunk(changes, maxChanges) {
		b = binary.BigEndian.AppendUint16(b, uint16(len(message)))
		b = append(b, slices.Concat(message...)...)
	}
	return b
}

func encodeChange(flag byte, c Connection) []byte {
	b := append(make([]byte, 0, changeSize), flag)
	for _, end := range []netip.AddrPort{c.Local, c.Remote} {
		a := end.Addr().As16()
		b = binary.BigEndian.AppendUint16(append(b, a[:]...), end.Port())
	}
	return b
}

// Read reads one message. Its errors name no client, since they are logged.
func Read(r io.Reader) ([]Change, error) {
	var count uint16
	if err := binary.Read(r, binary.BigEndian, &count); err != nil {
		return nil, fmt.Errorf("read connections: %w", err)
	}
	if count == 0 || count > maxChanges {
		return nil, fmt.Errorf("read connections: %d changes, want 1 to %d", count, maxChanges)
	}
	body := make([]byte, int(count)*changeSize)
	if _, err := io.ReadFull(r, body); err != nil {
		return nil, fmt.Errorf("read connections: %w", err)
	}
	changes := make([]Change, 0, count)
	for b := range slices.Chunk(body, changeSize) {
		if b[0] > 1 {
			return nil, fmt.Errorf("read connections: flag %d, want 0 or 1", b[0])
		}
		c := Connection{parseEndpoint(b[1:]), parseEndpoint(b[1+endpointSize:])}
		if !c.isValid() && !c.isMark() {
			return nil, errors.New("read connections: want two different unicast addresses of one family, with ports")
		}
		changes = append(changes, Change{c, b[0] == 1})
	}
	return changes, nil
}

func parseEndpoint(b []byte) netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom16([16]byte(b)).Unmap(), binary.BigEndian.Uint16(b[16:]))
}
