package batchio

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func socketpair(t *testing.T) (conns [2]net.Conn) {
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	for i, fd := range fds {
		f := os.NewFile(uintptr(fd), "")
		conns[i], err = net.FileConn(f)
		if err != nil {
			t.Fatal(err)
		}
		f.Close()
		t.Cleanup(func() { conns[i].Close() })
	}
	return conns
}

// TestStream writes more buffers than one call takes, and more bytes than the socket holds.
func TestStream(t *testing.T) {
	random := rand.NewChaCha8([32]byte{})
	buffers := make([][]byte, 3*maxVectors)
	for i := range buffers {
		buffers[i] = make([]byte, random.Uint64()%3*700)
		_, _ = random.Read(buffers[i])
	}
	want := slices.Concat(buffers...)
	a, b := net.Pipe()
	for _, conns := range [][2]net.Conn{socketpair(t), {a, b}} {
		go func() {
			defer conns[0].Close()
			if n, err := NewSocket(conns[0]).WriteAll(slices.Clone(buffers)); n != len(want) || err != nil {
				t.Errorf("%d of %d bytes: %v", n, len(want), err)
			}
		}()
		if got, err := io.ReadAll(NewSocket(conns[1])); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%T: %d other bytes: %v", conns[1], len(got), err)
		}
	}
}

// TestInterrupted: deadlines apply, also after a handover has made the descriptor a blocking one.
func TestInterrupted(t *testing.T) {
	conns := socketpair(t)
	raw, _ := conns[0].(*net.UnixConn).SyscallConn()
	_ = raw.Control(func(fd uintptr) { _ = unix.SetNonblock(int(fd), false) })
	s := NewSocket(conns[0])
	for name, call := range map[string]func([]byte) (int, error){"read": s.Read, "write": s.Write} {
		_ = conns[0].SetDeadline(time.Now().Add(50 * time.Millisecond))
		if _, err := call(make([]byte, 16<<20)); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("%s: %v", name, err)
		}
	}
	_ = conns[0].SetDeadline(time.Time{})
	conns[1].Close()
	if _, err := s.Write([]byte{1}); !errors.Is(err, unix.EPIPE) && !errors.Is(err, unix.ECONNRESET) {
		t.Errorf("write to a closed socket: %v", err)
	}
}

func TestDrain(t *testing.T) {
	items := make(chan int, 3)
	items <- 1
	items <- 2
	var batches [][]int
	Drain(items, func(batch []int) {
		batches = append(batches, slices.Clone(batch))
		if len(batches) == 1 {
			items <- 3
			close(items)
		}
	})
	if !slices.EqualFunc(batches, [][]int{{1, 2}, {3}}, slices.Equal) {
		t.Errorf("batches %v", batches)
	}
}
