// Package mirrored is the agent of a mirrored disk: start makes the disk available to programs on this node, and stop
// revokes it.
package mirrored

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"srr/internal/agent"
	"srr/internal/agent/process"
	"srr/internal/base/clock"
	"srr/internal/mirror"
	"srr/internal/mirror/disk"
	"srr/internal/mirror/drbd"
	"srr/internal/mirror/server"
	"srr/internal/service"
)

// Spec is the mirror of a service.
type Spec struct {
	// Block device or file that holds the replica of this node. Nothing else on the host may use it.
	Device string `yaml:"device" need:"required" is:"path" pernode:"yes"`
	// File or small block device for the metadata of this node's replica. The data then begin at the first byte of device, so that `srrctl mirror adopt` can keep existing data. Set it on all nodes of a mirror or on none, before the mirror is created.
	Metadata string `yaml:"metadata" is:"path" pernode:"yes"`
	// DRBD's external metadata for device, as in its meta-disk: PATH or PATH[INDEX]. `srrctl mirror adopt` and `add` read it, and have it marked. Internal metadata needs no key.
	DRBDMetadata string `yaml:"drbd-metadata" is:"path" pernode:"yes" reload:"live"`
	// Directory at which the disk is mounted on the active node. Without it, the disk is the block device /dev/srr/NAME.
	Mount string `yaml:"mount" is:"path"`
	// Options of that mount, as for mount -o, such as noatime,nodev.
	MountOptions string `yaml:"mount-options"`
	// Further arguments of mkfs for `srrctl mirror create --ext4` or `--xfs`, such as [-m, "0"].
	MkfsOptions []string `yaml:"mkfs-options" reload:"live"`
	// Instead of mount: Unix socket at which the disk is served by NBD, for programs such as qemu.
	Socket string `yaml:"socket" is:"path"`
	// When another node may take over from an unreachable primary. With lease, after the primary's lease has expired. With fast, earlier: no write is lost either, but the service may run twice until the lease expires.
	Takeover string `yaml:"takeover" oneof:"lease|fast"`
	// How long another replica may take to respond before writes continue without it and it needs a resync. With a `tolerance`, it is at least the tolerance plus 2s. The value on the primary applies.
	Timeout time.Duration `yaml:"timeout" min:"500ms" max:"30s" reload:"live" pernode:"yes"`
	// Time from the start of one verification of the replicas to the next: at least 1h, or 0s for none. The value on the primary applies.
	VerifyEvery time.Duration `yaml:"verify-every" min:"0s" max:"3650d" reload:"live" pernode:"yes"`
}

// Defaults is a Spec in which no key is given.
func Defaults() Spec { return Spec{Timeout: mirror.DefaultTimeout, VerifyEvery: 30 * 24 * time.Hour} }

// String is the same on each node, so it omits the device. It is part of the service's digest, so it also omits the
// settings that a reload changes live.
func (s Spec) String() string {
	text := "as a device"
	if at := s.Mount + s.Socket; at != "" {
		text = "at " + at
	}
	if s.MountOptions != "" {
		text += " with " + s.MountOptions
	}
	if s.Takeover == "fast" {
		text += ", fast"
	}
	if s.Metadata != "" {
		text += ", external metadata"
	}
	return text
}

// foreignMountOptions make mount(8) do something else than mount the device, or hide that it has failed.
var foreignMountOptions = []string{"bind", "rbind", "move", "remount", "loop", "offset", "sizelimit", "nofail"}

// Refuse returns why a well-formed Spec is invalid, and a hint.
func (s Spec) Refuse() (what, hint string) {
	if s.Mount != "" && s.Socket != "" {
		return "both mount and socket are set", "remove one of them"
	}
	if s.MountOptions != "" && s.Mount == "" {
		return "mount-options is set without mount", "add mount, or remove mount-options"
	}
	switch metaDisk, _, err := drbd.MetaDisk(s.DRBDMetadata); {
	case err != nil:
		return "drbd-metadata " + err.Error(), "copy the value of meta-disk"
	case s.Metadata != "" && (s.Metadata == s.Device || s.Metadata == metaDisk):
		return "metadata would overwrite " + s.Metadata, "name a file or a small device of its own"
	}
	if s.MkfsOptions != nil && s.Socket != "" {
		return "mkfs-options is set, but SRR makes no file system behind a socket", "remove mkfs-options"
	}
	for option := range strings.SplitSeq(s.MountOptions, ",") {
		if name, _, _ := strings.Cut(option, "="); slices.Contains(foreignMountOptions, name) {
			return fmt.Sprintf("with the option %s, mount may succeed without mounting the disk itself", name), "remove it from mount-options"
		}
	}
	if s.VerifyEvery > 0 && s.VerifyEvery < time.Hour {
		return fmt.Sprintf("verify-every is %v, so the replicas would be read all the time", s.VerifyEvery), "write 1h or more, such as 30d, or 0s for no verification"
	}
	return "", ""
}

// Use is how applications access the disk. External metadata is for existing devices, which were mounted over whatever
// a package has left in the directory.
func (s Spec) Use() server.Use {
	return server.Use{Mount: s.Mount, MountOptions: s.MountOptions, Socket: s.Socket, Covers: s.Metadata != ""}
}

// Validate reports what this host lacks for the mirror.
func (s Spec) Validate(ctx context.Context) error {
	errs := []error{server.CheckHost(ctx, s.Device, s.Use())}
	for _, err := range s.obstacles() {
		if err != nil {
			errs = append(errs, &agent.Warning{Why: err.Error(), Advisory: true})
		}
	}
	return errors.Join(errs...)
}

// obstacles are what would otherwise show only when a device is adopted, while its application is stopped.
func (s Spec) obstacles() (errs []error) {
	if s.Metadata == "" {
		return nil
	}
	errs = append(errs, disk.Location{Device: s.Device, Metadata: s.Metadata}.CheckMetadataPlace())
	if s.Mount != "" {
		errs = append(errs, s.Use().CheckPlace())
	}
	if path, _, _ := drbd.MetaDisk(s.DRBDMetadata); path != "" { // Refuse has checked its form
		if _, err := os.Stat(path); err != nil {
			errs = append(errs, fmt.Errorf("drbd-metadata is missing: %w: correct the key, or remove it if the migration is complete", err))
		}
	}
	return errs
}

// Agent implements agent.Agent.
type Agent struct {
	id      string
	mirrors *server.Client
	spec    Spec
}

// New returns the agent of the service with an ID.
func New(id string, mirrors *server.Client, s Spec) *Agent {
	return &Agent{id: id, mirrors: mirrors, spec: s}
}

// Call carries out a primitive. A stop is verified when no program can use the disk any more.
func (a *Agent) Call(ctx context.Context, req agent.Request) service.Result {
	limit, stop := clock.WithTimeout(ctx, req.Timeout)
	defer stop()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	context.AfterFunc(limit, func() { cancel(fmt.Errorf("timed out after %v", req.Timeout)) })
	switch req.Primitive {
	case service.Start:
		if err := a.mirrors.Serve(ctx, a.id, req.Env.Epoch); err != nil {
			return process.Failure(1, err.Error())
		}
	case service.Stop:
		if err := a.mirrors.Release(ctx, a.id, false); err != nil {
			return process.Failure(1, err.Error())
		}
		return service.Result{Verified: true}
	}
	return service.Result{}
}

// Probe reports whether programs can use the disk.
func (a *Agent) Probe(ctx context.Context) (agent.Found, error) {
	ctx, cancel := clock.WithTimeout(ctx, probeTime+a.mirrors.Tolerance())
	defer cancel()
	if err := a.mirrors.Wait(ctx, a.id, func(*server.State) bool { return true }); err != nil {
		return agent.Found{}, err
	}
	if s := a.mirrors.State(a.id); s.Used != 0 {
		return agent.Found{Running: true, Text: fmt.Sprintf("the disk is used here, epoch %d", s.Used)}, nil
	}
	return agent.Found{Text: "the disk is not used here"}, nil
}

// probeTime is long enough for the mirror process to start.
const probeTime = 15 * time.Second

// Kill revokes the disk even if programs still use it.
func (a *Agent) Kill(ctx context.Context) bool { return a.mirrors.Release(ctx, a.id, true) == nil }

// Watch returns when programs can no longer use the disk, even if one of them still prevents its release. While the
// mirror process is replaced, their I/O only blocks. It also returns when the local replica has failed and another node
// would take over; the disk then works until it is stopped.
func (a *Agent) Watch(ctx context.Context) agent.Exit {
	w := watch{Agent: a}
	if a.mirrors.Wait(ctx, a.id, w.observe) != nil {
		return agent.Exit{}
	}
	return w.exit
}

// watch is the state of one call of Watch.
type watch struct {
	*Agent
	wasUsed bool
	exit    agent.Exit
}

// observe reports whether the watch ends with this state.
func (w *watch) observe(s *server.State) bool {
	w.wasUsed = w.wasUsed || s.Used != 0 || s.Serving != 0 || s.Ended != ""
	if !w.wasUsed { // It was adopted before the mirror process had responded.
		w.exit = agent.Exit{Text: "the disk is not used here"}
		return !s.Busy
	}
	if s.Diskless && w.mirrors.HasStandby(w.id) {
		w.exit = agent.Exit{Text: s.Problem}
		return true
	}
	w.exit = agent.Exit{Text: s.Ended, Expired: s.EndedCode == mirror.FaultLease}
	return s.Ended != "" && s.Serving == 0 && !s.Busy
}
