package platform

import (
	"encoding/hex"
	"fmt"
	"os"
	"strings"
)

// bootID reads the kernel's boot ID, a UUID.
func bootID() ([16]byte, error) {
	text, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return [16]byte{}, fmt.Errorf("read the boot ID: %w", err)
	}
	id, err := hex.DecodeString(strings.ReplaceAll(strings.TrimSpace(string(text)), "-", ""))
	if err != nil || len(id) != 16 {
		return [16]byte{}, fmt.Errorf("read the boot ID: %q is not a valid ID", text)
	}
	return [16]byte(id), nil
}
