package console

import (
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"srr/internal/api"
	"srr/internal/api/command"
)

// Each command.Form is shown by this file, and submitted by form_submit.go. A GET changes nothing.

// commandForm is the form of a command, or its result.
type commandForm struct {
	*command.Form
	formSubject
	Page   *formPage
	Token  string
	Hidden []hiddenField
	Fields []field
	// Command is the equivalent srrctl command.
	Command string
	values  command.Values // the subject and the fields, as the user has entered them

	Refusal *api.Refusal
	Consent *command.Param // set if Refusal names a risk that the user can accept
	Failure string         // an error after which the outcome is unknown
	Reply   *api.Reply     // set once the command has run

	Foreseeable bool        // what-if can predict the outcome
	Future      *api.WhatIf // the predicted outcome
	Unforeseen  string      // why there is no prediction

	sharedChange
}

type hiddenField struct{ Name, Value string }

// field is an input with its value.
type field struct {
	*command.Param
	Value   string
	Choices []choice
}

type choice struct {
	command.Option
	Note   string
	Chosen bool
}

// Control names the HTML control of the field.
func (f field) Control() string {
	switch f.Kind {
	case command.Switch:
		return "checkbox"
	case command.Choice:
		return "select"
	case command.Node:
		return "radio"
	case command.Number:
		return "number"
	}
	return "text"
}

// Exhausted reports whether the field needs a node, and none can be chosen.
func (f field) Exhausted() bool {
	possible := func(c choice) bool { return c.Obstacle == "" }
	return f.Kind == command.Node && f.Mandatory() && !slices.ContainsFunc(f.Choices, possible)
}

// Impossible reports whether the form cannot be completed.
func (d *commandForm) Impossible() bool { return slices.ContainsFunc(d.Fields, field.Exhausted) }

// Outcome describes what the command does to its subject.
func (d *commandForm) Outcome() string { return d.EffectOn(&d.target) }

// show is the handler of GET.
func (p *formPage) show(s *Server, v *visit) (page, error) {
	return s.openForm(v, p, v.r.URL.Query())
}

func (s *Server) openForm(v *visit, p *formPage, q url.Values) (page, error) {
	d, err := s.newForm(v, p, q)
	switch {
	case err != nil:
	case d.Editor != nil:
		err = s.loadDefinition(v, d.Editor)
	case d.Shared() && len(d.Fields) == 0: // The subject is all the input, so the page opens with the preview.
		err = d.keep(s.preview(v, d))
	}
	if err != nil {
		return page{}, err
	}
	return d.page(), nil
}

// newForm finds the form that a query or a submitted form names, and fills it in.
func (s *Server) newForm(v *visit, p *formPage, q url.Values) (*commandForm, error) {
	f := p.find(q)
	if f == nil {
		return nil, invalid("there is no such command")
	}
	d := &commandForm{Form: f, Page: p, Token: s.token(v.user), values: command.Values{}}
	d.Foreseeable = f.Simulated && hasOSPF(&v.snap)
	if f.Shared() {
		if err := s.beginChange(v, d, q); err != nil {
			return nil, err
		}
	}
	if err := d.readSubject(q); err != nil {
		return nil, err
	}
	if err := d.findSubject(v, q.Get("at")); err != nil {
		return nil, err
	}
	d.readFields(q, v.r.Method != http.MethodPost)
	if err := s.findPrimary(v, d); err != nil {
		return nil, err
	}
	complete, err := d.completed()
	if err != nil && !p.keepsInput {
		return nil, err
	}
	d.Command = d.CommandLine(d.labeled(complete))
	return d, nil
}

// readSubject takes the values that the user cannot change, and passes them on in hidden fields.
func (d *commandForm) readSubject(q url.Values) error {
	for i := range d.Params {
		p := &d.Params[i]
		if !p.Subject {
			continue
		}
		d.values.Set(p.Name, q.Get(d.Page.keyOf(p)))
		if p.Mandatory() && !d.values.Has(p.Name) {
			return invalid("the command has no subject")
		}
	}
	query := formQuery(d.Form, d.values)
	for _, name := range slices.Sorted(maps.Keys(query)) {
		d.Hidden = append(d.Hidden, hiddenField{name, query.Get(name)})
	}
	return nil
}

// readFields takes the values that the user can change.
func (d *commandForm) readFields(q url.Values, fromLink bool) {
	for i := range d.Params {
		p := &d.Params[i]
		if _, fixed := d.Fixed[p.Name]; fixed || p.Label == "" || p.Name == command.Confirmed {
			continue
		}
		var options []command.Option
		if p.Options != nil {
			options = p.Options(&d.target)
		}
		values := []string{strings.TrimSpace(q.Get(p.Name))}
		if p.List {
			values = strings.Fields(values[0])
		}
		if fromLink && !d.Page.trustsLinks && !allAmong(values, options) {
			values = nil
		}
		d.values.Set(p.Name, values...)
		if fromLink && p.Current != nil {
			d.values.Set(p.Name, p.Current(d.target.Snapshot, d.values)...)
		}
		if fromLink && p.Kind == command.Node && len(options) > 0 {
			d.values.Set(p.Name, preselect(d.values.Get(p.Name), options))
		}
		d.Fields = append(d.Fields, d.fieldOf(p, options))
	}
}

// preselect returns the value from a link, unless it is missing or impossible; then the first possible one, or "".
func preselect(linked string, options []command.Option) string {
	impossible := func(o command.Option) bool { return o.Obstacle != "" && (linked == o.Value || linked == o.Label) }
	if linked != "" && !slices.ContainsFunc(options, impossible) {
		return linked
	}
	for _, o := range options {
		if o.Obstacle == "" {
			return o.Value
		}
	}
	return ""
}

func allAmong(values []string, options []command.Option) bool {
	for _, value := range values {
		if !slices.ContainsFunc(options, func(o command.Option) bool { return o.Value == value }) {
			return false
		}
	}
	return true
}

func (d *commandForm) fieldOf(p *command.Param, options []command.Option) field {
	f := field{Param: p, Value: strings.Join(d.values[p.Name], " ")}
	for _, o := range options {
		c := choice{Option: o, Chosen: f.Value != "" && (f.Value == o.Value || f.Value == o.Label)}
		if p.Kind == command.Node {
			c.Note = nodeNote(d.target.Snapshot, o.Value)
		}
		f.Choices = append(f.Choices, c)
	}
	return f
}

// nodeNote is the state of a node, with its flags.
func nodeNote(s *api.Snapshot, id string) string {
	n, err := s.FindNode(id)
	if err != nil {
		return ""
	}
	return strings.Join(append([]string{n.State}, flagLabels(n.Flags)...), ", ")
}

// completed returns the values with those that follow from them. After an error they are incomplete.
func (d *commandForm) completed() (command.Values, error) {
	v := maps.Clone(d.values)
	if err := d.Complete(v); err != nil {
		return v, invalid(err.Error())
	}
	return v, nil
}

// labeled replaces each chosen option by its label, which is what an operator would type.
func (d *commandForm) labeled(v command.Values) command.Values {
	for _, f := range d.Fields {
		for _, c := range f.Choices {
			if c.Chosen && c.Label != "" {
				v.Set(f.Name, c.Label)
			}
		}
	}
	return v
}

func (d *commandForm) page() page {
	pg := page{Title: strings.TrimSpace(d.Heading + " " + d.Subject), Name: "command", Data: d, Help: d.Page.help}
	switch {
	case d.Reply != nil:
		pg.Title, pg.Name = "Accepted", "accepted"
	case d.Result != nil:
		pg.Name = "changed"
	}
	return pg
}
