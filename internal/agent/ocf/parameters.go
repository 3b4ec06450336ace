package ocf

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// Parameters are those of one service, by name. Any value may be a password.
type Parameters map[string]string

// ParameterName matches names that can be part of a variable name.
var ParameterName = regexp.MustCompile(`^\w[\w.-]{0,63}$`)

// checkLevel is the depth of monitor. Every agent may be given it, and it has no prefix.
const checkLevel = "OCF_CHECK_LEVEL"

// Pairs are NAME=VALUE, in the order of the names.
func (ps Parameters) Pairs() (all []string) {
	for _, name := range slices.Sorted(maps.Keys(ps)) {
		all = append(all, name+"="+ps[name])
	}
	return all
}

// ConfigError is an error in the configuration of a service. It never holds the value of a parameter.
type ConfigError struct {
	Parameter  string // the parameter at fault; "": the agent
	What, Hint string
	// Written may be a typing error for one of Known, which is then the better hint.
	Written string
	Known   []string
}

func (m *ConfigError) Error() string { return m.What }

// Validate reports what would keep the agent from working with these parameters. It does not call validate-all, which
// needs root, and files that may be on a disk mounted by another node.
func Validate(ctx context.Context, n Name, given Parameters) error {
	m, err := Describe(ctx, n)
	if err != nil {
		return err
	}
	var errs []error
	var known []string
	for _, p := range m.Parameters {
		known = append(known, p.Name)
		errs = append(errs, p.validate(n, given))
	}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if name != checkLevel && !slices.Contains(known, name) {
			errs = append(errs, &ConfigError{
				Parameter: name, What: fmt.Sprintf("%s has no parameter %q", n, name),
				Hint: "it knows " + cmp.Or(strings.Join(known, ", "), "none"), Written: name, Known: known,
			})
		}
	}
	return errors.Join(errs...)
}

func (p *Parameter) validate(n Name, given Parameters) error {
	value := given[p.Name]
	switch want := p.wants(value); {
	case value == "" && p.needed():
		hint := "add parameters: {" + p.Name + ": …}"
		if short := strings.Join(strings.Fields(p.Short), " "); short != "" {
			hint += fmt.Sprintf(" (%.80q)", short)
		}
		return &ConfigError{Parameter: p.Name, What: fmt.Sprintf("%s requires the parameter %q", n, p.Name), Hint: hint}
	case value != "" && want != "" && !p.contradicts(value):
		return &ConfigError{Parameter: p.Name, What: fmt.Sprintf("%s does not accept this value for %q", n, p.Name), Hint: "write " + want}
	}
	return nil
}

// needed reports whether the parameter must be set. Some agents mark a parameter as required, but have a default for
// it.
func (p *Parameter) needed() bool {
	return (p.Required == "1" || p.Required == "true") && p.Content.Default == "" && p.Deprecated == nil
}

var (
	integer = regexp.MustCompile(`^[-+]?\d+$`)
	// boolean leaves out spellings such as Yes, which ocf_is_true takes for false.
	boolean = regexp.MustCompile(`^(true|True|TRUE|yes|YES|on|ON|1|(?i:false|no|off)|0)$`)
)

// wants describes the expected type if the value does not match it.
func (p *Parameter) wants(value string) string {
	var options []string
	for _, o := range p.Content.Options {
		options = append(options, o.Value)
	}
	switch t := p.Content.Type; {
	case t == "integer" && !integer.MatchString(value):
		return "a whole number"
	case t == "boolean" && !boolean.MatchString(value):
		return "true or false"
	case t == "select" && len(options) > 0 && !slices.Contains(options, value):
		return "one of " + strings.Join(options, ", ")
	}
	return ""
}

// contradicts reports whether the metadata itself goes beyond the type, by its default or by naming
// the value: force_unmount of Filesystem is a boolean that may be "safe".
func (p *Parameter) contradicts(value string) bool {
	words := strings.FieldsFunc(p.Long, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	return p.Content.Default != "" && p.wants(p.Content.Default) != "" || slices.Contains(words, value)
}

// shortestHidden is the minimum length to redact: replacing every 1 and 80 would make messages unreadable.
const shortestHidden = 4

var secretName = regexp.MustCompile(`(?i)pass|pwd|secret|token|key`)

// path matches values that are not redacted: a typo in a path is the usual reason why a start fails.
var path = regexp.MustCompile(`^/[\w./-]*$`)

// newRedactor replaces values by <NAME> in an agent's output: many agents log their command lines.
func (ps Parameters) newRedactor() *strings.Replacer {
	longestFirst := func(a, b string) int { return cmp.Or(len(ps[b])-len(ps[a]), cmp.Compare(a, b)) }
	var pairs []string
	for _, name := range slices.SortedFunc(maps.Keys(ps), longestFirst) {
		if v := ps[name]; v != "" && (secretName.MatchString(name) || len(v) >= shortestHidden && !boolean.MatchString(v) && !path.MatchString(v)) {
			pairs = append(pairs, v, "<"+name+">")
		}
	}
	return strings.NewReplacer(pairs...)
}
