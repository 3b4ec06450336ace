package ocf

import (
	"context"
	"slices"

	"srr/internal/agent"
	"srr/internal/agent/filesystem"
	"srr/internal/base/safepath"
)

// Needs implements agent.Preflighter. The action validate-all is no part of it: many agents fail it on a
// standby, which lacks the mounted storage, and some create files or load modules in it.
func (a *Agent) Needs() []agent.Need {
	needs := []agent.Need{agent.NeedFile("program", a.path, safepath.Program)}
	if kind := a.parameters["fstype"]; a.name.mounts() && !slices.Contains(untyped, kind) {
		needs = append(needs, agent.NeedOf("file system type "+kind, "", func(ctx context.Context) error {
			return filesystem.Host{}.Supported(ctx, kind)
		}))
	}
	return needs
}

// untyped are the values of fstype that name no driver.
var untyped = []string{"", "none", "auto", "bind"}

// MountPoint implements agent.Mounter.
func (a *Agent) MountPoint() string { return a.name.MountPoint(a.parameters) }

// MountPoint is the directory that the agent mounts with these parameters, or "".
func (n Name) MountPoint(p Parameters) string {
	if !n.mounts() {
		return ""
	}
	return p["directory"]
}

func (n Name) mounts() bool {
	_, kind := n.parts()
	return kind == "Filesystem"
}
