package journal

import (
	"encoding/json"
	"os"
)

// spill is the content of a spill file: the whole state, kept on another file system while the state file cannot be
// written. It lets the next process continue from there. Nothing in it counts as durable.
type spill struct {
	// Supersedes identifies the state file at that time. Any later write, also by a version of srrd that knows no
	// spill file, makes the spill obsolete.
	Supersedes fileVersion                `json:"supersedes"`
	Values     map[string]json.RawMessage `json:"values"`
}

// fileVersion is zero for a file that does not exist.
type fileVersion struct {
	Size     int64 `json:"size"`
	Modified int64 `json:"modified"` // Unix time in nanoseconds
}

func versionOf(path string) fileVersion {
	info, err := os.Stat(path)
	if err != nil {
		return fileVersion{}
	}
	return fileVersion{Size: info.Size(), Modified: info.ModTime().UnixNano()}
}

// readSpill returns the spilled values, or nil if there are none that are newer than the state file.
func (s *Store) readSpill() map[string]json.RawMessage {
	text, err := os.ReadFile(s.spillPath)
	if err != nil {
		return nil
	}
	var found spill
	if json.Unmarshal(text, &found) != nil || found.Supersedes != versionOf(s.path) {
		return nil
	}
	return found.Values
}

// writeSpill does nothing for a Store without a spill file.
func (s *Store) writeSpill() {
	if s.spillPath == "" {
		return
	}
	text, err := json.Marshal(spill{Supersedes: versionOf(s.path), Values: s.cloneValues()})
	if err != nil {
		panic("journal: encode the state: " + err.Error()) // Put has checked the values
	}
	s.disk.Spill(s.spillPath, text)
}
