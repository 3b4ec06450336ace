//go:build unix

package identity

import (
	"io/fs"
	"os"
	"syscall"
)

func readableByOthers(info fs.FileInfo) bool { return info.Mode().Perm()&0o077 != 0 }

// lockExclusively waits for a lock, which lasts until the file is closed.
func lockExclusively(f *os.File) error { return syscall.Flock(int(f.Fd()), syscall.LOCK_EX) }
