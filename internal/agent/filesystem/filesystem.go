// Package filesystem tells whether this host could mount a file system, without mounting it or loading a module.
package filesystem

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"srr/internal/agent"
	"srr/internal/agent/process"
	"srr/internal/base/cgroup"
)

// Host locates the sources of information. The zero value is this host.
type Host struct {
	Registered string // the list of the kernel's file systems; empty: /proc/filesystems
	Path       string // where programs are searched; empty: the PATH of primitives
}

// Supported returns an error unless the type is registered with the kernel, has a mount helper, or has a
// module that could be loaded.
func (h Host) Supported(ctx context.Context, kind string) error {
	kind, _, _ = strings.Cut(kind, ".") // as in fuse.sshfs
	registered, err := os.ReadFile(cmp.Or(h.Registered, "/proc/filesystems"))
	if err != nil {
		return &agent.Unvalidated{Why: err.Error()}
	}
	if slices.Contains(strings.Fields(string(registered)), kind) || h.find("mount."+kind) != "" {
		return nil
	}
	err = h.query(ctx, "modprobe", "--dry-run", "--quiet", "fs-"+kind)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.Exited() || errors.Is(err, exec.ErrNotFound) {
		return fmt.Errorf("the kernel does not support the file system type %s; install its module", kind)
	}
	if err != nil {
		return &agent.Unvalidated{Why: "modprobe: " + err.Error()}
	}
	return nil
}

func (h Host) find(program string) string {
	for _, dir := range filepath.SplitList(cmp.Or(h.Path, process.DefaultPath)) {
		if _, err := os.Stat(filepath.Join(dir, program)); err == nil {
			return filepath.Join(dir, program)
		}
	}
	return ""
}

func (h Host) query(ctx context.Context, program string, args ...string) error {
	path := h.find(program)
	if path == "" {
		return exec.ErrNotFound
	}
	cmd := process.Query(ctx, path, args...)
	cmd.Env = process.BaseEnv(h.Path)
	if err := cgroup.Start(cmd); err != nil {
		return err
	}
	return cmd.Wait()
}
