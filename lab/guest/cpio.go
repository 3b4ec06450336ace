package guest

import (
	"bufio"
	"fmt"
	"io"
	"path"

	"golang.org/x/sys/unix"
)

// archive is an initramfs: cpio in the format newc (Documentation/driver-api/early-userspace/buffer-format.rst).
type archive struct {
	w     *bufio.Writer
	inode int
	known map[string]bool // names that are in it
}

func newArchive(w io.Writer) *archive {
	return &archive{w: bufio.NewWriterSize(w, 1<<20), known: map[string]bool{".": true}}
}

// add writes a file, directory or link, after its parent directories. An existing entry is kept.
func (a *archive) add(name string, mode uint32, data []byte) error {
	if a.known[name] {
		return nil
	}
	if err := a.add(path.Dir(name), unix.S_IFDIR|0o755, nil); err != nil {
		return err
	}
	a.known[name] = true
	return a.write(name, mode, data)
}

func (a *archive) write(name string, mode uint32, data []byte) error {
	a.inode++
	// Inode, mode, owner, group, links, time, size, device and special device, length of the name
	// with its zero, and a sum that this format does not use.
	header := fmt.Sprintf("070701%08X%08X%08X%08X%08X%08X%08X%08X%08X%08X%08X%08X%08X%s\x00",
		a.inode, mode, 0, 0, 1, 0, len(data), 0, 0, 0, 0, len(name)+1, 0, name)
	for _, part := range [][]byte{[]byte(header), data} {
		if _, err := a.w.Write(part); err != nil {
			return err
		}
		if _, err := a.w.Write(make([]byte, -len(part)&3)); err != nil {
			return err
		}
	}
	return nil
}

func (a *archive) close() error {
	if err := a.write("TRAILER!!!", 0, nil); err != nil {
		return err
	}
	return a.w.Flush()
}
