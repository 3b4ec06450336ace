package filescan

import (
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"srr/internal/agent"
	"srr/internal/drift"
)

var (
	// etcPath finds a path in a word, also in -c/etc/x, --config=/etc/x, file:///etc/x and a shell command.
	etcPath = regexp.MustCompile(`(?:^|[\s=:,;"'<(@])(?:-\w|//)?(/etc/[^\s:,;"'<>()|&]+)`)
	// relativePath is a word that may name a file in the working directory.
	relativePath = regexp.MustCompile(`^\w[\w@./-]{0,100}\.\w{1,10}$`)
)

// addUnit adds the files that configure a unit.
func (sc *scan) addUnit(u *agent.Files) {
	variables := parseVariables(u.Environment)
	for _, pattern := range u.EnvironmentFiles {
		for _, c := range sc.imply(pattern, true) {
			maps.Copy(variables, c.variables)
		}
	}
	for _, pattern := range slices.Concat(u.Definitions, u.DropIns, commandPaths(u, variables)) {
		if !slices.Contains(sc.result.Implied, pattern) {
			sc.imply(pattern, false)
		}
	}
	for _, name := range u.DropIns {
		if !drift.Covers(hostSpecific, name) {
			sc.result.DropIns = append(sc.result.DropIns, name)
		}
	}
}

// imply is addTree for a path that the key files does not name.
func (sc *scan) imply(pattern string, isEnvironment bool) []content {
	pattern = path.Clean(pattern)
	if !path.IsAbs(pattern) || drift.Covers(hostSpecific, pattern) || !sc.result.IsBounded() {
		return nil
	}
	sc.result.Implied = append(sc.result.Implied, pattern)
	return sc.addTree(pattern, isEnvironment)
}

// commandPaths returns the paths below /etc on the command lines.
func commandPaths(u *agent.Files, variables map[string]string) (paths []string) {
	for _, word := range u.Words {
		word = os.Expand(word, func(name string) string {
			if value, known := variables[name]; known {
				return value
			}
			return "$" // a shell may know it
		})
		if relativePath.MatchString(word) {
			word = path.Join(u.WorkingDirectory, word)
		}
		for _, match := range etcPath.FindAllStringSubmatch(word, -1) {
			if name := path.Clean(match[1]); strings.HasPrefix(name, "/etc/") && !strings.Contains(name, "$") {
				paths = append(paths, name)
			}
		}
	}
	return paths
}

// parseVariables reads lines of the form NAME=VALUE. A comment yields a name that no command uses.
func parseVariables(lines []string) map[string]string {
	variables := map[string]string{}
	for _, line := range lines {
		if name, value, found := strings.Cut(line, "="); found {
			variables[strings.TrimSpace(name)] = strings.Trim(value, " \t\r\"'")
		}
	}
	return variables
}

// unmounted returns the mount points whose files only a start of the units would provide.
func (sc *scan) unmounted() (dirs []string) {
	for i := range sc.units {
		for _, dir := range sc.units[i].Mounts {
			if sc.table[dir] == nil {
				dirs = append(dirs, dir)
			}
		}
	}
	return dirs
}
