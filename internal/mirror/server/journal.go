package server

import (
	"encoding/binary"
	"errors"
	"os"
	"os/exec"
)

// Where the superblock of ext3 and ext4 says that the journal has to be replayed
// (Documentation/filesystems/ext4/super.rst of Linux).
const (
	superblockAt  = 1024
	magicAt       = 0x38
	incompatAt    = 0x60
	extMagic      = 0xEF53
	needsRecovery = 0x4
)

// replayJournal does for ext3 and ext4 what the mount after a loss of power would do, but faster: the
// kernel asks for a journal block by block, and each is a request to this process. Where it fails, the
// mount still replays the journal.
func replayJournal(path string) error {
	if dirty, err := hasDirtyJournal(path); !dirty {
		return err
	}
	err := run("e2fsck", "-p", "-E", "journal_only", path)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == 1 { // it has corrected something
		return nil
	}
	return err
}

func hasDirtyJournal(path string) (bool, error) {
	f, err := os.Open(path)
	if err != nil {
		return false, err
	}
	defer f.Close()
	var b [incompatAt + 4]byte
	if _, err := f.ReadAt(b[:], superblockAt); err != nil {
		return false, err
	}
	return binary.LittleEndian.Uint16(b[magicAt:]) == extMagic && binary.LittleEndian.Uint32(b[incompatAt:])&needsRecovery != 0, nil
}
