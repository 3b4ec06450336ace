package systemd

import (
	"os"
	"path/filepath"
	"strings"
)

// KeepStateIn names a directory that lasts until the host reboots. The agent keeps there what the next srrd cannot
// learn from systemd. It must be called before any other method.
func (a *Agent) KeepStateIn(dir string) {
	a.membersFile = filepath.Join(dir, "members")
	a.history.open(filepath.Join(dir, "invocations"))
}

// saveMembers writes the configured unit and its members. The file is read only if the unit is gone when srrd starts.
func (a *Agent) saveMembers(names []string) {
	save(a.membersFile, []byte(a.unit+"\n"+strings.Join(names, "\n")))
}

// savedMembers returns the members that an earlier srrd saved for the same configured unit.
func (a *Agent) savedMembers() []string {
	text, _ := os.ReadFile(a.membersFile)
	if names, same := strings.CutPrefix(string(text), a.unit+"\n"); same {
		return strings.Fields(names)
	}
	return nil
}
