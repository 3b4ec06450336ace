package server

import (
	"testing"

	"srr/internal/mirror"
	"srr/internal/mirror/disk"
)

// committer is the part of a disk that a database uses.
type committer interface {
	WriteAt(p []byte, off int64, durable bool) error
	Flush() error
}

// BenchmarkCommit measures the mirror's overhead for a database commit, which is a write and a flush, with replicas on
// three nodes whose links cost nothing. The baseline is the primary's replica alone.
func BenchmarkCommit(b *testing.B) { benchmark(b, mirror.BlockSize) }

// BenchmarkStream is the same with the largest writes.
func BenchmarkStream(b *testing.B) { benchmark(b, maxData) }

func benchmark(b *testing.B, length int) {
	data := disk.Aligned(length)
	for name, open := range map[string]func(n *node) committer{
		"mirror": func(n *node) committer { return n.hold(1) },
		"floor":  func(n *node) committer { return n.disk },
	} {
		b.Run(name, func(b *testing.B) {
			to := open(newCluster(b).nodes["n1"])
			b.SetBytes(int64(length))
			b.ResetTimer()
			for i := range b.N {
				if to.WriteAt(data, int64(i*length%(4<<20)), false) != nil || to.Flush() != nil {
					b.Fatal("no answer")
				}
			}
		})
	}
}
