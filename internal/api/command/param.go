package command

import (
	"slices"
	"strings"
	"time"

	"srr/internal/api"
)

// Param is an input of a command. It is an argument or a flag of srrctl, a field of the forms, or both.
type Param struct {
	Name string // the key in Values; as a rule the JSON name of the request's field
	Kind Kind
	List bool // it takes several values
	// Local: the service or unit must be configured on the node that takes the command.
	Local bool

	Arg       string // the placeholder of an argument; in brackets if it is optional
	Flag      string
	Shorthand string
	Usage     string        // of the flag
	Hidden    bool          // the help omits the flag
	Default   time.Duration // of a Duration, for the help
	// FlagPerValue has the usage of one flag for each possible value. The flags exclude each other.
	FlagPerValue map[string]string

	// Subject: the link to a form gives the value, and the form cannot change it.
	Subject     bool
	Label, Hint string // of the field; without a label there is none
	MaxLength   int    // of a Text in the field; 0: the default
	Required    bool   // the field must be filled in; implied for a mandatory argument
	// Options are the values to choose from. For a Text they are those that a link may fill in.
	Options func(*Target) []Option
	// Current returns the values that the command replaces, with which its form opens.
	Current func(s *api.Snapshot, subject Values) []string
	// Derive computes the value from the fields of a form, if those differ from the parameters of srrctl.
	Derive func(Values) (string, error)

	// Rule is that of a refusal which the parameter Confirmed overrides, although srrd does not mark it so.
	Rule string
}

// Confirmed is the name of the parameter that accepts a risk. A form asks for it only after srrd has named the risk.
const Confirmed = "confirmed"

// Kind is the type of a parameter's values.
type Kind int

// The kinds.
const (
	Text     Kind = iota
	Switch        // "true", or missing; as an argument, on or off
	Choice        // one of the Options
	Number        // a positive one
	Duration      // as for time.ParseDuration
	Time          // RFC 3339; srrctl also accepts a duration from now, or a local time
	File          // a path, which srrctl reads
	Unit
	Service
	Disk
	Node     // by router ID or name
	Member   // by name
	Document // a shared definition
	Revision
)

// Option is a possible value of a parameter.
type Option struct {
	Value string
	Label string // "": the value
	// Obstacle says why the option cannot be chosen now; "": it can.
	Obstacle string
}

func optionsOf(values ...string) (options []Option) {
	for _, value := range values {
		options = append(options, Option{Value: value})
	}
	return options
}

// Mandatory reports whether the command needs a value.
func (p *Param) Mandatory() bool {
	return p.Required || p.Arg != "" && !strings.HasPrefix(p.Arg, "[")
}

// Values are the values of a command's parameters, by name.
type Values map[string][]string

// Get returns the first value of a parameter, or "".
func (v Values) Get(name string) string {
	if len(v[name]) == 0 {
		return ""
	}
	return v[name][0]
}

// Has reports whether a parameter was given, even if it is empty.
func (v Values) Has(name string) bool { return len(v[name]) > 0 }

// On reports whether a Switch is set.
func (v Values) On(name string) bool { return v.Get(name) != "" && v.Get(name) != "false" }

// Set replaces the values of a parameter with those that are not empty.
func (v Values) Set(name string, values ...string) {
	values = slices.DeleteFunc(slices.Clone(values), func(s string) bool { return s == "" })
	if len(values) == 0 {
		delete(v, name)
		return
	}
	v[name] = values
}
