package apiserver

import (
	"context"
	"encoding/json"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"srr/internal/base/clock"
)

const (
	// writeTimeout is how long a client may take to read one message.
	writeTimeout = 10 * time.Second
	// keepAliveInterval is how often a stream sends a heartbeat.
	keepAliveInterval = 15 * time.Second
	// pageKeepAliveInterval is that of a packed stream. A page says that it has lost its server after two are missing.
	pageKeepAliveInterval = 5 * time.Second
)

// Stream writes a sequence of messages: as server-sent events (WHATWG HTML, section 9.2) if the client accepts
// text/event-stream, otherwise as newline-delimited JSON.
type Stream struct {
	mu     sync.Mutex // serializes Send and KeepAlive
	w      http.ResponseWriter
	rc     *http.ResponseController
	events bool
	packed bool
	closed bool // the handler has returned, so w must not be used
}

// NewStream begins a streaming response. The handler must Close it before it returns.
func NewStream(w http.ResponseWriter, r *http.Request) *Stream {
	s := &Stream{w: w, rc: http.NewResponseController(w)}
	s.events = strings.Contains(r.Header.Get("Accept"), "text/event-stream")
	s.open()
	return s
}

// NewPackedStream begins a gzip-encoded stream of events from a Packer. It is for browsers, which all support gzip.
func NewPackedStream(w http.ResponseWriter) *Stream {
	s := &Stream{w: w, rc: http.NewResponseController(w), events: true, packed: true}
	w.Header().Set("Content-Encoding", "gzip")
	s.open()
	return s
}

func (s *Stream) open() {
	h := s.w.Header()
	h.Set("Content-Type", typeLines)
	if s.events {
		h.Set("Content-Type", typeEvents)
	}
	h.Set("Cache-Control", "no-store")
	h.Set("X-Content-Type-Options", "nosniff")
	// The server's read time-out would otherwise end the stream.
	_ = s.rc.SetReadDeadline(time.Time{})
	s.w.WriteHeader(http.StatusOK)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.packed {
		_, _ = s.w.Write(gzipHeader)
	}
	_ = s.flush() // so that the client knows that it is connected
}

// Send writes v as JSON.
func (s *Stream) Send(event string, id uint64, v any) error {
	b, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return s.SendEncoded(event, id, b)
}

// SendEncoded writes a line of JSON, which must have no line breaks.
func (s *Stream) SendEncoded(event string, id uint64, line []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	_ = s.rc.SetWriteDeadline(time.Now().Add(writeTimeout))
	if s.events {
		head := "event: " + event + "\nid: " + strconv.FormatUint(id, 10) + "\ndata: "
		if _, err := s.w.Write([]byte(head)); err != nil {
			return err
		}
	}
	if _, err := s.w.Write(line); err != nil {
		return err
	}
	end := "\n"
	if s.events {
		end = "\n\n"
	}
	if _, err := s.w.Write([]byte(end)); err != nil {
		return err
	}
	return s.flush()
}

// SendPacked writes an event from a Packer.
func (s *Stream) SendPacked(event []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	_ = s.rc.SetWriteDeadline(time.Now().Add(writeTimeout))
	if _, err := s.w.Write(event); err != nil {
		return err
	}
	return s.flush()
}

// flush ends a message and clears the write deadline, because HTTP/2 resets a stream whose deadline passes even while
// it is idle.
func (s *Stream) flush() error {
	_ = s.rc.SetWriteDeadline(time.Now().Add(writeTimeout))
	err := s.rc.Flush()
	_ = s.rc.SetWriteDeadline(time.Time{})
	return err
}

// Close ends the stream.
func (s *Stream) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
}

// KeepAlive sends heartbeats until ctx ends, so that a dead client is detected.
func (s *Stream) KeepAlive(ctx context.Context) {
	interval := keepAliveInterval
	if s.packed {
		interval = pageKeepAliveInterval
	}
	for range clock.Every(ctx, interval) {
		if !s.heartbeat() {
			return
		}
	}
}

func (s *Stream) heartbeat() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return false
	}
	line := []byte("\n")
	switch {
	case s.packed:
		line = packedHeartbeat
	case s.events:
		line = []byte(":\n\n")
	}
	if _, err := s.w.Write(line); err != nil {
		return false
	}
	return s.flush() == nil
}
