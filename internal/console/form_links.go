package console

import (
	"cmp"
	"net/url"
	"strings"

	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/api/command"
	"srr/internal/base/routerid"
	"srr/internal/identity"
)

// formPage is one of the three paths of the forms. They differ in the role that they demand.
type formPage struct {
	Path string
	key  string // of the form's name in a query
	help string // the section of the information page
	// trustsLinks: a link may fill in every field. Otherwise it may only choose among a field's options.
	trustsLinks bool
	// keepsInput: a refusal is shown in the form. Otherwise it has its own page and status.
	keepsInput bool
}

var (
	verbPage   = &formPage{Path: "/act", key: "verb", help: "verbs", trustsLinks: true}
	adminPage  = &formPage{Path: "/admin", key: "command", help: "admin", keepsInput: true}
	changePage = &formPage{Path: "/change", key: "do", help: "shared", keepsInput: true}
)

func pageOfForm(f *command.Form) *formPage {
	switch {
	case f.Shared():
		return changePage
	case roleOfForm(f) > identity.Operator:
		return adminPage
	}
	return verbPage
}

func roleOfForm(f *command.Form) identity.Role {
	return apiserver.RoleOf(apiserver.PatternOf(f.Request))
}

// find returns the form that a query names, or nil. Among forms with the same name, the fixed values decide.
func (p *formPage) find(q url.Values) (found *command.Form) {
	for f := range command.Forms() {
		if f.Name == q.Get(p.key) && pageOfForm(f) == p && (found == nil || hasFixedValues(q, f)) {
			found = f
		}
	}
	return found
}

func hasFixedValues(q url.Values, f *command.Form) bool {
	for name, value := range f.Fixed {
		if command.Values(q).On(name) != (value != "") {
			return false
		}
	}
	return true
}

// keyOf returns the name of a parameter in a query.
func (p *formPage) keyOf(param *command.Param) string {
	if p == changePage && param.Subject {
		return "subject"
	}
	return param.Name
}

// verbLink leads to a form.
type verbLink struct {
	Title string
	Path  string
	Risky bool
}

// formLink leads to a form that is filled in with the values. Unless at is 0, that node takes the command.
func formLink(f *command.Form, v command.Values, at routerid.ID) verbLink {
	path := pageOfForm(f).Path + "?" + formQuery(f, v).Encode()
	if at != 0 {
		path += "&at=" + at.String()
	}
	return verbLink{Title: cmp.Or(f.Button, f.Title), Path: path, Risky: f.Risky}
}

func formQuery(f *command.Form, v command.Values) url.Values {
	p := pageOfForm(f)
	q := url.Values{p.key: {f.Name}}
	for i := range f.Params {
		param := &f.Params[i]
		if value := cmp.Or(f.Fixed[param.Name], strings.Join(v[param.Name], " ")); value != "" {
			q.Set(p.keyOf(param), value)
		}
	}
	return q
}

// offered returns the buttons of the commands that the user may give for an object in its current state.
func offered(v *visit, scope command.Scope, t command.Target) (links []verbLink) {
	t.Snapshot = &v.snap
	for f := range command.Forms() {
		if f.Scope != scope || f.Offered == nil || v.user.Role < roleOfForm(f) || !f.Offered(&t) {
			continue
		}
		var at routerid.ID
		if f.Runs == command.OnTarget && t.Node != nil {
			at = t.Node.RouterID
		}
		link := formLink(f, f.SubjectOf(&t), at)
		if f.Risky && f.GroupEffect != "" && t.Service != nil && t.Unit.Group { // Beside a member, the title alone would mislead.
			link.Title += " group"
		}
		links = append(links, link)
	}
	return links
}

// actionLink leads to the form of a problem's action, filled in; nil if there is none, or the user may not use it.
func actionLink(v *visit, a *api.Action) *verbLink {
	if a == nil || a.Change() == nil {
		return nil
	}
	f, values := command.FormOf(a.Change())
	if f == nil || v.user.Role < roleOfForm(f) {
		return nil
	}
	at := a.On
	if pageOfForm(f) != verbPage { // An administrator's command is not forwarded. The form of a disk leads on to its primary.
		if at != 0 && at != v.snap.RouterID && f.Runs != command.OnPrimary {
			return nil
		}
		at = 0
	}
	link := formLink(f, values, at)
	link.Title = a.Title
	return &link
}

// changePath leads to the form of a shared change. The subject is a document, a revision or a member.
func changePath(do, subject string) string {
	q := url.Values{changePage.key: {do}}
	if subject != "" {
		q.Set("subject", subject)
	}
	return changePage.Path + "?" + q.Encode()
}
