package daemontest

import (
	"net/netip"
	"strings"
	"time"

	"srr/internal/platform/platformtest"
)

// service is a program with a check, and an address.
type service struct {
	id      string // its first name, which the steps use
	address netip.Addr
	definition
}

// definition is what the steps can change of a service.
type definition struct {
	name    string
	strict  bool
	program string
}

// These are appended to the ID of a service.
const (
	renamedSuffix    = "-renamed"
	dependencySuffix = "-base" // the other member of its group
	groupSuffix      = "-group"
)

// idOf returns the ID of the service to which the name of a program belongs.
func idOf(name string) string {
	id, _, _ := strings.Cut(name, "-")
	return id
}

// programs stand for two versions of a service's program. Any executable files that only root can change would do.
var programs = [2]string{"/bin/true", "/bin/echo"}

var (
	// usualBehavior is that of a healthy program.
	usualBehavior  = platformtest.Behavior{StartTime: 300 * time.Millisecond, StopTime: 200 * time.Millisecond}
	brokenBehavior = platformtest.Behavior{Broken: true}
	// slowBehavior is that on an overloaded host, well within the default timeouts.
	slowBehavior = platformtest.Behavior{StartTime: 3 * time.Second, StopTime: time.Second}
)

func (svc *service) dependency() string { return svc.id + dependencySuffix }

// nameOn returns the name under which a host runs the service, if it does.
func (svc *service) nameOn(h *platformtest.Host) string {
	if h.Runs(svc.id) {
		return svc.id
	}
	return svc.id + renamedSuffix
}

func (svc *service) runsOn(h *platformtest.Host) bool { return h.Runs(svc.nameOn(h)) }

func (svc *service) setBehavior(h *platformtest.Host, b platformtest.Behavior) {
	h.SetBehavior(svc.id, b)
	h.SetBehavior(svc.id+renamedSuffix, b)
}

// definitions returns the sections groups and services.
func (f Features) definitions(services ...*service) string {
	var groups []string
	lines := []string{"services:"}
	for _, svc := range services {
		address := svc.address.String()
		if !f.Routed {
			address += "/24"
		}
		keys := []string{"addresses: [" + address + "]", "exec: " + svc.program, "check: {interval: 1s}"}
		if f.Hooks {
			keys = append(keys, "hooks: [{command: ["+programs[0]+"]}]")
		}
		if f.Groups {
			membership := "group: " + svc.id + groupSuffix
			keys = append(keys, membership, "depends-on: ["+svc.dependency()+"]")
			lines = append(lines, entry(svc.dependency(), membership, "exec: "+programs[0]))
			groups = append(groups, entry(svc.id+groupSuffix, f.placement()...))
		} else {
			keys = append(keys, f.placement()...)
		}
		if svc.strict {
			keys = append(keys, "exclusion: strict")
		}
		lines = append(lines, entry(svc.name, keys...))
	}
	if f.Groups {
		lines = append([]string{"groups:", strings.Join(groups, "\n")}, lines...)
	}
	return strings.Join(lines, "\n") + "\n"
}

func (f Features) placement() []string {
	if f.Preferred {
		return []string{"per-node: {n1: {preference: 200}}"}
	}
	return nil
}

func entry(name string, keys ...string) string {
	return "  " + name + ": {" + strings.Join(keys, ", ") + "}"
}
