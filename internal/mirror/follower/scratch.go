package follower

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"srr/internal/mirror"
	"srr/internal/mirror/history"
)

// scratch holds the writes to an open point. They go to the history's directory, and to memory while that is full: the
// accident that makes a point necessary often fills the history too. Reserving room instead would shrink every history, and
// not help one that is full already.
type scratch struct {
	home Home
	dir  string
	// The files have no name, so no crash leaves them behind. They are sparse, with each block at its offset.
	file   *os.File // nil: there was no room to create it
	memory *os.File
	// memoryLeft is how many more bytes memory may take. A block stays there once it is there.
	memoryLeft int64
	inMemory   map[int64]bool // has the number of each written block
}

func (h Home) newScratch(dir string) (*scratch, error) {
	fd, err := unix.MemfdCreate("scratch", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("create the scratch file in memory: %w", err)
	}
	s := &scratch{home: h, dir: dir, memoryLeft: availableMemory() / 2, inMemory: map[int64]bool{}}
	s.memory = os.NewFile(uintptr(fd), "scratch")
	s.file, err = os.CreateTemp(dir, "scratch")
	if err == nil {
		err = os.Remove(s.file.Name())
	}
	if err != nil && !isNoRoom(err) {
		s.close()
		return nil, fmt.Errorf("create the scratch file: %w", err)
	}
	return s, nil
}

// availableMemory returns 0 if that is unknown.
func availableMemory() int64 {
	text, _ := os.ReadFile("/proc/meminfo")
	_, rest, _ := strings.Cut(string(text), "MemAvailable:")
	var kibibytes int64
	_, _ = fmt.Sscan(rest, &kibibytes)
	return kibibytes << 10
}

func (s *scratch) close() {
	s.memory.Close()
	if s.file != nil {
		s.file.Close()
	}
}

// fileOf returns the file that has a block; nil: it was not written.
func (s *scratch) fileOf(off int64) *os.File {
	switch inMemory, isWritten := s.inMemory[off/mirror.BlockSize]; {
	case inMemory:
		return s.memory
	case isWritten:
		return s.file
	}
	return nil
}

// writeAt writes whole blocks.
func (s *scratch) writeAt(p []byte, off int64) error {
	isInFile := false
	if s.file != nil && s.home.checkRoom(s.dir, int64(len(p))) == nil {
		_, err := s.file.WriteAt(p, off)
		if err != nil && !isNoRoom(err) {
			return err
		}
		isInFile = err == nil
	}
	for data := range slices.Chunk(p, mirror.BlockSize) {
		block := off / mirror.BlockSize
		if isInFile && !s.inMemory[block] {
			s.inMemory[block] = false
		} else if err := s.writeToMemory(data, block); err != nil {
			return err
		}
		off += mirror.BlockSize
	}
	return nil
}

func (s *scratch) writeToMemory(data []byte, block int64) error {
	if !s.inMemory[block] {
		if s.memoryLeft < mirror.BlockSize {
			return fmt.Errorf("%w, and the writes have taken half of the available memory: enlarge %s", history.ErrFull, s.dir)
		}
		s.memoryLeft -= mirror.BlockSize
	}
	if _, err := s.memory.WriteAt(data, block*mirror.BlockSize); err != nil {
		return err
	}
	s.inMemory[block] = true
	return nil
}
