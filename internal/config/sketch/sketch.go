// Package sketch generates the file of a service from the answers to srrd init or to the console's form. It does not
// validate: an invalid answer ends up in the text, where the loader reports it.
package sketch

import (
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"srr/internal/agent/kinds"
	"srr/internal/service"
)

// Service is the input for Text. Empty fields are omitted.
type Service struct {
	Name       string
	Addresses  []string
	Group      string
	Preference string
	DependsOn  []string
	Strict     bool
	Nodes      []string
	PerNode    []NodePreference
	// Agent is the key of a kind of agent; Command is its value, with words quoted as for a shell.
	Agent, Command string
	// Mount is the mount point if the agent is Mirror, whose Command is the backing device.
	Mount string
	// Check is the key of a check: http, tcp, dns, icmp or command; Target is its value.
	Check, Target string
}

// Mirror is the key of a mirrored disk.
const Mirror = "mirror"

// NodePreference is an entry of per-node.
type NodePreference struct{ Node, Preference string }

// Text returns the content of the file.
func (s *Service) Text() string {
	var b strings.Builder
	b.WriteString("services:\n  " + Name(s.Name) + ":\n")
	line := func(key, value string) {
		if value != "" {
			b.WriteString("    " + key + ": " + value + "\n")
		}
	}
	if len(s.Addresses) > 0 {
		line("addresses", List(s.Addresses))
	}
	if s.Group != "" {
		line("group", Name(s.Group))
	}
	line("depends-on", names(s.DependsOn))
	if s.Strict {
		line("exclusion", "strict")
	}
	line("preference", number(s.Preference))
	line("nodes", names(s.Nodes))
	if len(s.PerNode) > 0 {
		b.WriteString("    per-node:\n")
	}
	for _, p := range s.PerNode {
		line("  "+Name(p.Node), "{preference: "+number(p.Preference)+"}")
	}
	if s.Agent != "" {
		value, parameters := s.agent()
		line(s.Agent, value)
		line("parameters", parameters)
	}
	switch {
	case s.Check != "":
		line("check", "{"+s.Check+": "+checkValue(s.Check, s.Target)+"}")
	case len(s.Addresses) > 0 && !s.checksItself():
		b.WriteString("    # Add a health check:\n" +
			"    # check: {http: \"http://{address}/\"}      or tcp, dns, icmp, command\n")
	}
	return b.String()
}

// agent writes the value of the agent, and its parameters if it has any.
func (s *Service) agent() (value, parameters string) {
	if s.Agent == Mirror {
		value = "device: " + text(s.Command)
		if s.Mount != "" {
			value += ", mount: " + text(s.Mount)
		}
		return "{" + value + "}", ""
	}
	if k := kinds.Of(s.Agent); k != nil && k.Parameters {
		if name, parameters, err := Parameters(s.Command); err == nil {
			return text(name), parameters
		}
	}
	return agentValue(s.Agent, s.Command), ""
}

// Parameters splits "AGENT name=value …", as crm and pcs take it, into the agent and a mapping.
func Parameters(answer string) (agent, mapping string, err error) {
	words, err := SplitCommand(answer)
	if err != nil || len(words) == 0 {
		return "", "", err
	}
	var pairs []string
	for _, w := range words[1:] {
		name, value, ok := strings.Cut(w, "=")
		if !ok {
			return "", "", errors.New("parameters are written as name=value, with quotes around a value that has spaces")
		}
		pairs = append(pairs, Name(name)+": "+text(value))
	}
	if len(pairs) > 0 {
		mapping = "{" + strings.Join(pairs, ", ") + "}"
	}
	return words[0], mapping, nil
}

func (s *Service) checksItself() bool {
	k := kinds.Of(s.Agent)
	return k != nil && slices.Contains(k.Implemented, service.Check)
}

// agentValue formats a value for the kind of the agent. A mapping that has no form is taken as hand-written YAML.
func agentValue(key, value string) string {
	if k := kinds.Of(key); k != nil {
		switch k.Value(new(kinds.Keys)).(type) {
		case *[]string:
			return command(value)
		case *string:
		default:
			if k.Form.Within != "" {
				return "{" + k.Form.Within + ": " + text(value) + "}"
			}
			return value
		}
	}
	return text(value)
}

// checkValue formats the value of a health check.
func checkValue(key, value string) string {
	switch key {
	case "command":
		return command(value)
	case "tcp":
		return number(value)
	}
	return text(value)
}

// command formats a command as a list, or as a string if it cannot be split.
func command(value string) string {
	if list, err := SplitCommand(value); err == nil {
		return List(list)
	}
	return text(value)
}

// number leaves a number unquoted.
func number(s string) string {
	if _, err := strconv.ParseUint(s, 10, 32); err == nil || s == "" {
		return s
	}
	return text(s)
}

// List writes a list as YAML.
func List(list []string) string {
	out := make([]string, len(list))
	for i, w := range list {
		out[i] = text(w)
	}
	return "[" + strings.Join(out, ", ") + "]"
}

// Scalar writes a text as one YAML value, also valid inside braces.
func Scalar(s string) string { return text(s) }

// names writes a list of names as YAML; "" if it is empty.
func names(list []string) string {
	if len(list) == 0 {
		return ""
	}
	out := make([]string, len(list))
	for i, w := range list {
		out[i] = Name(w)
	}
	return "[" + strings.Join(out, ", ") + "]"
}

// plain matches strings that need no YAML quotes in any context.
var plain = regexp.MustCompile(`^([-/]*[A-Za-z_][A-Za-z0-9_./=-]{2,}|\d+(\.\d+){3})$`)

func text(s string) string {
	if plain.MatchString(s) && !isWord(s) {
		return s
	}
	return strconv.Quote(s)
}

// Name formats a name of letters, digits, - and _. It is quoted if YAML would read a number, a boolean or null, even if
// only editors would (1e3, 08).
func Name(s string) string {
	_, noInteger := strconv.ParseInt(s, 0, 64)
	_, noNumber := strconv.ParseFloat(s, 64)
	if noInteger == nil || noNumber == nil || isWord(s) || !name.MatchString(s) {
		return strconv.Quote(s)
	}
	return s
}

var name = regexp.MustCompile(`^[A-Za-z0-9][\w-]*$`)

// isWord reports whether s is a YAML keyword.
func isWord(s string) bool {
	return slices.Contains([]string{"true", "false", "null"}, strings.ToLower(s))
}
