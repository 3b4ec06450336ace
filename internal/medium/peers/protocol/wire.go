package protocol

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
)

// A stream is messages: type u8, length u16, body (docs/internals/protocol.md, Between peers).
const (
	typeHello  = 1 // JSON
	typeRecord = 2
	typeFlush  = 3 // the name of a service; empty: the node record
	typeEnd    = 4 // of an update: router IDs, u32 each
)

// MaxPeers is how many nodes a cluster of peers has at most: they form a full mesh.
const MaxPeers = 32

// maxRecords is the maximum number of records per node: one per service, and the node record.
const maxRecords = medium.MaxInstances + 1

// Hello is the first message in each direction. A publisher repeats it when its peer list changes.
type Hello struct {
	// To is the destination of a relay request.
	To string `json:"to,omitempty"`
	// Address is where the sender receives heartbeats; invalid: it wants none.
	Address   netip.AddrPort `json:"address,omitzero"`
	Heartbeat time.Duration  `json:"heartbeat_ns"`
	// Highest is the highest incarnation of the receiver that the sender has seen.
	Highest uint64 `json:"highest,omitempty"`
	// Process is a random number that changes when the sender's srrd restarts; 0: version 1.1.0 or older.
	Process uint64 `json:"process,omitempty"`
	// Peers is the sender's configured peer list.
	Peers map[string]netip.AddrPort `json:"peers,omitempty"`
}

// Update holds the changes since the previous update; the first update of a stream holds the full state.
type Update struct {
	Records []medium.Record
	Flushed []string      // by service
	Hears   []routerid.ID // the peers from which the sender has a direct, open stream
	// Peers is the sender's new peer list, from a repeated hello; nil: it is unchanged.
	Peers map[string]netip.AddrPort
}

func appendMessage(b []byte, kind byte, body []byte) []byte {
	return append(binary.BigEndian.AppendUint16(append(b, kind), uint16(len(body))), body...)
}

func readMessage(r io.Reader) (kind byte, body []byte, err error) {
	var head [3]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return 0, nil, err
	}
	body = make([]byte, binary.BigEndian.Uint16(head[1:]))
	_, err = io.ReadFull(r, body)
	return head[0], body, err
}

// Bytes returns the encoded message.
func (h Hello) Bytes() []byte {
	body, err := json.Marshal(h)
	if err != nil {
		panic(err) // all fields can be marshalled
	}
	return appendMessage(nil, typeHello, body)
}

// ErrMalformed is wrapped by all errors about invalid messages from a peer.
var ErrMalformed = errors.New("it sends messages that this version of srrd does not understand")

// longestHeartbeat is the longest interval that the configuration permits.
const longestHeartbeat = 10 * time.Second

// ReadHello reads the first message.
func ReadHello(r io.Reader) (h Hello, err error) {
	kind, body, err := readMessage(r)
	if err != nil {
		return Hello{}, err
	}
	return parseHello(kind, body)
}

func parseHello(kind byte, body []byte) (h Hello, err error) {
	if kind != typeHello || json.Unmarshal(body, &h) != nil || h.Heartbeat > longestHeartbeat || len(h.Peers) > MaxPeers {
		return Hello{}, fmt.Errorf("%w: no hello", ErrMalformed)
	}
	return h, nil
}

// ReadUpdate reads the next update of an author. Messages of other types are of a later version.
func ReadUpdate(r io.Reader, cluster string, author routerid.ID) (u Update, err error) {
	for range 2*maxRecords + 2 {
		kind, body, err := readMessage(r)
		if err != nil {
			return Update{}, err
		}
		switch kind {
		case typeHello:
			h, err := parseHello(kind, body)
			if err != nil {
				return Update{}, err
			}
			u.Peers = h.Peers
		case typeRecord:
			record, err := medium.Decode(cluster, author, body)
			if err != nil {
				return Update{}, fmt.Errorf("%w: %w", ErrMalformed, err)
			}
			u.Records = append(u.Records, record)
		case typeFlush:
			if len(body) <= maxName { // no service has a longer one
				u.Flushed = append(u.Flushed, string(body))
			}
		case typeEnd:
			for ; len(body) >= 4 && len(u.Hears) < MaxPeers; body = body[4:] {
				u.Hears = append(u.Hears, routerid.ID(binary.BigEndian.Uint32(body)))
			}
			return u, nil
		}
	}
	return Update{}, fmt.Errorf("%w: an update of more than %d records", ErrMalformed, maxRecords)
}

const maxName = 32

// Snapshot is the immutable state that a node publishes.
type Snapshot struct {
	records map[string]encoded // by service
	hears   []routerid.ID
	highest map[routerid.ID]uint64
}

type encoded struct {
	version medium.Version
	bytes   []byte
}

// Highest is the highest incarnation that was seen of another node.
func (s *Snapshot) Highest(of routerid.ID) uint64 { return s.highest[of] }

// AppendUpdate appends the difference from before, the snapshot that the subscriber has (nil: none). A slow subscriber
// thus costs no memory: it skips superseded versions.
func (s *Snapshot) AppendUpdate(b []byte, before *Snapshot) []byte {
	if before == nil {
		before = &Snapshot{}
	}
	for name, e := range s.records {
		if before.records[name].version != e.version {
			b = appendMessage(b, typeRecord, e.bytes)
		}
	}
	for name := range before.records {
		if _, there := s.records[name]; !there {
			b = appendMessage(b, typeFlush, []byte(name))
		}
	}
	var hears []byte
	for _, id := range s.hears {
		hears = binary.BigEndian.AppendUint32(hears, uint32(id))
	}
	return appendMessage(b, typeEnd, hears)
}

// A heartbeat is the sender's router ID u32, a counter u64, and the first half of their HMAC-SHA-256.
const (
	signedSize    = 4 + 8
	HeartbeatSize = signedSize + sha256.Size/2
)

// HeartbeatAuth generates or verifies the heartbeats of one stream. The key is per stream, so heartbeats cannot be
// replayed on another.
type HeartbeatAuth struct {
	Key     []byte
	counter uint64
}

func (p *HeartbeatAuth) sign(b []byte) []byte {
	h := hmac.New(sha256.New, p.Key)
	h.Write(b)
	return h.Sum(nil)[:HeartbeatSize-signedSize]
}

// Next returns the next heartbeat of a node.
func (p *HeartbeatAuth) Next(from routerid.ID) []byte {
	p.counter++
	b := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(nil, uint32(from)), p.counter)
	return append(b, p.sign(b)...)
}

// Sender returns the unverified sender of a heartbeat; 0 if b is not a heartbeat.
func Sender(b []byte) routerid.ID {
	if len(b) != HeartbeatSize {
		return 0
	}
	return routerid.ID(binary.BigEndian.Uint32(b))
}

// Fresh reports whether a heartbeat is genuine, and newer than all before it.
func (p *HeartbeatAuth) Fresh(b []byte) bool {
	if len(b) != HeartbeatSize || !hmac.Equal(p.sign(b[:signedSize]), b[signedSize:]) {
		return false
	}
	counter := binary.BigEndian.Uint64(b[4:])
	if counter <= p.counter {
		return false
	}
	p.counter = counter
	return true
}
