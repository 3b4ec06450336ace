package services

import (
	"encoding/json"
	"os"
	"path/filepath"

	"srr/internal/health"
)

// streakFiles implements health.StreakStore in the services' run directories. Errors are ignored: without a file, the
// next srrd counts from zero.
type streakFiles struct{ runDir string }

func (f streakFiles) path(service string) string {
	return filepath.Join(f.runDir, service, "timeouts.json")
}

func (f streakFiles) Load(service string) (s health.Streak) {
	text, err := os.ReadFile(f.path(service))
	if err != nil || json.Unmarshal(text, &s) != nil {
		return health.Streak{}
	}
	return s
}

func (f streakFiles) Save(service string, s health.Streak) {
	path := f.path(service)
	if s == (health.Streak{}) {
		_ = os.Remove(path)
		return
	}
	if text, err := json.Marshal(s); err == nil && os.MkdirAll(filepath.Dir(path), 0o700) == nil {
		_ = os.WriteFile(path, text, 0o600)
	}
}
