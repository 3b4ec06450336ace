package fencing

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"io/fs"
	"os"

	"srr/internal/base/atomicfile"
)

const (
	hostIDFile   = "host-id" // in paths.state
	hardwareUUID = "/sys/class/dmi/id/product_uuid"
)

// identify reads the host ID outside the loop, if it is needed and still unknown.
func (f *Fencing) identify() {
	if len(f.host.Config().Fencing) == 0 || f.hostID != 0 || f.identifying {
		return
	}
	f.identifying = true
	dir := f.host.Config().Paths.State
	go func() {
		id, err := readHostID(dir)
		f.host.Do(func() {
			f.hostID, f.identifying, f.hostFault = id, false, ""
			if err != nil {
				f.hostFault = err.Error()
			}
			f.report()
		})
	}()
}

// readHostID returns the number to which the verification of this node's device is bound. It changes with a new
// installation, and when the disk moves to other hardware, which has another BMC.
func readHostID(stateDir string) (uint64, error) {
	root, err := os.OpenRoot(stateDir)
	if err != nil {
		return 0, err
	}
	defer root.Close()
	random, err := root.ReadFile(hostIDFile)
	if errors.Is(err, fs.ErrNotExist) {
		random = []byte(rand.Text() + "\n")
		err = atomicfile.WriteFile(root, hostIDFile, random, 0o600)
	}
	if err != nil {
		return 0, err
	}
	uuid, _ := os.ReadFile(hardwareUUID) // not all hardware has one
	sum := sha256.Sum256(append(random, uuid...))
	return binary.BigEndian.Uint64(sum[:]) | 1, nil
}
