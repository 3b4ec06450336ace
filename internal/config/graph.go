package config

import (
	"slices"
	"strings"

	"srr/internal/medium"
)

// dependencies checks that the dependencies in each group are acyclic, and that those of a critical member are
// critical.
func (v *validator) dependencies() {
	for _, name := range v.names {
		s := v.file.Services[name]
		if len(s.DependsOn) > medium.MaxDepends {
			v.failAt(v.where(&s.DependsOn), "", "%d dependencies, at most %d fit into a record",
				len(s.DependsOn), medium.MaxDepends)
		}
		for i := range s.DependsOn {
			v.dependency(name, s, i)
		}
	}
	v.cycles(v.names, v.dependencyEdges, "one of them must start first", "dependencies form a cycle: %s")
}

func (v *validator) dependency(name string, s *ServiceSection, i int) {
	on := s.DependsOn[i]
	at := v.where(&s.DependsOn[i], &s.DependsOn)
	other := v.file.Services[on]
	switch {
	case slices.Index(s.DependsOn, on) < i:
		v.failAt(at, "remove one of them", "%s is listed twice", on)
	case other == nil:
		v.failAt(at, didYouMean(on, v.names), "service %q is not defined on this node", Clip(on))
	case s.Group == "":
		v.failAt(at, "put both into a group", "%s depends on %s, but dependencies need a common group", name, on)
	case other.Group != s.Group:
		v.failAt(at, "dependencies stay inside a group", "%s is in group %s, but %s is %s",
			name, s.Group, on, inGroup(other.Group))
	case s.Critical && !other.Critical:
		v.failAt(v.where(&other.Critical, other), "make "+on+" critical, or "+name+" not",
			"%s is not critical, but the critical service %s depends on it", on, name)
	}
}

func inGroup(group string) string {
	if group == "" {
		return "in none"
	}
	return "in group " + group
}

func (v *validator) dependencyEdges(name string) (edges []edge) {
	if s := v.file.Services[name]; s != nil {
		for i, on := range s.DependsOn {
			edges = append(edges, edge{on, v.where(&s.DependsOn[i], &s.DependsOn)})
		}
	}
	return edges
}

// edge is a reference to another service or group, with its position in the file.
type edge struct {
	to string
	at Position
}

// cycles reports every edge that closes a cycle, with the cycle.
func (v *validator) cycles(names []string, edges func(string) []edge, hint, format string) {
	const onPath, done = 1, 2
	state := map[string]int{}
	var path []string
	var visit func(string)
	visit = func(name string) {
		if state[name] == done {
			return
		}
		state[name] = onPath
		path = append(path, name)
		for _, e := range edges(name) {
			if state[e.to] != onPath {
				visit(e.to)
				continue
			}
			cycle := append(slices.Clone(path[slices.Index(path, e.to):]), e.to)
			v.failAt(e.at, hint, format, strings.Join(cycle, " → "))
		}
		path = path[:len(path)-1]
		state[name] = done
	}
	for _, name := range names {
		visit(name)
	}
}
