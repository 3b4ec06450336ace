package nbd

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"log/slog"
	"net"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"srr/internal/mirror/nbd/nbdtest"
)

// wire writes numbers and texts as they are sent.
func wire(parts ...any) []byte {
	var b bytes.Buffer
	for _, p := range parts {
		if s, ok := p.(string); ok {
			b.WriteString(s)
		} else if err := binary.Write(&b, binary.BigEndian, p); err != nil {
			panic(err)
		}
	}
	return b.Bytes()
}

func ask(o option, data []byte) []byte { return wire("IHAVEOPT", o, uint32(len(data)), data) }

func answered(o option, t answerType, data []byte) []byte {
	return wire(uint64(answerMagic), o, t, uint32(len(data)), data)
}

// about is the data of INFO and GO.
func about(name string, items ...uint16) []byte {
	return wire(uint32(len(name)), name, uint16(len(items)), items)
}

func TestHandshake(t *testing.T) {
	greeting := wire("NBDMAGICIHAVEOPT", uint16(3))
	size := wire(uint64(5*BlockSize), uint16(0b1101))
	known := func(o option) []byte {
		return wire(answered(o, answerInfo, wire(uint16(0), size)),
			answered(o, answerInfo, wire(uint16(3), uint32(4096), uint32(4096), uint32(32<<20))),
			answered(o, answerAck, nil))
	}
	long := strings.Repeat("x", 4096)
	for _, c := range []struct {
		what string
		says []byte
		want []byte // after the greeting
		err  string // "": it has the disk
	}{
		{"old client", wire(uint32(1), ask(optionExportName, []byte("web"))), wire(size, make([]byte, 124)), ""},
		{"no zeros", wire(uint32(3), ask(optionExportName, nil)), size, ""},
		{"unknown name by an old client", wire(uint32(3), ask(optionExportName, []byte("db"))), nil, `there is only "web"`},
		{
			"qemu",
			wire(uint32(3), ask(8, nil), ask(optionGo, about("web", 3))),
			wire(answered(8, answerUnsupported, nil), known(optionGo)), "",
		},
		{
			"look around",
			wire(uint32(3), ask(optionList, nil), ask(optionInfo, about("")), ask(optionAbort, nil)),
			wire(answered(optionList, answerServer, wire(uint32(3), "web")), answered(optionList, answerAck, nil),
				known(optionInfo), answered(optionAbort, answerAck, nil)),
			"aborted the NBD handshake",
		},
		{
			"mistakes",
			wire(uint32(3), ask(optionList, []byte("x")), ask(optionGo, about(long)), ask(optionGo, nil),
				ask(optionGo, wire(uint32(1<<32-1), uint16(0))), ask(optionGo, wire(uint32(0), uint16(1)))),
			wire(answered(optionList, answerInvalid, []byte("LIST takes no data")),
				answered(optionGo, answerUnknown, []byte(`there is only "web"`)),
				answered(optionGo, answerInvalid, []byte("too short")),
				answered(optionGo, answerInvalid, []byte("the name is longer than the option")),
				answered(optionGo, answerInvalid, []byte("the list of items has another length than it says"))),
			"read an option: EOF",
		},
		{"unknown flags", wire(uint32(4)), nil, "unknown flags: 0x4"},
		{"other protocol", wire(uint32(3), "GET / HTTP/1.1\r\n"), nil, "an option begins with"},
		{"far too long", wire(uint32(3), "IHAVEOPT", optionGo, uint32(1<<31)), nil, "the limit is"},
		{"undecided", wire(uint32(3), bytes.Repeat(ask(99, nil), maxOptions)), bytes.Repeat(answered(99, answerUnsupported, nil), maxOptions), "without selecting an export"},
	} {
		var says bytes.Buffer
		taken := false
		h := handshake{
			flags: 13,
			r:     bufio.NewReader(bytes.NewReader(c.says)), w: &says, name: "web", size: 5 * BlockSize, sector: BlockSize,
			claim: func() bool { taken = true; return true },
		}
		err := h.run()
		if err == nil && c.err != "" || err != nil && (c.err == "" || !strings.Contains(err.Error(), c.err)) {
			t.Errorf("%s: %v instead of %q", c.what, err, c.err)
		}
		if taken != (c.err == "") {
			t.Errorf("%s: has the disk: %t", c.what, taken)
		}
		if got, want := says.Bytes(), wire(greeting, c.want); !bytes.Equal(got, want) {
			t.Errorf("%s: the server says\n%q instead of\n%q", c.what, got, want)
		}
	}
}

// TestListen: while one client has the disk the next one is refused, and gets it afterwards.
func TestListen(t *testing.T) {
	path := filepath.Join(t.TempDir(), "disk.sock")
	l, err := net.Listen("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	server := newServer(t, newRAMDisk(t, 4))
	var listening sync.WaitGroup
	listening.Go(func() {
		if err := server.Listen(ctx, l, "web", slog.New(slog.NewTextHandler(t.Output(), nil))); err != nil {
			t.Error(err)
		}
	})
	first, err := nbdtest.Dial(path, "web")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := nbdtest.Dial(path, "web"); err == nil || !strings.Contains(err.Error(), ErrBusy.Error()) {
		t.Errorf("a second client: %v", err)
	}
	if err := first.Close(); err != nil {
		t.Error(err)
	}
	var last *nbdtest.Client
	for deadline := time.Now().Add(time.Minute); last == nil; {
		// The server gives the disk back just after the first client has gone.
		if last, err = nbdtest.Dial(path, ""); err != nil && time.Now().After(deadline) {
			t.Fatal(err)
		}
	}
	stop()
	listening.Wait()
	if err := last.Flush(); err == nil || errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("after the end: %v", err)
	}
}

// scripted is a client whose whole input is available at once.
type scripted struct {
	net.Conn
	says io.Reader
}

func (s scripted) Read(p []byte) (int, error)  { return s.says.Read(p) }
func (s scripted) Write(p []byte) (int, error) { return len(p), nil }
func (s scripted) SetDeadline(time.Time) error { return nil }
func (s scripted) Close() error                { return nil }

// FuzzClient: for any client input, the disk gets only requests for whole blocks within its size.
func FuzzClient(f *testing.F) {
	requests := wire(
		uint32(requestMagic), uint16(0), uint16(commandRead), uint64(1), uint64(BlockSize), uint32(BlockSize),
		uint32(requestMagic), uint16(1), uint16(commandWrite), uint64(2), uint64(0), uint32(BlockSize), make([]byte, BlockSize),
		uint32(requestMagic), uint16(0), uint16(commandFlush), uint64(3), uint64(0), uint32(0),
		uint32(requestMagic), uint16(0), uint16(4), uint64(4), uint64(0), uint32(BlockSize),
		uint32(requestMagic), uint16(0), uint16(commandDisconnect), uint64(0), uint64(0), uint32(0))
	f.Add(wire(uint32(3), ask(optionGo, about("web", 3)), requests))
	f.Add(wire(uint32(3), ask(optionList, nil), ask(optionInfo, about("")), ask(optionExportName, nil), requests))
	f.Add(wire(uint32(3), ask(optionExportName, nil), uint32(requestMagic), uint32(commandWrite), uint64(1), ^uint64(0), ^uint32(0)))
	disk := newRAMDisk(f, 4)
	server := newServer(f, disk)
	f.Fuzz(func(t *testing.T, says []byte) {
		disk.t = t
		_ = server.serveClient(scripted{says: bytes.NewReader(says)}, "web")
		if len(server.using) != 0 || len(server.memory.held) != 0 {
			t.Error("the disk is still in use, or memory was not given back")
		}
	})
}
