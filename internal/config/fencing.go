package config

import (
	"context"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"srr/internal/fenceagent"
)

// FenceSection is one entry of fencing.
type FenceSection struct {
	// The node that the device powers off. A node has at most one device.
	Node string `yaml:"node" need:"required" is:"name"`
	// The fence agent: a program in /usr/sbin, such as `fence_ipmilan`, or an absolute path.
	Agent string `yaml:"agent" need:"required"`
	// File with the options of the agent, one `NAME=VALUE` per line. It must exist on every other server, and only root may read it. It is read again at each reload and each test of the device.
	OptionsFile string `yaml:"options-file" need:"required" is:"path"`
}

// FenceDevice is the device that powers a node off.
type FenceDevice struct {
	Node string
	fenceagent.Device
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
				devices = append(devices, FenceDevice{s.Node, s.device()})
			}
		})
	}
	slices.SortFunc(devices, func(a, b FenceDevice) int { return strings.Compare(a.Node, b.Node) })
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
		if d.Node == s.Node {
			v.failAt(v.where(&s.Node), "remove one of the entries", "%s has two fence devices", s.Node)
		} else if d.OptionsFile == s.OptionsFile && s.OptionsFile != "" {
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
func (l *loader) fenceChecks(c *Config, f *File) (out []hostCheck) {
	for _, s := range f.Fencing {
		if d := s.device(); !l.broken[s] && s.Node != c.Name && f.mayBeServer(s.Node) && d.Agent != "" && d.OptionsFile != "" {
			out = append(out,
				hostCheck{at: l.where(&s.Agent, s), policy: fenceDevice, run: func(context.Context) error { return d.CheckAgent() }},
				hostCheck{at: l.where(&s.OptionsFile, s), policy: fenceDevice, run: func(context.Context) error { return d.CheckOptions() }})
		}
	}
	return out
}

func formatFencing(devices []FenceDevice) string {
	words := make([]string, len(devices))
	for i, d := range devices {
		words[i] = d.Node + " " + d.Agent + " " + d.OptionsFile
	}
	return strings.Join(words, "; ")
}
