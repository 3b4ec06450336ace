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

// sharedDeadlines is memory that srrd and the enforcer share. srrd writes its deadlines there. The enforcer reads them
// when a deadline that it read earlier has passed, and right before it acts. So a renewal costs no message, and an
// enforcer that was suspended finds no stale deadlines in a queue.
type sharedDeadlines struct{ cells []cell }

// cell has the deadlines of one unit. Each deadline is valid by itself, even while srrd writes the others.
type cell struct{ stop, kill, reset, end atomic.Int64 }

// maxUnits is how many unit names one srrd process may use; cells are never reused.
const maxUnits = 1 << 15

const sharedSize = maxUnits * int(unsafe.Sizeof(cell{}))

// newSharedDeadlines returns the memory and the file with which it is passed to the enforcer. Its pages are allocated
// on first use.
func newSharedDeadlines() (*sharedDeadlines, *os.File, error) {
	fd, err := unix.MemfdCreate("srr-fence", unix.MFD_CLOEXEC|unix.MFD_ALLOW_SEALING)
	if err != nil {
		return nil, nil, fmt.Errorf("create shared memory for the enforcer: %w", err)
	}
	f := os.NewFile(uintptr(fd), "fence")
	err = f.Truncate(int64(sharedSize))
	if err == nil { // seal the size: reading a truncated mapping raises SIGBUS
		_, err = unix.FcntlInt(f.Fd(), unix.F_ADD_SEALS, unix.F_SEAL_SHRINK|unix.F_SEAL_GROW|unix.F_SEAL_SEAL)
	}
	var b *sharedDeadlines
	if err == nil {
		b, err = openSharedDeadlines(f)
	}
	if err != nil {
		f.Close()
		return nil, nil, fmt.Errorf("create shared memory for the enforcer: %w", err)
	}
	return b, f, nil
}

// openSharedDeadlines maps the file. The mapping is released by the garbage collector.
func openSharedDeadlines(f *os.File) (*sharedDeadlines, error) {
	if info, err := f.Stat(); err != nil || info.Size() != int64(sharedSize) {
		return nil, errors.Join(errors.New("the shared memory of srrd has an unexpected size"), err)
	}
	memory, err := unix.Mmap(int(f.Fd()), 0, sharedSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return nil, fmt.Errorf("map the memory of srrd: %w", err)
	}
	b := &sharedDeadlines{unsafe.Slice((*cell)(unsafe.Pointer(&memory[0])), maxUnits)}
	runtime.AddCleanup(b, func(memory []byte) { _ = unix.Munmap(memory) }, memory)
	return b, nil
}

// write sets the deadlines of a cell. The kill deadline marks the cell as valid: it is written last and read first, and
// clearing it leaves the others. So a reader never sees it together with a zero deadline.
func (b *sharedDeadlines) write(i int, at lease.Deadlines) {
	c := &b.cells[i]
	if at.Kill != 0 {
		c.stop.Store(int64(at.Stop))
		c.reset.Store(int64(at.Reset))
		c.end.Store(int64(at.End))
	}
	c.kill.Store(int64(at.Kill))
	runtime.KeepAlive(b)
}

func (b *sharedDeadlines) read(i int) (at lease.Deadlines) {
	c := &b.cells[i]
	at.Kill = time.Duration(c.kill.Load())
	if at.Kill != 0 {
		at.Stop = time.Duration(c.stop.Load())
		at.Reset = time.Duration(c.reset.Load())
		at.End = time.Duration(c.end.Load())
	}
	runtime.KeepAlive(b)
	return at
}
