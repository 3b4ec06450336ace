package daemon

import (
	"fmt"
	"os"
)

// bootID reads the kernel's boot ID.
func bootID() (id [16]byte, err error) {
	b, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return id, fmt.Errorf("read the boot ID: %w", err)
	}
	n := 0
	for _, c := range b {
		v, ok := hexValue(c)
		if !ok {
			continue
		}
		if n < 32 {
			id[n/2] = id[n/2]<<4 | v
		}
		n++
	}
	if n != 32 {
		return id, fmt.Errorf("read the boot ID: %q is not a valid ID", b)
	}
	return id, nil
}

func hexValue(c byte) (byte, bool) {
	switch {
	case c >= '0' && c <= '9':
		return c - '0', true
	case c >= 'a' && c <= 'f':
		return c - 'a' + 10, true
	}
	return 0, false
}
