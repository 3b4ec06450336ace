package nbd

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"log/slog"
	"net"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"srr/internal/mirror/nbd/nbdtest"
)

// connection returns a client's end, and the session of the other.
func connection(t *testing.T) (net.Conn, *Session) {
	t.Helper()
	ours, theirs, err := socketpair()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ours.Close() })
	return ours, &Session{File: theirs}
}

// relay has a new server serve a session for a moment.
func relay(t *testing.T, d Disk, session *Session) *Session {
	t.Helper()
	s := newServer(t, d)
	ended, err := s.Resume(t.Context(), session)
	if err != nil {
		t.Fatal(err)
	}
	time.Sleep(time.Millisecond)
	if session, err = s.Suspend(t.Context()); err != nil || session == nil {
		t.Fatalf("%v, %v", session, err)
	}
	if err := <-ended; !errors.Is(err, ErrSuspended) {
		t.Fatal(err)
	}
	return session
}

// TestSuspendUnderLoad: a client with many requests in flight passes through many servers.
func TestSuspendUnderLoad(t *testing.T) {
	const workers, area = 8, 64 * BlockSize
	d := newRAMDisk(t, workers*area/BlockSize)
	conn, session := connection(t)
	client := nbdtest.New(conn, d.Size())
	ctx, enough := context.WithCancel(t.Context())
	var working sync.WaitGroup
	for w := range int64(workers) {
		working.Go(func() {
			for round := byte(0); ctx.Err() == nil; round++ {
				want, got := bytes.Repeat([]byte{round}, area), make([]byte, area)
				err := client.WriteAt(want, w*area, false)
				if _, readErr := client.ReadAt(got, w*area); err != nil || readErr != nil || !bytes.Equal(got, want) {
					t.Errorf("round %d: %v, %v", round, err, readErr)
					return
				}
			}
		})
	}
	for range 20 {
		session = relay(t, d, session)
	}
	enough()
	if _, err := newServer(t, d).Resume(t.Context(), session); err != nil {
		t.Fatal(err)
	}
	working.Wait()
}

// TestSuspendInsideRequest: a client that stalls in a header, or in its data, does not hold a handover up.
func TestSuspendInsideRequest(t *testing.T) {
	d := newRAMDisk(t, 1)
	conn, session := connection(t)
	be, data := binary.BigEndian, bytes.Repeat([]byte("data"), BlockSize/4)
	write := be.AppendUint32(be.AppendUint32(nil, requestMagic), commandWrite)
	write = append(be.AppendUint32(be.AppendUint64(be.AppendUint64(write, 7), 0), BlockSize), data...)
	for _, part := range [][]byte{write[:10], write[10:101], write[101:]} {
		if _, err := conn.Write(part); err != nil {
			t.Fatal(err)
		}
		session = relay(t, d, session)
	}
	if _, err := newServer(t, d).Resume(t.Context(), session); err != nil {
		t.Fatal(err)
	}
	_ = conn.SetReadDeadline(time.Now().Add(10 * time.Second))
	reply := make([]byte, replyLength)
	if _, err := io.ReadFull(conn, reply); err != nil || !bytes.Equal(reply, appendReply(nil, 7, 0)) {
		t.Fatalf("%x, %v", reply, err)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if !bytes.Equal(d.bytes, data) {
		t.Error("other data were written")
	}
}

// TestSuspendGivesUp: while a request runs there is no session, and the client is still served.
func TestSuspendGivesUp(t *testing.T) {
	d, running, proceed := newRAMDisk(t, 1), make(chan struct{}, 2), make(chan struct{})
	d.before = func(string) error { running <- struct{}{}; <-proceed; return nil }
	conn, session := connection(t)
	s, client, flushed := newServer(t, d), nbdtest.New(conn, d.Size()), make(chan error)
	if _, err := s.Resume(t.Context(), session); err != nil {
		t.Fatal(err)
	}
	go func() { flushed <- client.Flush() }()
	<-running
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if session, err := s.Suspend(ctx); err == nil {
		t.Errorf("suspended with a request running: %v", session)
	}
	close(proceed)
	if err := errors.Join(<-flushed, client.Flush()); err != nil {
		t.Error(err)
	}
}

// TestReserve: it detects a client, and keeps others out.
func TestReserve(t *testing.T) {
	path := filepath.Join(t.TempDir(), "disk.sock")
	l, err := net.Listen("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	s := newServer(t, newRAMDisk(t, 1))
	go func() { _ = s.Listen(t.Context(), l, "web", slog.New(slog.DiscardHandler)) }()
	held, err := Reserve(path, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	defer held.Close()
	if _, err := Reserve(path, time.Minute); !errors.Is(err, ErrBusy) {
		t.Errorf("with a client: %v", err)
	}
}
