package systemd

import (
	"os"
	"path/filepath"
	"strings"
)

// saveMembers writes the configured unit and its members to MembersFile. An error does not keep the
// service from running: the file is read only if the unit is gone when srrd starts.
func (a *Agent) saveMembers(names []string) {
	if a.MembersFile == "" {
		return
	}
	next := a.MembersFile + ".new"
	_ = os.MkdirAll(filepath.Dir(next), 0o700)
	if os.WriteFile(next, []byte(a.unit+"\n"+strings.Join(names, "\n")), 0o600) == nil {
		_ = os.Rename(next, a.MembersFile)
	}
}

// savedMembers returns the members that an earlier srrd saved for the same configured unit.
func (a *Agent) savedMembers() []string {
	text, _ := os.ReadFile(a.MembersFile)
	if names, same := strings.CutPrefix(string(text), a.unit+"\n"); same {
		return strings.Fields(names)
	}
	return nil
}
