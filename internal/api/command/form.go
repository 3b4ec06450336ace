package command

import (
	"encoding/json"
	"fmt"
	"iter"

	"srr/internal/api"
)

// Form presents a command in the console.
type Form struct {
	*Spec

	// Name identifies the form in its URL. It defaults to the command's words, or to SharedChange.Do. Forms that
	// share a name differ in Fixed.
	Name   string
	Title  string // followed by the subject
	Button string // of the link to the form; "": the title
	Submit string // of the button that sends the command; "": the title
	Effect string
	// GroupEffect, unless empty, replaces Effect if the subject is a group. %s is its name.
	GroupEffect string
	Risky       bool // it may disrupt clients or lose data
	// Fixed are the parameters that the form decides. An empty value leaves one unset.
	Fixed map[string]string
	// Scope is the kind of object that the form is about.
	Scope Scope
	// Offered reports whether the form is meaningful in the target's state. If it is nil, the form has no button of
	// its own, and is reached through links.
	Offered func(*Target) bool
}

// Scope is a kind of object.
type Scope int

// The scopes. In brackets: the fields of Target that each one has.
const (
	ForUnit     Scope = iota // [Unit; Node if this node lacks the unit; Service if it is shown for one member]
	ForInstance              // [Service, Instance, Node]
	ForNode                  // [Node]
	ForDisk                  // [Service]
	ForQuorum
	ForMember // [Member]
	ForCluster
	ForDefinition
	ForHistory
	ForService // [Service; Node if this node lacks the service]
)

// Target is the object of a command.
type Target struct {
	Snapshot *api.Snapshot
	Unit     *api.Unit
	Service  *api.Service
	Instance *api.Instance
	Node     *api.Node
	Member   *api.SharedMember
}

func always(*Target) bool { return true }

// Forms yields the forms of all commands.
func Forms() iter.Seq[*Form] {
	return func(yield func(*Form) bool) {
		for _, s := range All {
			for i := range s.Forms {
				if !yield(&s.Forms[i]) {
					return
				}
			}
		}
	}
}

// EffectOn describes what the command does to a target.
func (f *Form) EffectOn(t *Target) string {
	if f.GroupEffect != "" && t.Unit != nil && t.Unit.Group {
		return fmt.Sprintf(f.GroupEffect, t.Unit.Name)
	}
	return f.Effect
}

// SubjectOf returns the values that name a target.
func (f *Form) SubjectOf(t *Target) Values {
	v := Values{}
	for i := range f.Params {
		if p := &f.Params[i]; p.Subject {
			v.Set(p.Name, t.name(p.Kind))
		}
	}
	return v
}

func (t *Target) name(k Kind) string {
	switch {
	case k == Unit && t.Unit != nil:
		return t.Unit.Word()
	case k == Unit, k == Service, k == Disk:
		return t.Service.Name
	case k == Node:
		return t.Node.RouterID.String()
	case k == Member && t.Member != nil:
		return t.Member.Name
	case k == Member:
		return t.Node.Name
	}
	return ""
}

// Complete adds the values that the form decides, and those that follow from its fields.
func (f *Form) Complete(v Values) error {
	for name, value := range f.Fixed {
		v.Set(name, value)
	}
	for i := range f.Params {
		p := &f.Params[i]
		if p.Derive == nil {
			continue
		}
		value, err := p.Derive(v)
		if err != nil {
			return err
		}
		v.Set(p.Name, value)
	}
	return nil
}

// FormOf returns the form that gives the same command as a request, and the values to fill in; nil if there is none.
func FormOf(c api.Change) (*Form, Values) {
	fields := fieldsOf(c)
	for f := range Forms() {
		if f.Request.Path() != c.Path() {
			continue
		}
		v := Values{}
		for i := range f.Params {
			if p := &f.Params[i]; p.Name != Confirmed && (p.Subject || p.Label != "") {
				v.Set(p.Name, fields[p.Name]...)
			}
		}
		if f.Complete(v) != nil {
			continue
		}
		built, err := f.Build(v)
		if err == nil && built.CommandLine() == c.CommandLine() {
			return f, v
		}
	}
	return nil, nil
}

// fieldsOf returns the fields of a request that are set, by their JSON names.
func fieldsOf(c api.Change) Values {
	var fields map[string]any
	encoded, err := json.Marshal(c)
	if err != nil || json.Unmarshal(encoded, &fields) != nil {
		return nil
	}
	v := Values{}
	for name, field := range fields {
		list, isList := field.([]any)
		if !isList {
			list = []any{field}
		}
		for _, value := range list {
			v[name] = append(v[name], fmt.Sprint(value))
		}
	}
	return v
}
