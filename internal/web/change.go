package web

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/config/document"
)

// Every change of a shared cluster has the same steps: a form, a dry run, and the commit of exactly what the dry run has
// shown.

// changeData is the form of a changeCommand with its preview, or its result.
type changeData struct {
	*changeCommand
	Do, Subject, Title string
	Token              string
	Fields             []adminInput

	Service string      // the name in Form
	Form    *sketchForm // of a new service
	Text    string
	Loaded  string // digest of the definition with which the editor was opened

	Down    []downServer
	Refusal *api.Refusal
	Failure string // an error after which the outcome is unknown
	Anew    bool   // the preview differs from the one that the user has confirmed

	Preview, Result *api.SharedResult
	Diffs           []documentDiff
	Shown           string // digest of the change in Preview, or of the pending one in Result
}

// downServer is an unreachable server that the user can declare, or has declared, to be powered off.
type downServer struct {
	Name     string
	Declared bool
}

// requireSharedEdit guards the pages that show or change shared definitions.
func (s *Server) requireSharedEdit(v *visit) error {
	switch {
	case v.snap.Shared == nil:
		return errNoPage
	case !s.opt.Settings.Edit:
		return apiserver.ErrNoEdit
	}
	return nil
}

func (s *Server) changeForm(v *visit) (page, error) {
	return s.openChange(v, v.r.URL.Query().Get("do"), v.r.URL.Query().Get("subject"))
}

// openChange changes nothing. A link chooses the command and its subject, but fills in no field.
func (s *Server) openChange(v *visit, do, subject string) (page, error) {
	d, err := s.newChange(v, url.Values{"do": {do}, "subject": {subject}})
	switch {
	case err != nil:
	case d.immediate:
		err = d.keep(s.preview(v, d))
	case d.Edits():
		err = s.loadDefinition(v, d)
	}
	if err != nil {
		return page{}, err
	}
	return d.page(), nil
}

// newChange reads only the fields of the command, so that no other command's flag gets into it.
func (s *Server) newChange(v *visit, q url.Values) (*changeData, error) {
	if err := s.requireSharedEdit(v); err != nil {
		return nil, err
	}
	d := &changeData{changeCommand: changeCommands[q.Get("do")], Do: q.Get("do"), Subject: q.Get("subject"), Token: s.token(v.user)}
	switch {
	case d.changeCommand == nil:
		return nil, invalid("there is no such command")
	case d.Do == api.SharedAddNode:
		d.Subject, d.Title = "", d.title
	case d.Subject == "" && d.Edits():
		d.Title = "New service"
	case d.Subject == "":
		return nil, invalid("the command has no subject")
	case d.Do == api.SharedRollback:
		d.Title = d.title + " " + shortID(d.Subject)
	default:
		d.Title = d.title + " " + documentTitle(d.Subject)
	}
	for _, f := range d.fields {
		d.Fields = append(d.Fields, adminInput{adminField: f, Value: strings.TrimSpace(q.Get(f.Name))})
	}
	for _, m := range v.snap.Shared.Members {
		if slices.Contains(q["down"], m.Name) {
			d.Down = append(d.Down, downServer{m.Name, true})
		}
	}
	return d, nil
}

// loadDefinition fills the editor with the latest text, or with the draft of a new service.
func (s *Server) loadDefinition(v *visit, d *changeData) error {
	if d.Subject == "" {
		d.Form = s.sharedSketch(v, url.Values{})
		d.Text, d.Loaded = d.Form.write("", true), digest(nil)
		return nil
	}
	all, err := s.documents(v)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(all.Documents, func(doc api.Document) bool { return doc.Name == d.Subject })
	if i < 0 {
		return &api.Refusal{
			Rule: "not-shared", Text: api.Truncate(documentTitle(d.Subject), 80) + " has no shared definition",
			Advice: "if another node defines it in its own files, change it there, or share it with: srrctl config import",
		}
	}
	d.Text = all.Documents[i].Text
	d.Loaded = digest([]byte(d.Text))
	return nil
}

// changeSubmit previews a change, commits it if the user has confirmed the preview, or continues a pending one.
func (s *Server) changeSubmit(v *visit) (page, error) {
	if err := s.readForm(v); err != nil {
		return page{}, err
	}
	form := v.r.PostForm
	d, err := s.newChange(v, form)
	if err != nil {
		return page{}, err
	}
	if d.Edits() {
		d.Service, d.Text, d.Loaded = form.Get("service"), strings.ReplaceAll(form.Get("text"), "\r\n", "\n"), form.Get("loaded")
		if d.Subject == "" && form.Has("made") {
			d.Form = s.sharedSketch(v, form)
			d.Text = d.Form.write(d.Text, form.Get("anew") != "")
		}
	}
	switch {
	case form.Get("write") != "": // only the text is wanted
	case form.Get("save") != "":
		err = s.commit(v, d, form.Get("base"), form.Get("shown"))
	default:
		err = s.preview(v, d)
	}
	return d.page(), d.keep(err)
}

func (s *Server) preview(v *visit, d *changeData) error {
	c, err := d.change()
	if err != nil {
		return err
	}
	dry := c
	dry.DryRun = true
	result, err := s.changeShared(v, dry)
	if err != nil {
		return err
	}
	c.Base = result.Base
	d.Preview, d.Diffs, d.Shown = &result, documentDiffs(result.Diff), changeDigest(c)
	if d.Edits() {
		result.Warnings = append(d.editWarnings(result.Diff), result.Warnings...)
	}
	return nil
}

// commit shows a new preview instead if the input or the history has changed. The base is empty for a pending change.
func (s *Server) commit(v *visit, d *changeData, base, shown string) error {
	c, err := d.change()
	if err != nil {
		return err
	}
	if c.Base = base; changeDigest(c) != shown {
		d.Anew = true
		return s.preview(v, d)
	}
	result, err := s.changeShared(v, c)
	if refusal, ok := errors.AsType[*api.Refusal](err); ok && refusal.Rule == "moved" {
		d.Anew = true
		return s.preview(v, d)
	} else if err != nil {
		return err
	}
	c.Base = ""
	d.Result, d.Shown = &result, changeDigest(c)
	return nil
}

func (s *Server) changeShared(v *visit, c api.SharedChange) (api.SharedResult, error) {
	return limited(s, v, func(ctx context.Context) (api.SharedResult, error) { return s.srrd.ChangeShared(ctx, c) })
}

func changeDigest(c api.SharedChange) string {
	b, err := json.Marshal(c)
	if err != nil {
		panic("encode a change: " + err.Error()) // text always encodes
	}
	return digest(b)
}

func (d *changeData) change() (api.SharedChange, error) {
	c := api.SharedChange{Do: d.Do}
	for _, f := range d.Fields {
		if f.Required && f.Value == "" {
			return c, invalid("a required field is empty: " + f.Label)
		}
	}
	for _, server := range d.Down {
		c.Down = append(c.Down, server.Name)
	}
	err := d.fill(&c, d)
	return c, err
}

func (d *changeData) value(name string) string {
	if i := slices.IndexFunc(d.Fields, func(f adminInput) bool { return f.Name == name }); i >= 0 {
		return d.Fields[i].Value
	}
	return ""
}

// editWarnings point out what a user of the editor is unlikely to intend.
func (d *changeData) editWarnings(diff []api.DocumentDiff) (warnings []string) {
	for _, doc := range diff {
		name := documentTitle(doc.Name)
		switch {
		case doc.Name == d.Subject && digest([]byte(doc.Old)) != d.Loaded:
			warnings = append(warnings, name+" was changed since you opened the editor, and your text replaces that change")
		case doc.Name != d.Subject && doc.Old != "":
			warnings = append(warnings, name+" already exists, and your text replaces its definition")
		case len(diff) == 1 && strings.HasPrefix(doc.Name, document.ServicePrefix) && doc.Name != d.Subject && d.Subject != "":
			warnings = append(warnings, fmt.Sprintf("this adds %s and keeps %s; to change a name, use Rename", name, documentTitle(d.Subject)))
		}
	}
	return warnings
}

// keep puts an error on the form, so that the user's input is not lost. It returns only a lack of permission.
func (d *changeData) keep(err error) error {
	known, fromSrrd := errors.AsType[*api.Error](err)
	_, malformed := errors.AsType[*invalidError](err)
	switch {
	case err == nil:
	case errors.As(err, &d.Refusal):
		for _, name := range d.Refusal.Down {
			if !slices.Contains(d.Down, downServer{name, true}) {
				d.Down = append(d.Down, downServer{Name: name})
			}
		}
	case fromSrrd && known.Kind == api.KindForbidden:
		return err
	case malformed, fromSrrd && known.Kind == api.KindInvalid:
		d.Refusal = &api.Refusal{Text: err.Error()}
	default:
		d.Failure = err.Error()
	}
	return nil
}

// Edits reports whether the page is the editor.
func (d *changeData) Edits() bool { return d.Do == api.SharedApply }

// Confirmable reports whether the preview has something to commit.
func (d *changeData) Confirmable() bool {
	return d.Preview != nil && (d.Preview.Changed || d.Preview.Pending)
}

// HasInput reports whether another preview can differ.
func (d *changeData) HasInput() bool { return !d.immediate || d.Down != nil || d.Preview == nil }

// Related are the other commands for the definition in the editor.
func (d *changeData) Related() []verbLink {
	if !d.Edits() || d.Subject == "" {
		return nil
	}
	return documentLinks(d.Subject)
}

// Undo is the path that rolls a change of definitions back; "": it is another kind of change.
func (d *changeData) Undo() string {
	if len(d.Result.Diff) == 0 || !slices.Contains([]string{api.SharedApply, api.SharedRemove, api.SharedRename, api.SharedRollback}, d.Do) {
		return ""
	}
	return changePath(api.SharedRollback, d.Result.Base)
}

func (d *changeData) page() page {
	name := "change"
	if d.Result != nil {
		name = "changed"
	}
	return page{Title: d.Title, Name: name, Data: d, Help: "shared"}
}
