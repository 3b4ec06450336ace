package config

import "path/filepath"

// HookSection is one entry of hooks.
type HookSection struct {
	// The states of this node in which the hook runs: the node has the addresses (`master`), could take them (`backup`), cannot take them (`fault`), or has left the service (`stop`). Default: all.
	On []string `yaml:"on" oneof:"master|backup|fault|stop"`
	// The program, with its arguments. The argument `{state}` becomes MASTER, BACKUP, FAULT or STOP, and `{preference}` the preference with its weights.
	Command []string `yaml:"command" need:"required"`
}

// Hook is a program that runs when a service changes its state on this node.
type Hook struct {
	On      []string // empty: all states
	Command []string
}

func (v *validator) hooks(s *ServiceSection, out *Service) {
	for _, h := range s.Hooks {
		if v.has(&h.Command) {
			v.program(&h.Command, h.Command)
		}
		out.Hooks = append(out.Hooks, Hook{h.On, h.Command})
	}
}

// String is the canonical text form.
func (h Hook) String() string {
	if len(h.On) == 0 {
		return quoted(h.Command)
	}
	return quoted(h.Command) + " on " + list(h.On)
}

// hookChecks returns the host checks for the programs of hooks, weights and preflight. They only warn: a service runs
// without them.
func (l *loader) hookChecks(f *File, prober Prober) (out []hostCheck) {
	if check := f.Routing.Check; len(check) > 0 && filepath.IsAbs(check[0]) {
		out = append(out, programCheck(prober, l.where(&f.Routing.Check), check, awaited))
	}
	for _, s := range f.Services {
		program := func(command *[]string) {
			if len(*command) > 0 && !l.broken[s] {
				out = append(out, programCheck(prober, l.where(command, s), *command, awaited))
			}
		}
		program(&s.Preflight)
		for _, h := range s.Hooks {
			program(&h.Command)
		}
		for _, w := range s.Weights {
			program(&w.Command)
		}
	}
	return out
}
