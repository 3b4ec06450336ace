package systemd

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"sync"
)

// history is what srrd has observed of the invocations of a service's units, and what systemd does not keep. An
// invocation is one run of a unit, from its start to its next start.
type history struct {
	mu     sync.Mutex
	file   string // for the next srrd; "": there is none
	stored storedHistory
}

// storedHistory is the JSON in the file.
type storedHistory struct {
	// Populated is the invocation of the configured unit that had processes after its start.
	Populated string
	// Unclean is the invocation in which a command of the stop has failed, and Cause says how. systemd forgets the
	// results of commands at a daemon-reload.
	Unclean, Cause string
}

// open reads what an earlier srrd has observed. A damaged file is as good as none.
func (h *history) open(file string) {
	h.file = file
	if text, err := os.ReadFile(file); err == nil {
		_ = json.Unmarshal(text, &h.stored)
	}
}

func (h *history) change(edit func(*storedHistory)) {
	h.mu.Lock()
	defer h.mu.Unlock()
	before := h.stored
	edit(&h.stored)
	if h.stored != before {
		text, _ := json.Marshal(h.stored) // cannot fail
		save(h.file, text)
	}
}

func (h *history) current() storedHistory {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.stored
}

func (h *history) noteProcesses(root state) {
	h.change(func(s *storedHistory) { s.Populated = root.invocation })
}

func (h *history) hadProcesses(root state) bool {
	return root.invocation != "" && h.current().Populated == root.invocation
}

func (h *history) noteFailedStop(unit state, cause string) {
	h.change(func(s *storedHistory) {
		s.Unclean = unit.invocation
		s.Cause = cause
	})
}

// failedStop returns the cause of a stop that has failed, until its unit is reset or started again; "": there is none.
func (h *history) failedStop(m members) string {
	stored := h.current()
	unclean := func(s state) bool { return s.active == "failed" && s.invocation == stored.Unclean }
	if !slices.ContainsFunc(m, unclean) {
		return ""
	}
	return stored.Cause
}

// save replaces a file in the run directory. An error does not keep the service from running.
func save(file string, text []byte) {
	if file == "" {
		return
	}
	next := file + ".new"
	_ = os.MkdirAll(filepath.Dir(file), 0o700)
	if os.WriteFile(next, text, 0o600) == nil {
		_ = os.Rename(next, file)
	}
}
