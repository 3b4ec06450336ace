package console

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"path"
	"slices"
	"strings"

	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/config/document"
)

// Every change of a shared cluster has the same steps: a form, a dry run, and the commit of exactly what the dry run has
// shown.

// sharedChange is the part of a form that only a change of a shared cluster has.
type sharedChange struct {
	Editor *definitionEditor // nil: the command is not config apply
	Down   []downServer
	Anew   bool // the preview differs from the one that the user has confirmed

	Preview, Result *api.SharedResult
	Diffs           []documentDiff
	Shown           string // digest of the change in Preview, or of the pending one in Result
}

// definitionEditor has the text of one definition.
type definitionEditor struct {
	document string      // "": a new service
	Service  string      // the name in Form
	Form     *sketchForm // of a new service
	Text     string
	Loaded   string // digest of the definition with which the editor was opened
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

// openEditor shows the editor for a shared definition, or without one for a new service.
func (s *Server) openEditor(v *visit, document string) (page, error) {
	return s.openForm(v, changePage, url.Values{changePage.key: {api.SharedApply}, "subject": {document}})
}

// beginChange admits the user, and reads the servers that are declared down. A link cannot declare any.
func (s *Server) beginChange(v *visit, d *commandForm, q url.Values) error {
	if d.Name == api.SharedEnable && s.opt.Settings.Edit { // the one change of a cluster that is not shared yet
		return nil
	}
	if err := s.requireSharedEdit(v); err != nil {
		return err
	}
	if d.Name == api.SharedApply {
		d.Editor = &definitionEditor{document: q.Get("subject")}
	}
	for _, m := range v.snap.Shared.Members {
		if slices.Contains(v.r.PostForm["down"], m.Name) {
			d.Down = append(d.Down, downServer{m.Name, true})
		}
	}
	return nil
}

// offerDown lets the user declare servers down.
func (c *sharedChange) offerDown(names []string) {
	for _, name := range names {
		if !slices.Contains(c.Down, downServer{name, true}) {
			c.Down = append(c.Down, downServer{Name: name})
		}
	}
}

// loadDefinition fills the editor with the latest text, or with the draft of a new service.
func (s *Server) loadDefinition(v *visit, e *definitionEditor) error {
	if e.document == "" {
		e.Form = s.sharedSketch(v, url.Values{})
		e.Text, e.Loaded = e.Form.write("", true), digest(nil)
		return nil
	}
	all, err := s.documents(v)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(all.Documents, func(doc api.Document) bool { return doc.Name == e.document })
	if i < 0 {
		return &api.Refusal{
			Rule: "not-shared", Text: api.Truncate(documentTitle(e.document), 80) + " has no shared definition",
			Advice: "if another node defines it in its own files, change it there, or share it with: srrctl config import",
		}
	}
	e.Text = all.Documents[i].Text
	e.Loaded = digest([]byte(e.Text))
	return nil
}

// submitChange previews a change, commits it if the user has confirmed the preview, or continues a pending one.
func (s *Server) submitChange(v *visit, d *commandForm) error {
	form := v.r.PostForm
	if e := d.Editor; e != nil {
		e.Service, e.Loaded = form.Get("service"), form.Get("loaded")
		e.Text = strings.ReplaceAll(form.Get("text"), "\r\n", "\n")
		if e.document == "" && form.Has("made") {
			e.Form = s.sharedSketch(v, form)
			e.Text = e.Form.write(e.Text, form.Get("anew") != "")
		}
	}
	switch {
	case form.Get("write") != "": // only the text is wanted
		return nil
	case form.Get("save") != "":
		return s.commit(v, d, form.Get("base"), form.Get("shown"))
	}
	return s.preview(v, d)
}

func (s *Server) preview(v *visit, d *commandForm) error {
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
	if d.Editor != nil {
		result.Warnings = append(d.Editor.warnings(result.Diff), result.Warnings...)
	}
	return nil
}

// commit shows a new preview instead if the input or the history has changed. The base is empty for a pending change.
func (s *Server) commit(v *visit, d *commandForm, base, shown string) error {
	c, err := d.change()
	if err != nil {
		return err
	}
	c.Base = base
	if changeDigest(c) != shown {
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

// change adds the declared servers and the editor's text to the request.
func (d *commandForm) change() (api.SharedChange, error) {
	request, err := d.request()
	if err != nil {
		return api.SharedChange{}, err
	}
	c := *request.(*api.SharedChange)
	for _, server := range d.Down {
		c.Down = append(c.Down, server.Name)
	}
	if e := d.Editor; e != nil {
		if strings.TrimSpace(e.Text) == "" {
			return c, invalid("the definition is empty; to remove it, use Remove")
		}
		c.Files = []api.SharedFile{{Name: path.Base(cmp.Or(e.document, "new")) + ".yaml", Text: e.Text}}
	}
	return c, nil
}

// warnings point out what a user of the editor is unlikely to intend.
func (e *definitionEditor) warnings(diff []api.DocumentDiff) (warnings []string) {
	for _, doc := range diff {
		name := documentTitle(doc.Name)
		switch {
		case doc.Name == e.document && digest([]byte(doc.Old)) != e.Loaded:
			warnings = append(warnings, name+" was changed since you opened the editor, and your text replaces that change")
		case doc.Name != e.document && doc.Old != "":
			warnings = append(warnings, name+" already exists, and your text replaces its definition")
		case len(diff) == 1 && strings.HasPrefix(doc.Name, document.ServicePrefix) && doc.Name != e.document && e.document != "":
			warnings = append(warnings, fmt.Sprintf("this adds %s and keeps %s; to change a name, use Rename", name, documentTitle(e.document)))
		}
	}
	return warnings
}

// Confirmable reports whether the preview has something to commit.
func (d *commandForm) Confirmable() bool {
	return d.Preview != nil && (d.Preview.Changed || d.Preview.Pending)
}

// HasInput reports whether another preview can differ.
func (d *commandForm) HasInput() bool {
	return d.Editor != nil || len(d.Fields) > 0 || d.Down != nil || d.Preview == nil
}

// Related are the other commands for the definition in the editor.
func (e *definitionEditor) Related() []verbLink {
	if e.document == "" {
		return nil
	}
	return documentLinks(e.document)
}

// Undo is the path that rolls a change of definitions back; "": it is another kind of change.
func (d *commandForm) Undo() string {
	if len(d.Result.Diff) == 0 || !slices.Contains([]string{api.SharedApply, api.SharedRemove, api.SharedRename, api.SharedRollback}, d.Name) {
		return ""
	}
	return changePath(api.SharedRollback, d.Result.Base)
}
