package status

import (
	"srr/internal/api"
	"srr/internal/medium"
)

// learnPause keeps the highest count of a member's register, as the core does.
func (c *catalog) learnPause(name string, p medium.Pause) {
	if p > c.pauses[name] {
		c.pauses[name] = p
	}
}

// markStoppedMembers sets StoppedMember of the members that an operator has stopped, and of their dependents.
func (c *catalog) markStoppedMembers() {
	groups := map[string]bool{}
	for name, p := range c.pauses {
		if s := c.byName[name]; p.Stopped() {
			s.StoppedMember = name
			groups[s.Group] = true
		}
	}
	for group := range groups {
		for changed := true; changed; {
			changed = false
			for _, s := range c.members[group] {
				changed = c.inheritStop(s) || changed
			}
		}
	}
}

// inheritStop takes StoppedMember from a direct dependency, and reports whether it did.
func (c *catalog) inheritStop(s *api.Service) bool {
	for _, name := range s.DependsOn {
		if d := c.byName[name]; s.StoppedMember == "" && d != nil && d.StoppedMember != "" {
			s.StoppedMember = d.StoppedMember
			return true
		}
	}
	return false
}
