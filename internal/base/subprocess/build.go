package subprocess

import (
	"crypto/sha256"
	"debug/elf"
	"fmt"
	"io"
	"os"
	"sync"
)

// Build identifies this program to resident processes: its version, and a digest of its content.
// The version alone is not enough, since all builds between two releases have the same one.
func Build(version string) string { return version + " " + ownDigest() }

var ownDigest = sync.OnceValue(func() string { return digest(program) })

// digest prefers the Go build ID, which the linker derives from the content: hashing the whole file
// would delay the start of the enforcer. It is empty for a file that cannot be read.
func digest(path string) string {
	f, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer f.Close()
	var content io.Reader = f
	if e, err := elf.NewFile(f); err == nil {
		const shortest = 64 // anything shorter was set by -ldflags=-buildid, and is no hash
		if note := e.Section(".note.go.buildid"); note != nil && note.Size >= shortest {
			content = note.Open()
		}
	}
	h := sha256.New()
	if _, err := io.Copy(h, content); err != nil {
		return ""
	}
	return fmt.Sprintf("%x", h.Sum(nil)[:8])
}
