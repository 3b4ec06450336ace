package server

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"srr/internal/base/atomicfile"
	"srr/internal/mirror"
)

// mayOverwrite consumes the --overwrite with which a replica was added. The voters keep that permission until a primary
// reaches the replica, and by then a reboot may have given the device's name to another disk. So this node records that
// it has used the permission before it destroys any data.
func mayOverwrite(w *DesiredMirror, r *mirror.Record, own *mirror.Replica) (bool, error) {
	room, err := w.location().Examine(true)
	if err == nil {
		err = w.location().Fit(room, r.Usable())
	}
	if err != nil { // nothing will be overwritten, so the permission stays
		return false, err
	}
	first, err := noteOnce(w.State, w.Service+".overwritten", own.ID)
	if err != nil {
		return false, fmt.Errorf("note that --overwrite was used: %w", err)
	}
	return first, nil
}

// noteOnce stores a text durably, and reports whether the file had another one before.
func noteOnce(dir, name, text string) (bool, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return false, err
	}
	defer root.Close()
	was, err := root.ReadFile(name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) || string(was) == text {
		return false, err
	}
	return true, atomicfile.WriteFile(root, name, []byte(text), 0o600)
}
