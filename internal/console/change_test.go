package console

import (
	"errors"
	"html"
	"net/http"
	"net/url"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"srr/internal/api"
	"srr/internal/api/apitest"
)

// sharedShop is a snapshot in which dns is shared, and a local file overrides ftp.
func sharedShop(snap api.Snapshot) api.Snapshot {
	snap.Shared, snap.Services = apitest.ShopShared(), slices.Clone(snap.Services)
	snap.Shared.Members[0].Local = []string{"service/ftp"}
	for i := range snap.Services {
		if svc := &snap.Services[i]; svc.Name == "dns" {
			svc.Shared, svc.OwnFile = true, false
		}
	}
	return snap
}

// sharedSite is the console of a shared cluster, with an administrator.
type sharedSite struct {
	*site
	shared *apitest.Shared
	admin  *http.Client
}

func newSharedSite(t *testing.T) *sharedSite {
	s := &sharedSite{site: newSite(t), shared: apitest.NewShared()}
	s.back.API.SetShared(s.shared)
	s.fake.SetSnapshot(sharedShop(s.fake.Snapshot()))
	s.admin = s.as("administrator")
	return s
}

var (
	inputTag = regexp.MustCompile(`<input (?:type="(\w+)" )?name="([^"]+)" (?:id="\w+" )?value="([^"]*)"( checked)?`)
	textArea = regexp.MustCompile(`(?s)<textarea[^>]*>\n(.*)</textarea>`)
)

// submit sends the form of a page as a browser does, with the given fields replaced.
func (s *sharedSite) submit(from answer, fields ...string) answer {
	s.Helper()
	form := url.Values{}
	for _, m := range inputTag.FindAllStringSubmatch(from.body, -1) {
		if m[1] != "checkbox" && m[1] != "radio" || m[4] != "" {
			form.Add(m[2], html.UnescapeString(m[3]))
		}
	}
	if m := textArea.FindStringSubmatch(from.body); m != nil {
		form.Set("text", strings.ReplaceAll(html.UnescapeString(m[1]), "\n", "\r\n"))
	}
	for pair := range slices.Chunk(fields, 2) {
		form.Set(pair[0], pair[1])
	}
	return s.send(s.admin, http.MethodPost, "/change", form)
}

// shows requires texts on a page; with "!" in front, their absence.
func (s *sharedSite) shows(got answer, texts ...string) answer {
	s.Helper()
	for _, text := range texts {
		if bare, absent := strings.CutPrefix(text, "!"); strings.Contains(html.UnescapeString(got.body), bare) == absent {
			s.Fatalf("want %q: %d %s", text, got.status, got.body)
		}
	}
	return got
}

func (s *sharedSite) commits() []api.SharedChange {
	return slices.DeleteFunc(s.shared.Changes(), func(c api.SharedChange) bool { return c.DryRun })
}

const nextDNS = "services:\n  dns:\n    addresses: [10.1.0.54]\n"

func TestSharedChangeCommitsWhatWasPreviewed(t *testing.T) {
	s := newSharedSite(t)
	s.shared.Amend = func(_ api.SharedChange, r *api.SharedResult) error {
		r.Effects, r.Absent = []string{"dns is stopped on n1"}, []string{"n3"}
		return nil
	}
	editor := s.shows(s.get(s.admin, "/configure?service=dns"), "10.1.0.53", "Rename", "!Apply on all nodes")
	s.shows(s.submit(editor, "text", nextDNS, "save", "true"), "Nothing was changed yet")
	preview := s.shows(s.submit(editor, "text", nextDNS),
		"-     addresses: [10.1.0.53]", "+     addresses: [10.1.0.54]", "dns is stopped on n1", "n3 is not reachable", "!srrctl", "!since you opened")
	s.shows(s.submit(preview, "text", nextDNS+"# more\n", "save", "true"), "Nothing was changed yet", "+ # more")
	s.shows(s.submit(preview, "base", "", "save", "true"), "Nothing was changed yet")
	if got := s.submit(preview, "token", "", "save", "true"); got.status != http.StatusForbidden || len(s.commits()) > 0 {
		t.Fatalf("without a token: %d; commits: %+v", got.status, s.commits())
	}
	base := apitest.ShopShared().Revision.ID
	s.shows(s.submit(preview, "save", "true"), "Committed", "Revision 3", changePath(api.SharedRollback, base))
	want := []api.SharedChange{{Do: api.SharedApply, Files: []api.SharedFile{{Name: "dns.yaml", Text: nextDNS}}, Base: base}}
	if got := s.commits(); !reflect.DeepEqual(got, want) {
		t.Errorf("commits: %+v", got)
	}
}

func TestConcurrentSharedChangeIsPreviewedAgain(t *testing.T) {
	s := newSharedSite(t)
	editor := s.get(s.admin, "/configure?service=dns")
	mine := s.submit(editor, "text", nextDNS)
	s.shows(s.submit(s.submit(editor, "text", nextDNS+"# theirs\n"), "save", "true"), "Committed")
	again := s.shows(s.submit(mine, "save", "true"), "Nothing was changed yet", "- # theirs", "changed since you opened the editor")
	s.shows(s.submit(again, "save", "true"), "Revision 4")
}

func TestNewSharedService(t *testing.T) {
	s := newSharedSite(t)
	editor := s.shows(s.get(s.admin, "/configure"), "!Preference of this node")
	s.shows(s.submit(editor, "service", "dns"), "dns already exists")
	s.shows(s.submit(s.get(s.admin, "/configure?service=dns"), "text", "services:\n  named: {}\n"), "adds named and keeps dns")
	preview := s.shows(s.submit(editor, "service", "mail", "nodes", "n2", "preference-n2", "200"),
		"+     nodes: [n2]", "+     per-node:", "+       n2: {preference: 200}")
	s.shows(s.submit(preview, "save", "true"), "Committed")
	s.shows(s.get(s.admin, "/definitions"), "subject=service%2Fmail")
}

func TestFailedSharedChangeKeepsTheText(t *testing.T) {
	s := newSharedSite(t)
	editor := s.get(s.admin, "/configure?service=dns")
	for want, err := range map[string]error{
		"on n3: dns.yaml:3:5: no such program": &api.Refusal{Rule: "configuration", Text: "refused", List: []string{"on n3: dns.yaml:3:5: no such program"}},
		"may have been committed":              errors.New("the disk is full"),
	} {
		s.shared.Amend = func(api.SharedChange, *api.SharedResult) error { return err }
		s.shows(s.submit(editor, "text", "\n"+nextDNS), want, "required>\n\n"+nextDNS+"</textarea>", "!Apply on all nodes")
	}
	s.shows(s.submit(editor, "text", " "), "the definition is empty")
}

func TestServersAreDeclaredDownOnlyByTheUser(t *testing.T) {
	s := newSharedSite(t)
	s.shared.Amend = func(c api.SharedChange, _ *api.SharedResult) error {
		if c.Down == nil {
			return &api.Refusal{Rule: "majority", Text: "a change needs a majority", Advice: "add --down n2", Down: []string{"n2"}}
		}
		return nil
	}
	refused := s.shows(s.get(s.admin, changePath(api.SharedRemove, "service/dns")+"&down=n2"), "n2 is powered off", "can run twice", "! checked", "!--down", `!name="save"`)
	s.shows(s.submit(refused), "needs a majority")
	preview := s.shows(s.submit(refused, "down", "n2"), "can run twice", "Remove from all nodes")
	s.shows(s.submit(preview, "save", "true"), "Committed")
	if got := s.commits(); len(got) != 1 || !slices.Equal(got[0].Down, []string{"n2"}) {
		t.Errorf("commits: %+v", got)
	}
}

func TestFormsOfSharedCommands(t *testing.T) {
	first := apitest.ShopShared().Revision.ID
	for _, c := range []struct {
		subject string
		fields  []string
		want    api.SharedChange
	}{
		{"service/dns", []string{"name", "named"}, api.SharedChange{Do: api.SharedRename, Names: []string{"service/dns", "named"}}},
		{"service/ftp", nil, api.SharedChange{Do: api.SharedImport, Names: []string{"service/ftp"}}},
		{"1", nil, api.SharedChange{Do: api.SharedRollback, Revision: "1"}},
		{"n2", []string{"compromised", "true"}, api.SharedChange{Do: api.SharedResolve, Node: "n2"}},
		{"n2", []string{"compromised", "true"}, api.SharedChange{Do: api.SharedRemoveNode, Node: "n2", Compromised: true}},
		{"n2", []string{"replicas", "a=/dev/a b=/dev/b"}, api.SharedChange{Do: api.SharedReplaceNode, Node: "n2", Replicas: map[string]string{"a": "/dev/a", "b": "/dev/b"}}},
		{"n2", []string{"address", "10.1.0.2"}, api.SharedChange{Do: api.SharedAddressNode, Addresses: []string{"n2=10.1.0.2"}}},
		{"n2", []string{"links", "10.1.0.2  10.2.0.2"}, api.SharedChange{Do: api.SharedLinkNode, Node: "n2", Links: []string{"10.1.0.2", "10.2.0.2"}}},
		{"n2", []string{"none", "true"}, api.SharedChange{Do: api.SharedLinkNode, Node: "n2"}},
		{"", nil, api.SharedChange{Do: api.SharedRotateCA}},
		{"", []string{"finish", "true"}, api.SharedChange{Do: api.SharedRotateCA, Finish: true}},
		{"", nil, api.SharedChange{Do: api.SharedEnable}},
		{"", []string{"name", "w", "address", "10.0.0.9", "witness", "true"}, api.SharedChange{Do: api.SharedAddNode, New: "w=10.0.0.9", Witness: true}},
	} {
		s := newSharedSite(t)
		preview := s.submit(s.get(s.admin, changePath(c.want.Do, c.subject)), c.fields...)
		s.shows(s.submit(preview, "save", "true"), "Committed")
		c.want.Base = first
		if !reflect.DeepEqual(s.commits(), []api.SharedChange{c.want}) {
			t.Errorf("%s: %+v", c.want.Do, s.commits())
		}
	}
	s := newSharedSite(t)
	form := s.shows(s.get(s.admin, changePath(api.SharedReplaceNode, "n2")+"&address=10.9.9.9"), "!10.9.9.9")
	s.shows(s.submit(form, "name", "n4"), "give both", `value="n4"`)
	s.shows(s.submit(form, "replicas", "disk"), "want SERVICE=DEVICE")
	if got := s.submit(form, "do", "format"); got.status != http.StatusBadRequest || len(s.shared.Changes()) > 0 {
		t.Errorf("an unknown command: %d, %+v", got.status, s.shared.Changes())
	}
}

func TestJoinCommandIsShownOnce(t *testing.T) {
	s := newSharedSite(t)
	s.shared.Amend = func(c api.SharedChange, r *api.SharedResult) error {
		if !c.DryRun && c.Base != "" {
			r.Join, r.Pending = "srrctl join SECRET", true
		}
		return nil
	}
	preview := s.submit(s.get(s.admin, changePath(api.SharedReplaceNode, "n2")), "name", "n4", "address", "10.0.0.4")
	pending := s.shows(s.submit(preview, "save", "true"), "srrctl join SECRET", "not complete", `!id="repeat"`)
	if strings.Count(pending.body, "SECRET") != 1 || pending.header.Get("Cache-Control") != "no-store" || strings.Contains(pending.body, "data-view") {
		t.Errorf("%v %s", pending.header, pending.body)
	}
	s.shows(s.submit(pending), "Committed", "!SECRET")
	if got := s.commits(); len(got) != 2 || !reflect.DeepEqual(got[1], api.SharedChange{Do: api.SharedReplaceNode, Node: "n2", New: "n4=10.0.0.4"}) {
		t.Errorf("commits: %+v", got)
	}
	if strings.Contains(s.log.String()+s.deeds.String(), "SECRET") {
		t.Error("the token was logged")
	}
}

func TestHistoryPages(t *testing.T) {
	s := newSharedSite(t)
	all, _ := s.shared.History(t.Context(), 0)
	s.shows(s.get(s.admin, "/history"), "add dns, web", changePath(api.SharedRollback, all[1].ID), "!"+changePath(api.SharedRollback, all[0].ID), "!diverged")
	s.shows(s.get(s.admin, "/history/"+all[0].ID), "+   # the shop", "by anna")
	if got := s.get(s.admin, "/history/none"); got.status != http.StatusNotFound {
		t.Errorf("an unknown revision: %d", got.status)
	}
	snap := sharedShop(s.fake.Snapshot())
	snap.Shared.Branches = []api.RevisionRef{all[0].RevisionRef, {Number: 2, ID: "ab"}}
	s.fake.SetSnapshot(snap)
	s.shows(s.get(s.admin, "/history"), "diverged", changePath(api.SharedResolve, "n2"), "!Roll back")
}

func TestLocalServicesOfASharedCluster(t *testing.T) {
	s := newSharedSite(t)
	s.shows(s.get(s.admin, "/configuration"), ">local override<", ">local<", "/configure?service=dns")
	editor := s.shows(s.get(s.admin, "/configure?service=ftp"), "Local override", `action="/configure"`)
	s.shows(s.send(s.admin, http.MethodPost, "/configure", url.Values{"token": {tokenIn(editor.body)}, "service": {"ftp"}, "text": {"services: {}"}}), "Save and apply", "!srrctl")
	s.shows(s.get(s.admin, "/configure?service=elsewhere"), "has no shared definition")
}

func TestSharedPagesNeedASharedClusterAndEditing(t *testing.T) {
	paths := []string{"/history", "/history/" + apitest.ShopShared().Revision.ID, "/definitions", changePath(api.SharedRemove, "service/dns")}
	plain := newSite(t)
	for _, path := range append(paths, "/members") {
		if got := plain.get(plain.as("administrator"), path); got.status != http.StatusNotFound || strings.Contains(got.body, `href="/members"`) {
			t.Errorf("%s without a shared configuration: %d", path, got.status)
		}
	}
	s := newSharedSite(t)
	s.shows(s.get(s.as("viewer"), "/members"), "10.0.0.2", "current", "service/ftp", "!/change")
	s.shows(s.get(s.admin, "/members"), changePath(api.SharedRemoveNode, "n2"))
	o := s.back
	o.Configurator = nil
	s.begin(o)
	s.shows(s.get(s.admin, "/members"), "!/change")
	for _, path := range paths {
		if got := s.get(s.admin, path); got.status == http.StatusOK {
			t.Errorf("%s is served without console.edit", path)
		}
	}
	if got := s.shared.Changes(); len(got) > 0 {
		t.Errorf("changes: %+v", got)
	}
}

func TestSharedPagesEscapeText(t *testing.T) {
	const markup = "</textarea></pre>\"><img src=x>\x1b[2J"
	s := newSharedSite(t)
	s.shared.Amend = func(_ api.SharedChange, r *api.SharedResult) error {
		list := []string{markup}
		r.Text, r.Join, r.Effects, r.Warnings, r.Absent, r.Failing, r.Applying, r.Pending = markup, markup, list, list, list, list, list, true
		return nil
	}
	snap := sharedShop(s.fake.Snapshot())
	snap.Shared.Steps, snap.Shared.Members[1] = []string{markup}, api.SharedMember{Name: markup, Detail: markup, State: markup, Local: []string{markup}}
	s.fake.SetSnapshot(snap)
	preview := s.submit(s.get(s.admin, "/configure?service=dns"), "text", nextDNS+"# "+markup)
	pages := []answer{preview, s.submit(s.submit(preview), "save", "true")}
	all, _ := s.shared.History(t.Context(), 0)
	for _, path := range []string{"/history", "/history/" + all[0].ID, "/members", "/configure", "/configure?service=dns", changePath(api.SharedRename, markup)} {
		pages = append(pages, s.get(s.admin, path))
	}
	for i, got := range pages {
		if strings.Contains(got.body, "<img src=x") || strings.Contains(got.body, "\x1b") || !strings.Contains(got.body, "&lt;img src=x") {
			t.Errorf("page %d: %d %s", i, got.status, got.body)
		}
	}
}
