package systemd

import (
	"os"
	"path/filepath"
	"strings"

	"srr/internal/base/cgroup"
)

// Groups returns the existing cgroup directories of units. It does not query systemd, which may hang, and reports no
// cgroup for an inactive unit. A unit's cgroup has its name, and is nested in those of its slices (systemd.slice(5)).
// Cgroups below another unit, such as those of user units, are not searched.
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
			name = strings.TrimPrefix(name, "_") // systemd escapes names that clash with kernel files: memory.service
		}
		if _, wanted := found[name]; wanted {
			found[name] = append(found[name], path)
		} else if strings.HasSuffix(name, ".slice") {
			findGroups(path, found)
		}
	}
}

// top is systemd's root cgroup: the root of the hierarchy, except in some containers.
func top() string {
	b, _ := os.ReadFile("/proc/1/cgroup")
	for line := range strings.Lines(string(b)) {
		if path, ok := strings.CutPrefix(strings.TrimSpace(line), "0::"); ok {
			return strings.TrimSuffix(path, "/init.scope")
		}
	}
	return ""
}
