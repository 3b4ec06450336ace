package enforcer

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"srr/internal/lease"
)

// board is memory that srrd and the fence share. srrd writes its deadlines there, the fence
// reads them when one of those that it has read before is over, and right before it acts. So a
// renewal costs nobody a message, and a fence that has slept finds no old ones in a queue.
type board struct{ cells []cell }

// cell has the deadlines of one unit. Each is valid by itself, also while srrd writes the others.
type cell struct{ stop, kill, reset, end atomic.Int64 }

// maxUnits is how many names a srrd may use from its start to its end.
const maxUnits = 1 << 15

const boardSize = maxUnits * int(unsafe.Sizeof(cell{}))

// newBoard returns a board, and the file with which it is handed on. Its pages take no memory
// before they are used.
func newBoard() (*board, *os.File, error) {
	fd, err := unix.MemfdCreate("srr-fence", unix.MFD_CLOEXEC|unix.MFD_ALLOW_SEALING)
	if err != nil {
		return nil, nil, fmt.Errorf("create shared memory for the fence: %w", err)
	}
	f := os.NewFile(uintptr(fd), "fence")
	err = f.Truncate(int64(boardSize))
	if err == nil { // who reads what was cut off is killed
		_, err = unix.FcntlInt(f.Fd(), unix.F_ADD_SEALS, unix.F_SEAL_SHRINK|unix.F_SEAL_GROW|unix.F_SEAL_SEAL)
	}
	var b *board
	if err == nil {
		b, err = openBoard(f)
	}
	if err != nil {
		f.Close()
		return nil, nil, fmt.Errorf("create shared memory for the fence: %w", err)
	}
	return b, f, nil
}

// openBoard maps one. It is given back when nobody uses it any more.
func openBoard(f *os.File) (*board, error) {
	if info, err := f.Stat(); err != nil || info.Size() != int64(boardSize) {
		return nil, errors.Join(errors.New("the shared memory of srrd has an unexpected size"), err)
	}
	memory, err := unix.Mmap(int(f.Fd()), 0, boardSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return nil, fmt.Errorf("map the memory of srrd: %w", err)
	}
	b := &board{unsafe.Slice((*cell)(unsafe.Pointer(&memory[0])), maxUnits)}
	runtime.AddCleanup(b, func(memory []byte) { _ = unix.Munmap(memory) }, memory)
	return b, nil
}

// write sets deadlines. That to kill says whether there are any: it is written last, read
// first, and the others stay when it goes. So nobody ever reads it together with a zero.
func (b *board) write(i int, at lease.Deadlines) {
	c := &b.cells[i]
	if at.Kill != 0 {
		c.stop.Store(int64(at.Stop))
		c.reset.Store(int64(at.Reset))
		c.end.Store(int64(at.End))
	}
	c.kill.Store(int64(at.Kill))
	runtime.KeepAlive(b)
}

func (b *board) read(i int) (at lease.Deadlines) {
	c := &b.cells[i]
	if at.Kill = time.Duration(c.kill.Load()); at.Kill != 0 {
		at.Stop = time.Duration(c.stop.Load())
		at.Reset = time.Duration(c.reset.Load())
		at.End = time.Duration(c.end.Load())
	}
	runtime.KeepAlive(b)
	return at
}
