package platform

import (
	"errors"
	"slices"
)

// Level is the severity of a Finding. The levels are ordered.
type Level int

// The levels.
const (
	OK          Level = iota
	Limited           // everything works, with a drawback
	Unsupported       // an existing node may work, but no new one is set up
	Broken            // something that the configuration needs cannot work
	Fatal             // srrd cannot run at all
)

// The names of findings.
const (
	Kernel  = "kernel"
	Cgroups = "control-groups"
	Systemd = "systemd"
	FRR     = "frr"
)

// Finding is the result of one check.
type Finding struct {
	Name   string
	Level  Level
	Found  string // the state of the host, and its consequence
	Remedy string // empty if the level is OK
}

func (f Finding) Error() string { return f.Found + "; " + f.Remedy }

// Findings are the results of all checks whose facts are known.
type Findings []Finding

// AtLeast returns the findings of a level or a more severe one.
func (all Findings) AtLeast(l Level) Findings {
	return slices.DeleteFunc(slices.Clone(all), func(f Finding) bool { return f.Level < l })
}

// Named returns the findings of one check.
func (all Findings) Named(name string) Findings {
	return slices.DeleteFunc(slices.Clone(all), func(f Finding) bool { return f.Name != name })
}

// Err joins the findings of a level or a more severe one; nil if there is none.
func (all Findings) Err(l Level) error {
	var errs []error
	for _, f := range all.AtLeast(l) {
		errs = append(errs, f)
	}
	return errors.Join(errs...)
}
