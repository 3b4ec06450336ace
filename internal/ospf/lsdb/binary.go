package lsdb

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"srr/internal/ospf/packet"
)

// entryHeader is area, link and time of arrival, before each LSA.
const entryHeader = 4 + 4 + 8

// MarshalBinary writes all LSAs, for another process of the same program.
func (d *DB) MarshalBinary() ([]byte, error) {
	b := make([]byte, 0, d.bytes+d.entries*entryHeader)
	for e := range d.All() {
		b = binary.BigEndian.AppendUint32(b, uint32(e.Key.Area))
		b = binary.BigEndian.AppendUint32(b, uint32(e.Key.Link))
		b = binary.BigEndian.AppendUint64(b, uint64(e.Installed))
		var err error
		if b, err = e.LSA.AppendBinary(b); err != nil {
			return nil, err
		}
	}
	return b, nil
}

// UnmarshalBinary reads what MarshalBinary wrote. No limits apply: the writer enforced its own.
func (d *DB) UnmarshalBinary(b []byte) error {
	*d = *New(Limits{})
	for len(b) > 0 {
		if len(b) < entryHeader {
			return errors.New("read the database: it is cut off")
		}
		w := Where{Area: packet.AreaID(binary.BigEndian.Uint32(b)), Link: packet.Quad(binary.BigEndian.Uint32(b[4:]))}
		at := time.Duration(binary.BigEndian.Uint64(b[8:]))
		l, rest, err := packet.ParseLSA(b[entryHeader:])
		if err != nil { // the database may hold bodies that do not match their type
			l, rest, err = packet.ParseRaw(b[entryHeader:])
		}
		if err != nil {
			return fmt.Errorf("read the database: %w", err)
		}
		d.put(&Entry{Key: KeyOf(w, l.Header), LSA: l, Installed: at, size: l.Size()}, nil)
		b = rest
	}
	return nil
}
