package config

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// mirrored reports whether the service is a mirrored disk, which two nodes must never use at once.
func (s *ServiceSection) mirrored() bool { return s.Mirror.Device != "" }

// isStrict reports whether the service must never run twice.
func (s *ServiceSection) isStrict() bool { return s.Exclusion == "strict" || s.mirrored() }

// mirror checks the requirements of a mirrored disk other than the lease, and rejects conflicting keys.
func (v *validator) mirror(name string, s *ServiceSection) {
	if !s.mirrored() {
		return
	}
	if v.has(&s.Exclusion) && s.Exclusion != "strict" {
		v.failAt(v.where(&s.Exclusion), "remove the key", "a mirrored disk is always strict: writes from two nodes would corrupt it")
	}
	if s.Mirror.Takeover == "fast" {
		for _, other := range v.names {
			if o := v.file.Services[other]; o.Exclusion == "strict" && (other == name || o.Group != "" && o.Group == s.Group) {
				v.failAt(v.where(&s.Mirror.Takeover), "remove one of them", "takeover: fast contradicts exclusion: strict of %s, which might run twice", other)
			}
		}
	}
	if v.has(&s.Critical) && !s.Critical {
		v.failAt(v.where(&s.Critical), "remove the key", "a mirrored disk is always critical: its dependents must not run without it")
	}
	if !s.runsOn(v.node) {
		return
	}
	if q := v.file.Quorum; q != nil && v.shared == nil && !v.partial[&q.Voters] && q.Voters[v.file.Node.Name] == nil {
		v.failAt(v.where(&s.Mirror), "add "+v.file.Node.Name+" to quorum.voters", "a node with a replica must be a voter: the other nodes take its address from quorum.voters")
	}
	for _, other := range v.names {
		if dir := v.file.Services[other].mountPoint(); dir != "" && strings.HasPrefix(s.Mirror.Metadata, filepath.Clean(dir)+"/") {
			v.failAt(v.where(&s.Mirror.Metadata), "name a file on a local file system", "%s is below %s, which service %s mounts on one node at a time", s.Mirror.Metadata, dir, other)
		}
		if o := v.file.Services[other]; other < name && o.runsOn(v.node) {
			v.uniquePath(&s.Mirror.Device, o.Mirror.Device, other)
			v.uniquePath(&s.Mirror.Device, o.Mirror.Metadata, other)
			v.uniquePath(&s.Mirror.Metadata, o.Mirror.Device, other)
			v.uniquePath(&s.Mirror.Metadata, o.Mirror.Metadata, other)
			v.uniquePath(&s.Mirror.Mount, o.Mirror.Mount, other)
			v.uniquePath(&s.Mirror.Socket, o.Mirror.Socket, other)
		}
	}
}

// uniquePath rejects a path that another mirror uses.
func (v *validator) uniquePath(own *string, other, service string) {
	if *own != "" && *own == other {
		v.failAt(v.where(own), "use a different one for each mirror", "%s is already used by the mirror %s", *own, service)
	}
}

// deviceChecks returns host checks for mirror devices that are directories or aliases of each other. The agent reports
// a missing device.
func (l *loader) deviceChecks(f *File) (out []hostCheck) {
	var mirrors []string
	for _, name := range slices.Sorted(maps.Keys(f.Services)) {
		s, earlier := f.Services[name], mirrors
		if !s.mirrored() || l.broken[s] {
			continue
		}
		mirrors = append(mirrors, name)
		out = append(out, hostCheck{at: l.where(&s.Mirror.Device), policy: advisory, run: func(context.Context) error {
			own, _ := os.Stat(s.Mirror.Device)
			if own != nil && own.IsDir() {
				return fmt.Errorf("%s is a directory: a replica needs a block device or a regular file", s.Mirror.Device)
			}
			for _, other := range earlier {
				path := f.Services[other].Mirror.Device
				if theirs, _ := os.Stat(path); own != nil && theirs != nil && sameDevice(own, theirs) {
					return fmt.Errorf("%s is the same device as %s of the mirror %s: each mirror needs its own", s.Mirror.Device, path, other)
				}
			}
			return nil
		}})
	}
	return out
}

// sameDevice also recognizes two device nodes of one block device.
func sameDevice(a, b os.FileInfo) bool {
	x, _ := a.Sys().(*syscall.Stat_t)
	y, _ := b.Sys().(*syscall.Stat_t)
	return os.SameFile(a, b) || a.Mode().Type() == os.ModeDevice && b.Mode().Type() == os.ModeDevice && x.Rdev == y.Rdev
}
