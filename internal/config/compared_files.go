package config

import (
	"path"
	"strings"

	"srr/internal/agent"
)

// The limits of the key files.
const (
	maxComparedPaths = 64
	maxComparedPath  = 1024 // bytes
)

// ComparedFiles is the key files: what the nodes compare besides the files of a unit, and what they leave out.
type ComparedFiles struct{ Include, Exclude []string }

// IsSet reports whether the service has the key.
func (f ComparedFiles) IsSet() bool { return len(f.Include)+len(f.Exclude) > 0 }

func comparedFiles(items []string) (f ComparedFiles) {
	for _, item := range items {
		if name, isExcluded := strings.CutPrefix(item, "!"); isExcluded {
			f.Exclude = append(f.Exclude, path.Clean(name))
		} else {
			f.Include = append(f.Include, path.Clean(name))
		}
	}
	return f
}

func (v *validator) checkComparedFiles(s *ServiceSection) {
	const example = `write [/etc/nginx, "!/etc/nginx/local.conf"]`
	switch {
	case !v.has(&s.Files), v.partial[&s.Files]:
		return
	case len(s.Files) == 0:
		v.failAt(v.where(&s.Files), example+", or remove the key", "files is empty")
	case len(s.Files) > maxComparedPaths:
		v.failAt(v.where(&s.Files), "name their directories", "files has more than %d paths", maxComparedPaths)
	}
	for i, item := range s.Files {
		at := v.where(&s.Files[i], &s.Files)
		name, isExcluded := strings.CutPrefix(item, "!")
		_, malformed := path.Match(name, "")
		switch {
		case !path.IsAbs(name), strings.ContainsRune(name, 0):
			v.failAt(at, example, "%q is not an absolute path", Clip(name))
		case len(name) > maxComparedPath:
			v.failAt(at, "name a directory above it", "the path is longer than %d bytes", maxComparedPath)
		case malformed != nil, strings.Contains(name, "**"):
			v.failAt(at, "the wildcards are *, ? and [a-z]", "%q is not a valid pattern", Clip(name))
		case !isExcluded && strings.ContainsAny(path.Dir(path.Clean(name)), "*?["):
			v.failAt(at, "name each directory, or the one above them", "%q has a wildcard before its last part", Clip(name))
		}
	}
}

// filesOnStorage warns of a path that could never be compared.
func (v *validator) filesOnStorage(s *ServiceSection, mounts agent.Mounts) {
	if name := mounts.NamedIn(comparedFiles(s.Files).Include); name != "" {
		v.warnAt(v.where(&s.Files), "remove it from files",
			"%s is not compared: it is on the storage of group %s, which moves with the service", Clip(name), s.Group)
	}
}
