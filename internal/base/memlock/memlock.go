// Package memlock keeps a process in memory, so that it goes on running while the system disk stalls.
package memlock

import (
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// Lock locks the whole program in memory, and every other page once the process has touched it. It reads the program
// from the disk, which can take seconds. Child processes are not affected.
func Lock() error {
	// MCL_ONFAULT: Go reserves far more memory than it uses.
	if err := unix.Mlockall(unix.MCL_CURRENT | unix.MCL_FUTURE | unix.MCL_ONFAULT); err != nil {
		return fmt.Errorf("mlockall: %w", err)
	}
	return preload()
}

// preload faults in the program. A hung disk would otherwise block the process at the first function that it has never
// called.
func preload() error {
	maps, err := os.ReadFile("/proc/self/maps")
	if err != nil {
		return err
	}
	for line := range strings.Lines(string(maps)) {
		var from, to uintptr
		var rights, offset, device string
		var inode uint64
		_, err := fmt.Sscanf(line, "%x-%x %s %s %s %d", &from, &to, &rights, &offset, &device, &inode)
		if err != nil || inode == 0 || rights[0] != 'r' {
			continue // not a readable file mapping
		}
		if _, _, errno := unix.Syscall(unix.SYS_MADVISE, from, to-from, unix.MADV_POPULATE_READ); errno != 0 {
			return fmt.Errorf("read %x-%x: %w", from, to, errno)
		}
	}
	return nil
}
