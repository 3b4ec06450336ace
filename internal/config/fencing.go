package config

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"srr/internal/fencing/fenceagent"
)

// FenceSection is one entry of fencing.
type FenceSection struct {
	// The node that the device powers off. A node can have [several entries](fencing.md#several-devices), such as one for each power supply. All are switched off, and all must report "off".
	Node string `yaml:"node" need:"required" is:"name"`
	// The fence agent: a program in /usr/sbin, such as `fence_ipmilan`, or an absolute path.
	Agent string `yaml:"agent" need:"required"`
	// File with the options of the agent, one `NAME=VALUE` per line. It must exist on every other server, and only root may read it. It is read again at each reload and each test of the device.
	OptionsFile string `yaml:"options-file" need:"required" is:"path"`
	// How long each run of the agent may take in `srrctl fence`, in the periodic test, after a failed stop, and for `fencing: required`; 20s by default. The longest among the entries of a node applies to all of them. In any other failover, [the lease](fencing.md#slow-devices) sets the limit.
	Timeout time.Duration `yaml:"timeout" min:"1s" max:"10m"`
}

const defaultFenceTimeout = 20 * time.Second

// FenceDevice is one of the devices that power a node off.
type FenceDevice struct {
	Node string
	fenceagent.Device
	Timeout time.Duration // of each run of the agent, except in a failover that does not wait for it
}

var fenceAgentName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_.-]*$`)

func (s *FenceSection) device() fenceagent.Device {
	return fenceagent.Device{Agent: s.Agent, OptionsFile: s.OptionsFile}
}

// mayBeServer reports whether a node is among the peers, or the servers are not listed.
func (f *File) mayBeServer(node string) bool { return f.Peers == nil || f.Peers[node] != nil }

// fencing checks and translates the section. The result is sorted by node. It lacks the devices of former members, whose
// hosts may have another purpose by now.
func (v *validator) fencing() (devices []FenceDevice) {
	if len(v.file.Fencing) > 0 && v.file.Quorum == nil && !v.file.Shared {
		v.warnAt(v.where(&v.file.Fencing), "add quorum: {voters: …}, or remove the section", "fencing has no effect without voters")
	}
	for _, s := range v.file.Fencing {
		v.markIfInvalid(s, func() {
			v.fenceDevice(s, devices)
			if v.file.mayBeServer(s.Node) {
				devices = append(devices, FenceDevice{s.Node, s.device(), cmp.Or(s.Timeout, defaultFenceTimeout)})
			}
		})
	}
	slices.SortStableFunc(devices, func(a, b FenceDevice) int { return strings.Compare(a.Node, b.Node) })
	return devices
}

func (v *validator) fenceDevice(s *FenceSection, earlier []FenceDevice) {
	if v.has(&s.Agent) && !fenceAgentName.MatchString(s.Agent) && (!filepath.IsAbs(s.Agent) || strings.ContainsAny(s.Agent, " \t\n")) {
		v.failAt(v.where(&s.Agent), "such as fence_ipmilan; its options belong in the options file", "the agent is neither a name nor an absolute path")
	}
	if !validName.MatchString(s.Node) {
		return // reported already
	}
	for _, d := range earlier {
		switch {
		case d.OptionsFile != s.OptionsFile || s.OptionsFile == "":
		case d.Node == s.Node:
			v.failAt(v.where(&s.OptionsFile), "give each device its own file, or remove one of the entries", "%s has two fence devices with the same options file", s.Node)
		default:
			v.failAt(v.where(&s.OptionsFile), "give each node its own file", "%s has the options file of %s, so both entries would power off the same host", s.Node, d.Node)
		}
	}
	if !v.file.mayBeServer(s.Node) {
		report, hint := v.failAt, "the servers are "+strings.Join(slices.Sorted(maps.Keys(v.file.Peers)), ", ")
		if v.file.Shared { // members come and go without an edit of a local section
			report, hint = v.warnAt, "correct the name or remove the entry; "+hint
		}
		report(v.where(&s.Node), hint, "%s is not a server of this cluster", s.Node)
	}
}

// fenceChecks returns the host checks of the devices that this node would use, which excludes its own.
func (l *loader) fenceChecks(c *Config, f *File, run fenceagent.Runner) (out []hostCheck) {
	metadata := map[string]metadataQuery{} // by agent, which runs only once
	for _, s := range f.Fencing {
		if d := s.device(); !l.broken[s] && s.Node != c.Name && f.mayBeServer(s.Node) && d.Agent != "" && d.OptionsFile != "" {
			if metadata[d.Agent] == nil {
				metadata[d.Agent] = metadataOnce(d, run)
			}
			query := metadata[d.Agent]
			out = append(out,
				hostCheck{at: l.where(&s.Agent, s), policy: fenceDevice, run: func(context.Context) error { return d.CheckAgent() }},
				hostCheck{at: l.where(&s.OptionsFile, s), policy: fenceDevice, run: func(context.Context) error { return d.CheckOptions() }},
				hostCheck{at: l.where(&s.OptionsFile, s), policy: advisory, run: func(ctx context.Context) error { return reviewFenceOptions(ctx, d, run, query) }})
		}
	}
	return out
}

type metadataQuery func(context.Context) (*fenceagent.Metadata, error)

// metadataOnce returns a query that runs the agent at its first call.
func metadataOnce(d fenceagent.Device, run fenceagent.Runner) metadataQuery {
	var once sync.Once
	var m *fenceagent.Metadata
	var err error
	return func(ctx context.Context) (*fenceagent.Metadata, error) {
		once.Do(func() { m, err = d.Metadata(ctx, run) })
		return m, err
	}
}

// reviewFenceOptions returns warnings about options that do not fit the agent.
func reviewFenceOptions(ctx context.Context, d fenceagent.Device, run fenceagent.Runner, query metadataQuery) error {
	loaded, _ := d.Load(run) // the other checks report why it fails
	if loaded == nil {
		return nil
	}
	var warnings []error
	m, err := query(ctx)
	if err != nil {
		warnings = append(warnings, fenceagent.Objection{Cause: "the options are not checked: " + err.Error(), Remedy: "use an agent that has the action metadata"})
	}
	for _, o := range loaded.Review(m) {
		warnings = append(warnings, o)
	}
	return errors.Join(warnings...)
}

func formatFencing(devices []FenceDevice) string {
	words := make([]string, len(devices))
	for i, d := range devices {
		words[i] = d.Node + " " + d.Agent + " " + d.OptionsFile
		if d.Timeout != defaultFenceTimeout {
			words[i] += " timeout " + d.Timeout.String()
		}
	}
	return strings.Join(words, "; ")
}
