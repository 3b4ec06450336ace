// Package votes is the transport and storage of package lease. It carries requests and responses over TCP and TLS 1.3
// with the nodes' certificates, and persists the state of a voter.
package votes

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"time"

	"srr/internal/lease"
	"srr/internal/transport"
)

// Protocol is the ALPN protocol name.
const Protocol = "srr-lease/1"

// idleTimeout is how long a voter keeps a connection without requests.
const idleTimeout = 10 * time.Minute

// Identity is the required subset of identity.Store.
type Identity = transport.Identity

// write appends a length-prefixed message to the buffer.
func write(w *bufio.Writer, encode func([]byte) []byte) error {
	b := encode(append(w.AvailableBuffer(), 0, 0, 0, 0))
	binary.BigEndian.PutUint32(b, uint32(len(b)-4))
	_, err := w.Write(b)
	return err
}

// bufferSize is one TLS record, which holds a batch of some hundred renewals.
const bufferSize = 16 << 10

// frameBuffered reports whether the next message is completely buffered.
func frameBuffered(r *bufio.Reader) bool {
	if r.Buffered() < 4 {
		return false
	}
	size, _ := r.Peek(4) // cannot fail: they are buffered
	return int64(binary.BigEndian.Uint32(size)) <= int64(r.Buffered()-4)
}

// read returns the next message, which is valid until the next call. Memory is allocated as data arrive, not by the
// announced length.
func read(r *bufio.Reader) ([]byte, error) {
	size, err := r.Peek(4)
	if err != nil {
		return nil, err
	}
	n := binary.BigEndian.Uint32(size)
	_, _ = r.Discard(len(size)) // cannot fail: they are buffered
	if n > lease.MaxMessage {
		return nil, fmt.Errorf("a message of %d bytes: the limit is %d", n, lease.MaxMessage)
	}
	if int(n) <= r.Buffered() {
		defer r.Discard(int(n))
		return r.Peek(int(n))
	}
	message, err := io.ReadAll(io.LimitReader(r, int64(n)))
	if err == nil && len(message) < int(n) {
		err = io.ErrUnexpectedEOF
	}
	return message, err
}
