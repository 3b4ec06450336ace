package systemd

import (
	"encoding/json"
	"os"
	"path/filepath"
	"sync"
)

// history is what srrd has observed of the invocations of a service's units, and what systemd does not keep. An
// invocation is one run of a unit, from its start to its next start.
type history struct {
	mu    sync.Mutex
	file  string                  // for the next srrd; "": there is none
	units map[string]observations // the JSON in the file
}

// observations are those of the last invocation of a unit that is not a daemon, or whose stop has failed.
type observations struct {
	Invocation string
	// Program is set for the configured unit if it, or a part that it starts, had processes after the start.
	Program bool
	// Main and Processes are set if the unit itself had a main process, or any. Crashed is set if they were gone while
	// it was still active.
	Main, Processes, Crashed bool
	// Unclean says how a command of the stop has failed. systemd forgets the results of commands at a daemon-reload.
	Unclean string
	// Cause is the same without the advice.
	Cause string
	// Killed is set while that command is to be repeated, and Repeated once that has succeeded.
	Killed, Repeated bool
}

// open reads what an earlier srrd has observed. A damaged file is as good as none.
func (h *history) open(file string) {
	h.file = file
	if text, err := os.ReadFile(file); err == nil {
		_ = json.Unmarshal(text, &h.units)
	}
}

// of returns the observations of the unit's current invocation.
func (h *history) of(s state) observations {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.current(s)
}

func (h *history) current(s state) observations {
	if o := h.units[s.id]; o.Invocation == s.invocation {
		return o
	}
	return observations{Invocation: s.invocation}
}

func (h *history) change(s state, edit func(*observations)) {
	h.mu.Lock()
	defer h.mu.Unlock()
	before := h.current(s)
	after := before
	edit(&after)
	if after == before {
		return
	}
	if h.units == nil {
		h.units = map[string]observations{}
	}
	h.units[s.id] = after
	text, _ := json.Marshal(h.units) // cannot fail
	save(h.file, text)
}

// noteProgram notes that the program of the configured unit has processes.
func (h *history) noteProgram(root state) {
	h.change(root, func(o *observations) { o.Program = true })
}

// noteProcesses notes the processes of an active unit that systemd would not stop when they end.
func (h *history) noteProcesses(s state, populated bool) {
	h.change(s, func(o *observations) {
		o.Main = o.Main || s.mainPID != 0
		o.Processes = o.Processes || populated
		o.Crashed = o.Processes && !populated
	})
}

func (h *history) noteFailedStop(s state, text, cause string, killed bool) {
	h.change(s, func(o *observations) {
		o.Unclean = text
		o.Cause = cause
		o.Killed = killed
	})
}

func (h *history) noteRepeated(s state, succeeded bool) {
	h.change(s, func(o *observations) {
		o.Killed = false
		o.Repeated = succeeded
		if succeeded {
			o.Unclean = ""
			o.Cause = ""
		}
	})
}

// finalCause returns how a cleanup has failed; "": none has, or one is still being repeated.
func (h *history) finalCause(m members) (cause string) {
	for _, s := range m {
		switch seen := h.of(s); {
		case s.active != "failed":
		case seen.Killed:
			return ""
		case cause == "":
			cause = seen.Cause
		}
	}
	return cause
}

// failedStop returns the cause of a stop that has failed, until its unit is reset or started again; "": there is none.
func (h *history) failedStop(m members) string {
	for _, s := range m {
		if cause := h.of(s).Unclean; cause != "" && s.active == "failed" {
			return cause
		}
	}
	return ""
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
