package config

import (
	"slices"
	"strings"

	"srr/internal/agent"
	"srr/internal/agent/ocf"
	"srr/internal/agent/systemd"
)

// isStorage reports whether the service mounts or activates storage.
func (s *ServiceSection) isStorage() bool {
	return s.mirrored() || ocf.Name(s.OCF).Storage() || strings.HasSuffix(s.Unit, ".mount")
}

// mountPoint is the directory that the service mounts, or "".
func (s *ServiceSection) mountPoint() string {
	if s.mirrored() {
		return s.Mirror.Mount
	}
	if s.OCF != "" {
		return ocf.Name(s.OCF).MountPoint(s.Parameters)
	}
	return systemd.MountPoint(s.Unit)
}

// storageUse warns of members that ignore the storage of their group.
func (v *validator) storageUse() {
	storage := map[string][]string{} // by group
	for _, name := range v.names {
		if s := v.file.Services[name]; s.Group != "" && s.isStorage() {
			storage[s.Group] = append(storage[s.Group], name)
		}
	}
	for group, names := range storage {
		beneath := v.dependenciesOf(names...)
		var mounts agent.Mounts
		for _, name := range names {
			if dir := v.file.Services[name].mountPoint(); dir != "" {
				mounts = append(mounts, dir)
			}
		}
		top := slices.DeleteFunc(names, func(name string) bool { return beneath[name] }) // the file system, not its volume group
		for _, name := range v.names {
			if s := v.file.Services[name]; s.Group == group && !v.broken[s] {
				v.preflightOnStorage(s, mounts)
				v.filesOnStorage(s, mounts)
				if !beneath[name] && len(top) > 0 {
					v.startsAfterStorage(name, top)
				}
			}
		}
	}
}

// startsAfterStorage warns of a member with processes that depends on none of the storage services.
func (v *validator) startsAfterStorage(name string, storage []string) {
	s := v.file.Services[name]
	if kinds, _ := v.agents(s); len(kinds) == 0 || s.isStorage() || ocf.Name(s.OCF).Network() {
		return
	}
	needed := v.dependenciesOf(name)
	if !slices.ContainsFunc(storage, func(other string) bool { return needed[other] }) {
		v.adviseAt(v.where(&s.DependsOn, s), "add "+storage[0]+" to its depends-on: the members of a group have no other order",
			"%s does not depend on %s, the storage of group %s: it may start before the storage is ready, and write below the mount point",
			name, strings.Join(storage, " or "), s.Group)
	}
}

// preflightOnStorage warns of a preflight command that could never run.
func (v *validator) preflightOnStorage(s *ServiceSection, mounts agent.Mounts) {
	if path := mounts.NamedIn(s.Preflight); path != "" {
		v.warnAt(v.where(&s.Preflight), "test only files that each node has, or remove the key",
			"the preflight command never runs: %s is on the storage of group %s, which a standby lacks", Clip(path), s.Group)
	}
}

// dependenciesOf returns the direct and indirect dependencies of services.
func (v *validator) dependenciesOf(names ...string) map[string]bool {
	found := map[string]bool{}
	for queue := slices.Clone(names); len(queue) > 0; queue = queue[1:] {
		for _, e := range v.dependencyEdges(queue[0]) {
			if !found[e.to] {
				found[e.to] = true
				queue = append(queue, e.to)
			}
		}
	}
	return found
}
