package pacemaker

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"srr/internal/base/tolerance"
	"srr/internal/config/sketch"
	"srr/internal/migrate"
)

// Every text of the input that comes into the YAML goes through package sketch, which quotes it, or through
// migrate.Printable if it is in a comment.

const (
	servicesDir  = "services"
	settingsFile = "settings.yaml"
	fenceDir     = "fence"
	notesFile    = "notes.txt"
)

func (u *unit) fileName() string { return servicesDir + "/" + u.name + ".yaml" }

// yamlText builds a file line by line.
type yamlText struct{ strings.Builder }

func (y *yamlText) line(depth int, format string, args ...any) {
	y.WriteString(strings.Repeat("  ", depth))
	fmt.Fprintf(y, format+"\n", args...)
}

// mainFile is the srr.yaml of a node.
func (c *cluster) mainFile(n *node) string {
	var y yamlText
	y.line(0, "cluster: %s\nshared: true", sketch.Name(c.name))
	if c.needsWatchdog() {
		y.line(0, "watchdog: required")
	}
	y.line(0, "quorum:\n  stop-time: %s", tolerance.ProposedStopTime)
	y.line(0, "node:\n  name: %s\npeers:", sketch.Name(n.name))
	for _, peer := range c.nodes {
		addresses := sketch.List(peer.addressTexts())
		if len(peer.addresses) == 1 {
			addresses = sketch.Scalar(peer.addresses[0].String())
		}
		y.line(1, "%s: %s", sketch.Name(peer.name), addresses)
	}
	return y.String()
}

func (c *cluster) settings() string {
	var y yamlText
	y.line(0, "fencing:")
	for _, f := range c.fencing {
		y.line(1, "- {node: %s, agent: %s, options-file: %s}", sketch.Name(f.node.name), sketch.Scalar(f.agent), sketch.Scalar("/etc/srr/fence/"+f.file))
	}
	return y.String()
}

// definitions is the file of a unit.
func (c *cluster) definitions(u *unit) string {
	var y yamlText
	if len(u.services) > 1 && u.preference == nil {
		y.line(0, "groups:\n  %s: {}", sketch.Name(u.name))
	} else if len(u.services) > 1 {
		y.line(0, "groups:\n  %s:\n    per-node:", sketch.Name(u.name))
		for _, n := range u.nodes {
			y.line(3, "%s: {preference: %d}", sketch.Name(n.name), u.preference[n])
		}
	}
	y.line(0, "services:")
	for _, s := range u.services {
		y.line(1, "%s:", sketch.Name(s.name))
		y.line(2, "# %s, %s", migrate.Printable(s.from.String()), migrate.Printable(clip(s.from.agent())))
		c.writePlacement(&y, u, s)
		s.writeAgent(&y)
		s.writeCheck(&y)
		s.writeRecovery(&y)
		s.writePerNode(&y)
	}
	return y.String()
}

func nameList(all []string) string {
	quoted := make([]string, len(all))
	for i, name := range all {
		quoted[i] = sketch.Name(name)
	}
	return "[" + strings.Join(quoted, ", ") + "]"
}

func serviceNames(services []*service) (all []string) {
	for _, s := range services {
		all = append(all, s.name)
	}
	return all
}

func (c *cluster) writePlacement(y *yamlText, u *unit, s *service) {
	if len(u.services) > 1 {
		y.line(2, "group: %s", sketch.Name(u.name))
	}
	// The list is always there: a node that is added later has neither the disks nor the programs.
	y.line(2, "nodes: %s", nameList(names(u.nodes)))
	if len(s.dependsOn) > 0 {
		y.line(2, "depends-on: %s", nameList(serviceNames(s.dependsOn)))
	}
	if u.strict {
		y.line(2, "exclusion: strict")
	}
	if s == u.fenced {
		y.line(2, "fencing: required")
	}
	if s.optional {
		y.line(2, "critical: false")
	}
	if s.manual {
		y.line(2, "activate: manual")
	}
	if s != u.anchor() {
		return
	}
	if u.sticky {
		y.line(2, "failback-delay: never")
	}
	var avoided []*service
	for _, other := range u.avoid {
		avoided = append(avoided, other.anchor())
	}
	if len(avoided) > 0 {
		y.line(2, "avoid: %s", nameList(serviceNames(avoided)))
	}
	if len(u.pings) > 0 {
		y.line(2, "weights:")
	}
	for _, ping := range u.pings {
		for _, host := range ping.pingHosts() {
			y.line(3, "- {command: %s, weight: %d, fall: 3}", sketch.List([]string{"/usr/bin/ping", "-n", "-q", "-c1", "-W2", "--", host}), pingWeight)
		}
	}
}

// anchor is the member that has the keys which apply to its whole group.
func (u *unit) anchor() *service {
	if s := find(u.services, func(s *service) bool { return !s.optional }); s != nil {
		return s
	}
	return u.services[0]
}

func (s *service) writeAgent(y *yamlText) {
	switch {
	case s.address != "":
		y.line(2, "addresses: %s", sketch.List([]string{s.address}))
	case s.systemdUnit != "":
		y.line(2, "unit: %s", sketch.Scalar(s.systemdUnit))
	case s.mirror != nil:
		y.line(2, "mirror:")
		y.line(3, "device: %s", sketch.Scalar(s.mirror.devices[s.from.unit.nodes[0]]))
		y.line(3, "metadata: /var/lib/srr/%s.meta", s.name)
		if metadata := s.mirror.commonMetadata(s.from.unit.nodes); metadata != "" {
			y.line(3, "drbd-metadata: %s", sketch.Scalar(metadata))
		}
		if s.mirror.mount != "" {
			y.line(3, "mount: %s", sketch.Scalar(s.mirror.mount))
		}
		if s.mirror.mountOptions != "" {
			y.line(3, "mount-options: %s", sketch.Scalar(s.mirror.mountOptions))
		}
	case s.ocf != "":
		y.line(2, "ocf: %s", sketch.Scalar(string(s.ocf)))
		if s.name != s.from.id {
			y.line(2, "instance: %s", sketch.Name(s.from.id))
		}
		if s.from.promotable() {
			y.line(2, "promotable: true")
		}
	}
	if len(s.parameters) > 0 {
		y.line(2, "parameters:")
	}
	for _, name := range slices.Sorted(maps.Keys(s.parameters)) {
		y.line(3, "%s: %s", sketch.Name(name), sketch.Scalar(s.parameters[name]))
	}
}

func (s *service) writeCheck(y *yamlText) {
	switch {
	case s.checkCommand != nil:
		y.line(2, "check:")
		y.line(3, "command: %s", sketch.List(s.checkCommand))
		if s.guard != nil {
			y.line(3, "# The clone %s, which srrd does not run.", migrate.Printable(s.guard.of.String()))
			y.line(3, "standby: true")
			y.line(3, "required: %t", s.guard.required)
		}
		y.line(3, "interval: %s", s.interval)
		y.line(3, "timeout: %s", s.checkTimeout)
		y.line(3, "fall: 1")
	case s.checkTimeout > 0:
		y.line(2, "check: {interval: %s, timeout: %s, fall: 1}", s.interval, s.checkTimeout)
	case s.interval > 0:
		y.line(2, "check: {interval: %s, fall: 1}", s.interval)
	}
}

func (s *service) writeRecovery(y *yamlText) {
	var timeouts []string
	for _, action := range slices.Sorted(maps.Keys(s.timeouts)) {
		timeouts = append(timeouts, fmt.Sprintf("%s: %s", action, s.timeouts[action]))
	}
	if len(timeouts) > 0 {
		y.line(2, "timeouts: {%s}", strings.Join(timeouts, ", "))
	}
	if s.restarts >= 0 {
		y.line(2, "restarts: {max: %d}", s.restarts)
	}
	if s.failureTimeout > 0 {
		y.line(2, "failure-timeout: %s", s.failureTimeout)
		y.line(2, "failure-timeout-max: %s", s.failureTimeout)
	}
	if s.fenceOnFailure {
		y.line(2, "on-stop-failure: fence")
	}
}

func (s *service) writePerNode(y *yamlText) {
	u, headed := s.from.unit, false
	for _, n := range u.nodes {
		var keys []string
		if len(u.services) == 1 && u.preference != nil {
			keys = append(keys, fmt.Sprintf("preference: %d", u.preference[n]))
		}
		if own := s.mirrorKeys(n); own != nil {
			keys = append(keys, "mirror: {"+strings.Join(own, ", ")+"}")
		}
		if len(keys) == 0 {
			continue
		}
		if !headed {
			y.line(2, "per-node:")
			headed = true
		}
		y.line(3, "%s: {%s}", sketch.Name(n.name), strings.Join(keys, ", "))
	}
}

// mirrorKeys returns those that differ on a node.
func (s *service) mirrorKeys(n *node) (keys []string) {
	m, nodes := s.mirror, s.from.unit.nodes
	if m == nil {
		return nil
	}
	if m.devices[n] != m.devices[nodes[0]] {
		keys = append(keys, "device: "+sketch.Scalar(m.devices[n]))
	}
	if m.drbdMetadata[n] != m.commonMetadata(nodes) {
		keys = append(keys, "drbd-metadata: "+sketch.Scalar(m.drbdMetadata[n]))
	}
	return keys
}

func (s *service) passwordText() string {
	var y yamlText
	y.line(0, "# Parameters of %s that are not in its definition.", s.name)
	for _, v := range s.passwords {
		y.line(0, "%s: %s", sketch.Name(v.name), sketch.Scalar(v.text))
	}
	return y.String()
}
