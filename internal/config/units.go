package config

import (
	"fmt"
	"slices"

	"srr/internal/agent"
)

// unitIndex finds the services that name a systemd unit.
type unitIndex struct {
	byUnit map[string][]*Service
	byName map[string]*Service
}

func indexUnits(services []Service) unitIndex {
	x := unitIndex{map[string][]*Service{}, map[string]*Service{}}
	for i := range services {
		s := &services[i]
		x.byName[s.Name] = s
		if s.Agent.Unit != "" {
			x.byUnit[s.Agent.Unit] = append(x.byUnit[s.Agent.Unit], s)
		}
	}
	return x
}

// shared warns if an earlier service names the same unit.
func (x unitIndex) shared(s *Service) error {
	users := x.byUnit[s.Agent.Unit]
	if len(users) == 0 || users[0] == s {
		return nil
	}
	return &agent.Warning{
		Why:      fmt.Sprintf("%s has the same unit, so a move or restart of either service interrupts the other", users[0].Name),
		Hint:     "define one service with the addresses of both, or give the unit to one service and put both into a group",
		Advisory: true,
	}
}

// foreignTo returns kinds.Spec.ForeignUnit for a service. Its dependencies are not foreign: srrd starts them first.
func (x unitIndex) foreignTo(s *Service) func(unit string) string {
	if len(x.byUnit) < 2 {
		return nil
	}
	return func(unit string) string {
		users := x.byUnit[unit]
		own := x.withDependencies(s)
		if len(users) == 0 || slices.ContainsFunc(users, func(user *Service) bool { return own[user.Name] }) {
			return ""
		}
		return users[0].Name
	}
}

// withDependencies returns the names of a service and of all that it depends on, directly or not.
func (x unitIndex) withDependencies(s *Service) map[string]bool {
	found := map[string]bool{}
	for queue := []string{s.Name}; len(queue) > 0; queue = queue[1:] {
		if next := x.byName[queue[0]]; next != nil && !found[next.Name] {
			found[next.Name] = true
			queue = append(queue, next.DependsOn...)
		}
	}
	return found
}
