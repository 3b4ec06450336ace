package server

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"srr/internal/mirror"
)

// Protocol is the ALPN name of the replication protocol.
const Protocol = "srr-mirror/1"

// A primary sends its hello and the replica replies; both are length-prefixed JSON. Then ops go one way and results the
// other. A Request replaces the hello, and its reply ends the connection.

const (
	// maxGreeting fits the dirty bitmap of the largest disk.
	maxGreeting = 2 << 20
	// maxData is the most that an op writes.
	maxData = mirror.MaxPiece
	// maxErrorText limits the error text in a result.
	maxErrorText = 200

	// recordSize is the size of a TLS record. Large writes bypass a buffer that is no larger.
	recordSize = 16 << 10

	opLength     = 24
	resultLength = 10

	// Flags of an op, and of the length of a result. Only Extended versions know them.
	opAllocate = 1
	opPacked   = 2
	opMismatch = 4 // a follower of version 1.1 ignores it
	resultSums = 1 << 15
)

// greeting begins a connection. A version without Requests takes one for the hello of a mirror that it does not have,
// and replies with an error.
type greeting struct {
	mirror.Hello
	Retires  bool     `json:"retires,omitempty"` // as in reply
	Question *Request `json:"question,omitempty"`
	Fetch    *fetch   `json:"fetch,omitempty"`
}

// reply is the response to a greeting. Marks and Forgot are mirror.Welcome's Bitmap and CacheLost.
type reply struct {
	Marks  []byte `json:"marks,omitempty"`
	Forgot bool   `json:"forgot,omitempty"`
	// Generation is that of the header. Only Extended versions send it.
	Generation *uint64 `json:"generation,omitempty"`
	Last       uint64  `json:"last,omitempty"`
	Opened     uint64  `json:"opened,omitempty"`
	Inherited  bool    `json:"inherited,omitempty"`
	Frees      bool    `json:"frees,omitempty"`   // as in disk.Disk
	Retires    bool    `json:"retires,omitempty"` // as disk.Disk.RetiredDRBD; older versions leave it false
	Data       []byte  `json:"data,omitempty"`    // the result of a fetch
	Error      string  `json:"error,omitempty"`
	Epoch      uint64  `json:"epoch,omitempty"` // of the newer primary that supersedes the caller
	Response           // to a Request

	WriteThrough bool `json:"write_through,omitempty"` // as in mirror.Welcome; older versions leave it false
}

func writeGreeting(w io.Writer, v any) error {
	text, err := json.Marshal(v)
	if err != nil {
		return err
	}
	_, err = w.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(text))), text...))
	return err
}

func readGreeting(r io.Reader, v any) error {
	var size [4]byte
	if _, err := io.ReadFull(r, size[:]); err != nil {
		return err
	}
	n := binary.BigEndian.Uint32(size[:])
	if n > maxGreeting {
		return fmt.Errorf("a greeting of %d bytes: the limit is %d", n, maxGreeting)
	}
	text, err := io.ReadAll(io.LimitReader(r, int64(n)))
	if err == nil && len(text) < int(n) {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return err
	}
	return json.Unmarshal(text, v)
}

func encodeBitmap(m mirror.DirtyBitmap) []byte {
	b := make([]byte, 0, len(m)*8)
	for _, w := range m {
		b = binary.LittleEndian.AppendUint64(b, w)
	}
	return b
}

func decodeBitmap(b []byte, regions int) (mirror.DirtyBitmap, error) {
	m := mirror.NewDirtyBitmap(regions)
	if len(b) != len(m)*8 {
		return nil, fmt.Errorf("marks of %d bytes for %d regions", len(b), regions)
	}
	for i := range m {
		m[i] = binary.LittleEndian.Uint64(b[i*8:])
	}
	return m, nil
}

// appendOp appends the header of an op. length is that of its range, or else of its bitmap.
func appendOp(b []byte, op *mirror.Op, length int, packed bool) []byte {
	var durable, flags byte
	if op.Durable {
		durable = 1
	}
	if op.Allocate {
		flags |= opAllocate
	}
	if op.Mismatch {
		flags |= opMismatch
	}
	if packed {
		flags |= opPacked
	}
	b = append(b, byte(op.Kind), durable, byte(op.Format), flags)
	b = binary.BigEndian.AppendUint32(b, uint32(length))
	b = binary.BigEndian.AppendUint64(b, op.Number)
	return binary.BigEndian.AppendUint64(b, uint64(op.Off)|op.Generation) // no op has both
}

// writeOp ignores errors: the writer keeps its first one.
func writeOp(w *bufio.Writer, op *mirror.Op, data []byte, extended bool) {
	if extended && op.Length > 0 && len(data) > 0 {
		if z, rest := findZeros(data); rest < len(data) {
			_, _ = w.Write(appendOp(w.AvailableBuffer(), op, len(data), true))
			writePacked(w, z, data)
			return
		}
	}
	_, _ = w.Write(appendOp(w.AvailableBuffer(), op, max(len(data), int(op.Length)), false))
	_, _ = w.Write(data)
}

// readHeader returns an op without its data, and their length.
func readHeader(r io.Reader, size int64) (op mirror.Op, length int, packed bool, err error) {
	var b [opLength]byte
	if _, err := io.ReadFull(r, b[:]); err != nil {
		return op, 0, false, err
	}
	n, off := int64(binary.BigEndian.Uint32(b[4:])), binary.BigEndian.Uint64(b[16:])
	op = mirror.Op{Kind: mirror.Kind(b[0]), Durable: b[1] == 1, Allocate: b[3]&opAllocate != 0, Number: binary.BigEndian.Uint64(b[8:])}
	op.Mismatch = b[3]&opMismatch != 0
	switch op.Kind {
	case mirror.Write, mirror.Resync, mirror.Compare, mirror.Zero:
		limit := int64(maxData)
		if op.Kind == mirror.Zero {
			limit = mirror.MaxZero
		}
		if n == 0 || n > limit || n%mirror.BlockSize != 0 || off%mirror.BlockSize != 0 || off > uint64(size) || int64(off)+n > size {
			return op, 0, false, fmt.Errorf("a range of %d bytes at %d: the disk has %d", n, off, size)
		}
		op.Off, op.Length = int64(off), n
		if op.Kind == mirror.Compare || op.Kind == mirror.Zero {
			return op, 0, false, nil
		}
		return op, int(n), b[3]&opPacked != 0, nil
	case mirror.Flush, mirror.ResyncDone, mirror.Advance, mirror.Checkpoint, mirror.Clear:
		if n > maxGreeting || n != 0 && op.Kind != mirror.Checkpoint && op.Kind != mirror.Clear {
			return op, 0, false, fmt.Errorf("an op of kind %d with %d bytes of data", op.Kind, n)
		}
		if off > mirror.MaxGeneration || b[2] != 0 && b[2] != mirror.LatestFormat {
			return op, 0, false, errors.New("an op with a generation or format out of range")
		}
		op.Generation, op.Format = off, int(b[2])
		return op, int(n), false, nil
	}
	return op, 0, false, fmt.Errorf("an op of kind %d: the other end has another version", op.Kind)
}

// readOp returns an op and, for a Write or a Resync, its data in a pooled buffer.
func readOp(r io.Reader, g mirror.Geometry) (op mirror.Op, data []byte, err error) {
	op, length, packed, err := readHeader(r, g.Size)
	if err != nil || length == 0 {
		return op, nil, err
	}
	data = buffers.get(length)
	if packed {
		return op, data, readPacked(r, data)
	}
	if _, err = io.ReadFull(r, data); err != nil || op.Length > 0 {
		return op, data, err
	}
	defer buffers.put(data)
	op.Bitmap, err = decodeBitmap(data, g.Regions())
	return op, nil, err
}

// opResult is a replica's response to an op.
type opResult struct {
	number uint64
	failed error
	sums   []mirror.Sum
}

// appendResult appends the number of an op, followed by its error text or its checksums.
func appendResult(b []byte, a opResult) []byte {
	b = binary.BigEndian.AppendUint64(b, a.number)
	switch {
	case a.failed != nil:
		text := a.failed.Error()
		text = text[:min(len(text), maxErrorText)]
		return append(binary.BigEndian.AppendUint16(b, uint16(len(text))), text...)
	case a.sums == nil:
		return binary.BigEndian.AppendUint16(b, 0)
	}
	b = binary.BigEndian.AppendUint16(b, resultSums|uint16(len(a.sums)))
	for i := range a.sums {
		b = append(b, a.sums[i][:]...)
	}
	return b
}

func readResult(r io.Reader) (a opResult, err error) {
	var b [resultLength]byte
	if _, err := io.ReadFull(r, b[:]); err != nil {
		return a, err
	}
	a.number = binary.BigEndian.Uint64(b[:])
	switch length := int(binary.BigEndian.Uint16(b[8:])); {
	case length == 0:
	case length <= maxErrorText:
		text := make([]byte, length)
		_, err = io.ReadFull(r, text)
		a.failed = errors.New(string(text))
	case length > resultSums && length-resultSums <= maxData/mirror.BlockSize:
		a.sums = make([]mirror.Sum, length-resultSums)
		for i := 0; i < len(a.sums) && err == nil; i++ {
			_, err = io.ReadFull(r, a.sums[i][:])
		}
	default:
		err = fmt.Errorf("an answer of length %d", length)
	}
	return a, err
}
