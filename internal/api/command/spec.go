// Package command is the table of the commands that change a cluster. srrctl builds its commands from the table, the
// console its forms and buttons, and the API server the rules for a verb's arguments. The type of a command's request
// selects its route, and with that its role.
package command

import (
	"cmp"
	"slices"
	"strings"

	"srr/internal/api"
)

// Spec declares a command.
type Spec struct {
	Words string // of srrctl: "mirror grow"
	// Request has the fields that identify the command. Build adds the values of the parameters to a copy.
	Request api.Change
	Help    Help
	Params  []Param // arguments are in their order on the command line
	// Check, unless nil, rejects values that are wrong in any state of the cluster.
	Check func(Values) error
	Runs  Place
	// Simulated: what-if can predict the outcome.
	Simulated bool
	// Forms has at least one entry, and more if a parameter changes the meaning of the command.
	Forms []Form
}

// Help is the text of srrctl --help.
type Help struct {
	Usage                string // after the words
	Short, Long, Example string
}

// Place is the node to which a command has to be sent.
type Place int

// The places.
const (
	Anywhere  Place = iota
	OnTarget        // Target.Node
	OnPrimary       // while the disk runs, its node
)

// All are the commands, in the order of their buttons.
var All = index(unitCommands, instanceCommands, nodeCommands, mirrorCommands, quorumCommands, definitionCommands, memberCommands)

// index joins the tables, and completes each form.
func index(tables ...[]*Spec) []*Spec {
	all := slices.Concat(tables...)
	for _, s := range all {
		for i := range s.Forms {
			f := &s.Forms[i]
			f.Spec = s
			f.Name = cmp.Or(f.Name, s.formName())
		}
	}
	return all
}

func (s *Spec) formName() string {
	if c, shared := s.Request.(*api.SharedChange); shared {
		return c.Do
	}
	return strings.ReplaceAll(s.Words, " ", "-")
}

// OfVerb returns the command of a verb, or nil.
func OfVerb(verb api.Verb) *Spec {
	for _, s := range All {
		if r, ok := s.Request.(*api.Request); ok && r.Verb == verb {
			return s
		}
	}
	return nil
}

// Param returns the parameter with a name, or nil.
func (s *Spec) Param(name string) *Param {
	for i := range s.Params {
		if s.Params[i].Name == name {
			return &s.Params[i]
		}
	}
	return nil
}

// Shared reports whether the command changes a shared cluster. Such a change is previewed in a dry run, and its
// response is an api.SharedResult.
func (s *Spec) Shared() bool {
	_, shared := s.Request.(*api.SharedChange)
	return shared
}

// Confirmation returns the parameter with which an operator accepts the risk that a refusal names; nil if the refusal
// is final.
func (s *Spec) Confirmation(r *api.Refusal) *Param {
	p := s.Param(Confirmed)
	if p != nil && (r.NeedsYes || r.Phrase != "" || p.Rule != "" && p.Rule == r.Rule) {
		return p
	}
	return nil
}
