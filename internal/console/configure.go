package console

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"slices"
	"strings"

	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/api/client"
	"srr/internal/config/document"
	"srr/internal/console/backend"
)

// configureData is the page on which a service is defined, changed and deleted.
type configureData struct {
	Service         string
	New             bool
	Delete          bool
	Text            string
	Local, Override bool        // in a shared cluster: the service is local, and has a shared definition too
	Form            *sketchForm // beside the text; nil: only the text is shown
	Problems        []string
	Checked         bool
	Draft           api.Draft
	Lines           []diffLine
	Shown           string // digest of the old and new text of the diff in Lines
	Anew            bool   // the diff has changed since the user reviewed it
	Token           string
	Versions        []backend.Version
	Chosen          string // the selected version
	Reply           *api.Reply
	Path            string // of the page of the service
	Undo            string // path of the page that reverts the change
	Command         string // the srrctl command that applies the change to the other nodes; "": there are none
}

// configure shows the file of a service, or a draft for a new one. In a shared cluster, only local services have files.
func (s *Server) configure(v *visit) (page, error) {
	if !s.opt.Settings.Edit {
		return page{}, apiserver.ErrNoEdit
	}
	if q := v.r.URL.Query(); v.snap.Shared != nil && !q.Has("version") && !definedLocally(&v.snap, q.Get("service")) {
		subject := q.Get("service")
		if subject != "" {
			subject = document.ServicePrefix + subject
		}
		return s.openEditor(v, subject)
	}
	d := configureData{Service: v.r.URL.Query().Get("service"), Delete: v.r.URL.Query().Get("delete") != "", Token: s.token(v.user)}
	text, err := s.textOf(v, d.Service)
	if err != nil {
		return page{}, err
	}
	if err := s.earlier(v, &d); err != nil {
		return page{}, err
	}
	switch {
	case text == "" && d.known(v) && len(d.Versions) == 0:
		return page{}, &api.Refusal{
			Rule: "elsewhere", Text: "the service " + d.Service + " is defined in the main configuration file, or shares its file with other services",
			Advice: "edit that file on the node, then: srrctl reload-config",
		}
	case text == "":
		d.New, d.Form = true, newSketch(url.Values{"service": {d.Service}}, s.addressHint(v))
		text = d.Form.write("", true)
	}
	d.Text = cmp.Or(d.Text, text)
	if d.Delete {
		if err := s.checkDraft(v, &d, ""); err != nil {
			return page{}, err
		}
	}
	return d.page(&v.snap), nil
}

// definedLocally reports whether this node's own files define a service.
func definedLocally(snap *api.Snapshot, name string) bool {
	svc, err := snap.FindService(name)
	return err == nil && svc.Local && !svc.Shared
}

// overrides reports whether this node's own files override the shared definition of a service.
func overrides(snap *api.Snapshot, name string) bool {
	return snap.Shared != nil && slices.ContainsFunc(snap.Shared.Members, func(m api.SharedMember) bool {
		return m.Self && slices.Contains(m.Local, document.ServicePrefix+name)
	})
}

// earlier adds the earlier versions. The text of a selected one is checked and saved like any other.
func (s *Server) earlier(v *visit, d *configureData) (err error) {
	if d.Service == "" || d.Delete {
		return nil
	}
	d.Versions, err = s.versions(v, d.Service)
	if err != nil {
		return err
	}
	d.Chosen = v.r.URL.Query().Get("version")
	for _, e := range d.Versions {
		if e.ID() == d.Chosen {
			d.Text = e.Text
		}
	}
	return nil
}

// textOf is the file of a service; "": there is none.
func (s *Server) textOf(v *visit, service string) (string, error) {
	if service == "" {
		return "", nil
	}
	f, err := client.Get[api.File](v.ctx, s.srrd, "console/text", url.Values{"service": {service}})
	if errors.Is(err, api.ErrNotFound) {
		return "", nil
	}
	return f.Text, err
}

func (s *Server) versions(v *visit, service string) ([]backend.Version, error) {
	return client.Get[[]backend.Version](v.ctx, s.srrd, "console/versions", url.Values{"service": {service}})
}

func (d *configureData) known(v *visit) bool {
	svc, err := v.snap.FindService(d.Service)
	return err == nil && svc.Local
}

// configureSubmit checks a submitted text, and saves it if the user has reviewed and confirmed it.
func (s *Server) configureSubmit(v *visit) (page, error) {
	if !s.opt.Settings.Edit {
		return page{}, apiserver.ErrNoEdit
	}
	if err := s.readForm(v); err != nil {
		return page{}, err
	}
	form := v.r.PostForm
	d := configureData{
		Service: form.Get("service"), New: form.Get("new") != "", Delete: form.Get("delete") != "",
		Text: strings.ReplaceAll(form.Get("text"), "\r\n", "\n"), Token: s.token(v.user),
	}
	if d.New && form.Has("made") {
		d.Form = newSketch(form, s.addressHint(v))
		d.Text = d.Form.write(d.Text, form.Get("anew") != "")
	}
	if form.Get("write") != "" { // only the text is wanted
		return d.page(&v.snap), nil
	}
	next := d.Text
	if d.Delete {
		next = ""
	} else if strings.TrimSpace(next) == "" {
		return page{}, invalid("the definition is empty; to delete the service, use the delete button")
	}
	if err := s.checkDraft(v, &d, next); err != nil {
		return page{}, err
	}
	if form.Get("save") == "" || len(d.Problems)+len(d.Draft.Blocked) > 0 {
		return d.page(&v.snap), nil
	}
	if form.Get("shown") != d.Shown {
		d.Anew = true
		return d.page(&v.snap), nil
	}
	reply, err := client.Post[api.Reply](v.ctx, s.srrd, "services", api.File{Service: d.Service, Text: next})
	if err != nil {
		return page{}, err
	}
	d.Reply, d.Path = &reply, servicePath(d.Service)
	d.Command = commandFor(&v.snap, d.Service, next, false)
	d.Undo, err = s.undo(v, d.Service, d.New)
	return d.page(&v.snap), err
}

// undo returns the path that restores the previous version, or that deletes a new service.
func (s *Server) undo(v *visit, service string, wasNew bool) (path string, err error) {
	q := url.Values{"service": {service}}
	if wasNew {
		q.Set("delete", "true")
		return "/configure?" + q.Encode(), nil
	}
	all, err := s.versions(v, service)
	if err != nil || len(all) == 0 {
		return "", err
	}
	q.Set("version", all[0].ID())
	return "/configure?" + q.Encode(), nil
}

// checkDraft asks srrd for the effects of the text. Errors in the text are shown, and do not fail the page.
func (s *Server) checkDraft(v *visit, d *configureData, next string) error {
	draft, err := limited(s, v, func(ctx context.Context) (api.Draft, error) {
		return client.Post[api.Draft](ctx, s.srrd, "drafts", api.File{Service: d.Service, Text: next})
	})
	var refusal *api.Refusal
	switch {
	case errors.As(err, &refusal):
		d.Problems = append([]string{}, refusal.List...)
		if len(d.Problems) == 0 {
			d.Problems = []string{refusal.Text}
		}
		return nil
	case err != nil:
		return err
	}
	d.Checked, d.Draft, d.Command = true, draft, commandFor(&v.snap, d.Service, next, true)
	old, err := s.textOf(v, d.Service)
	d.Lines, d.Shown = diffLines(old, next), digest([]byte(old+"\x00"+next))
	return err
}

func (d configureData) page(snap *api.Snapshot) page {
	d.Local, d.Override = snap.Shared != nil, overrides(snap, d.Service)
	title := "Change " + d.Service
	switch {
	case d.Delete:
		title = "Delete " + d.Service
	case d.New:
		title = "New service"
	}
	return page{Title: title, Name: "configure", Data: d, Help: "configure"}
}
