package config

import (
	"encoding/binary"
	"hash/fnv"

	"golang.org/x/sys/unix"
)

// Stamp changes when one of the files that Load would read is edited, added, removed or given to another
// owner. It reads none of them. The shared configuration is left out, since srrd writes it.
func Stamp(path string) uint64 {
	files, problems, _ := listFiles(path, nil)
	h := fnv.New64a()
	b := binary.AppendUvarint(nil, uint64(len(problems)))
	for _, name := range files {
		var st unix.Stat_t
		_ = unix.Stat(name, &st) // zero stands for a missing file
		b = append(b, name...)
		for _, n := range []int64{int64(st.Ino), st.Size, int64(st.Mode), int64(st.Uid), st.Ctim.Nano()} {
			b = binary.AppendVarint(b, n)
		}
		h.Write(b)
		b = b[:0]
	}
	return h.Sum64()
}
