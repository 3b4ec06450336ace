package systemd

import (
	"os"
	"path/filepath"
	"strings"

	"srr/internal/base/cgroup"
)

// Groups returns the directories of the control groups of units, as far as they are there now. It
// asks nobody: systemd may hang, and what it says of a unit that does not run is nothing. A unit
// has its name as group, in that of its slice, which is in that of the slice above
// (systemd.slice(5)). What is below another unit, as those of users, is not looked at.
func Groups(units []string) map[string][]string {
	found := make(map[string][]string, len(units))
	if len(units) == 0 {
		return found
	}
	mount, err := cgroup.Mount()
	if err != nil {
		return found
	}
	for _, unit := range units {
		found[unit] = nil
	}
	findGroups(filepath.Join(mount, top()), found)
	return found
}

func findGroups(dir string, found map[string][]string) {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if !e.IsDir() {
			continue
		}
		path, name := filepath.Join(dir, e.Name()), e.Name()
		if _, wanted := found[name]; !wanted {
			name = strings.TrimPrefix(name, "_") // in front of what the kernel has a file for: memory.service
		}
		if _, wanted := found[name]; wanted {
			found[name] = append(found[name], path)
		} else if strings.HasSuffix(name, ".slice") {
			findGroups(path, found)
		}
	}
}

// top is the group below which systemd has all others: that of the host, but in some containers.
func top() string {
	b, _ := os.ReadFile("/proc/1/cgroup")
	for line := range strings.Lines(string(b)) {
		if path, ok := strings.CutPrefix(strings.TrimSpace(line), "0::"); ok {
			return strings.TrimSuffix(path, "/init.scope")
		}
	}
	return ""
}
