// Package doctor defines the finding, which is the result of one check of a host, its router or a device. The packages
// below it hold the checks of srrctl doctor. None of them changes anything.
package doctor

import (
	"errors"
	"slices"
)

// Level is the severity of a Finding. The levels are ordered.
type Level int

// The levels.
const (
	OK          Level = iota
	Unknown           // the setting could not be read
	Warn              // it works, but slower or with a risk
	Unsupported       // an existing node may work, but no new one is set up
	Fail              // something that the configuration needs cannot work
	Fatal             // srrd cannot run at all
)

var levelNames = [...]string{OK: "ok", Unknown: "unknown", Warn: "warn", Unsupported: "unsupported", Fail: "fail", Fatal: "fatal"}

func (l Level) String() string { return levelNames[l] }

// Finding is the result of one check. One that reports a fault also serves as an error.
type Finding struct {
	Name  string // short and constant, for scripts
	On    string // the interface, neighbor or unit concerned
	Level Level
	Is    string   // the actual state, and its consequence
	Want  string   // the recommended state, or the remedy
	Lines []string // commands to enter; for vtysh unless the first says otherwise
	Gain  string   // the benefit of the change
}

func (f Finding) Error() string { return f.Is + "; " + f.Want }

// Findings are the results of several checks.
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
