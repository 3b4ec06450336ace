package console

import (
	"context"
	"fmt"
	"html"
	"maps"
	"net/http"
	"net/url"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/api/apitest"
	"srr/internal/console/backend"
)

// fakeFiles keeps texts in memory. A text with "mistake" has one, and one with
// "blocked" is not possible now.
type fakeFiles struct {
	mu    sync.Mutex
	texts map[string]string
}

func newFakeFiles() *fakeFiles {
	return &fakeFiles{texts: map[string]string{"dns": "services:\n  dns:\n    addresses: [192.0.2.53]\n", "ftp": "services: {ftp: {addresses: [192.0.2.21]}}\n"}}
}

func (f *fakeFiles) Text(_ context.Context, service string) (string, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	text, ok := f.texts[service]
	if !ok {
		return "", fmt.Errorf("no file: %w", api.ErrNotFound)
	}
	return text, nil
}

func (f *fakeFiles) Check(_ context.Context, service, text string) (api.Draft, error) {
	switch {
	case strings.Contains(text, "mistake"):
		return api.Draft{}, &api.Refusal{Rule: "configuration", Text: "mistakes", List: []string{"dns.yaml:3:1: <script>alert(1)</script> is a mistake"}}
	case strings.Contains(text, "blocked"):
		return api.Draft{Blocked: []string{"service " + service + `: addresses "a" → "b" (only while it is inactive on this node)`}}, nil
	}
	return api.Draft{Live: []string{"service " + service + ": check.interval"}}, nil
}

func (f *fakeFiles) Versions(_ context.Context, service string) ([]backend.Version, error) {
	if service != "dns" {
		return nil, nil
	}
	return []backend.Version{{At: time.UnixMilli(1000), Text: "services:\n  dns: {addresses: [192.0.2.9]} # as it was\n"}}, nil
}

func (f *fakeFiles) Save(_ context.Context, service, text string) (api.Reply, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.texts[service] = text
	return api.Reply{Text: "1 changes are in force"}, nil
}

// TestServiceIsCheckedShownAndSaved: nothing is saved that was not checked, and
// the difference is shown before.
func TestServiceIsCheckedShownAndSaved(t *testing.T) {
	s := newSite(t)
	c := s.as("administrator")
	page := s.get(c, "/configure?service=dns")
	if !strings.Contains(page.body, "services:\n  dns:") {
		t.Fatal(page.body)
	}
	form := func(text string, more ...string) url.Values {
		v := url.Values{"token": {tokenIn(page.body)}, "service": {"dns"}, "text": {text}}
		for _, m := range more {
			v.Set(m, "true")
		}
		return v
	}
	const next = "services:\r\n  dns:\r\n    addresses: [192.0.2.54]\r\n"
	checked := s.send(c, "POST", "/configure", form(next))
	for _, want := range []string{"check.interval", "&#43;     addresses: [192.0.2.54]", "-     addresses: [192.0.2.53]", "Save and apply"} {
		if !strings.Contains(checked.body, want) {
			t.Errorf("the check does not show %q", want)
		}
	}
	for _, bad := range []string{"mistake", "blocked"} {
		got := s.send(c, "POST", "/configure", form("services: "+bad, "save"))
		if strings.Contains(got.body, "Save and apply") || strings.Contains(got.body, "<script>alert") || !strings.Contains(got.body, `class="inline bad"`) {
			t.Errorf("%s: %s", bad, got.body)
		}
	}
	if got := s.send(c, "POST", "/configure", form("", "save")); got.status != http.StatusBadRequest {
		t.Errorf("an empty text: %d", got.status)
	}
	if strings.Contains(s.files.texts["dns"], "54") || strings.Contains(s.deeds.String(), "configure") {
		t.Fatal("something was saved by a check")
	}
	save := form(next, "save")
	save.Set("shown", shownIn(checked.body))
	for name, other := range map[string]url.Values{"not shown": form(next, "save"), "another text than shown": form(strings.ReplaceAll(next, "54", "55"), "save")} {
		if name != "not shown" {
			other.Set("shown", save.Get("shown"))
		}
		if got := s.send(c, "POST", "/configure", other); !strings.Contains(got.body, "Nothing was saved yet") || !strings.Contains(got.body, "What changes") || strings.Contains(s.files.texts["dns"], "5]\n") {
			t.Errorf("%s: %s", name, got.body)
		}
	}
	was := s.files.texts["dns"]
	s.files.texts["dns"] = "services: {dns: {}} # by somebody else, meanwhile\n"
	if got := s.send(c, "POST", "/configure", save); !strings.Contains(got.body, "Nothing was saved yet") || !strings.Contains(got.body, "- services: {dns: {}} # by somebody else") {
		t.Errorf("the file was changed meanwhile: %s", got.body)
	}
	s.files.texts["dns"] = was
	if got := s.send(c, "POST", "/configure", save); !strings.Contains(got.body, `href="/configure?service=dns&amp;version=1000">Undo`) || !strings.Contains(got.body, "1 changes are in force") || !strings.Contains(s.files.texts["dns"], "54]\n") {
		t.Errorf("%s", got.body)
	}
	if !strings.Contains(s.deeds.String(), "configure dns: accepted: 1 changes are in force") {
		t.Errorf("the audit trail: %s", s.deeds)
	}
	gone := form("", "save", "delete")
	gone.Set("shown", shownIn(s.get(c, "/configure?service=dns&delete=true").body))
	if got := s.send(c, "POST", "/configure", gone); got.status != http.StatusOK || s.files.texts["dns"] != "" {
		t.Errorf("the deletion: %d %q", got.status, s.files.texts["dns"])
	}
}

// shownIn returns the digest of the diff that a page shows.
func shownIn(body string) string {
	_, after, _ := strings.Cut(body, `name="shown" value="`)
	shown, _, _ := strings.Cut(after, `"`)
	return shown
}

// TestNewServiceIsTakenBack by its deletion.
func TestNewServiceIsTakenBack(t *testing.T) {
	s := newSite(t)
	c := s.as("administrator")
	form := url.Values{"token": {tokenIn(s.get(c, "/configure").body)}, "service": {"irc"}, "new": {"true"}, "text": {"services: {irc: {}}\n"}}
	form.Set("shown", shownIn(s.send(c, "POST", "/configure", form).body))
	form.Set("save", "true")
	if got := s.send(c, "POST", "/configure", form); !strings.Contains(got.body, `href="/configure?delete=true&amp;service=irc">Undo`) {
		t.Errorf("%s", got.body)
	}
}

// TestFormWritesTextOfNewService without a script, until the user edits it by hand.
func TestFormWritesTextOfNewService(t *testing.T) {
	s := newSite(t)
	c := s.as("administrator")
	first := s.get(c, "/configure").body
	form := url.Values{
		"token": {tokenIn(first)}, "made": {valueIn(first, "made")}, "text": {textIn(first)}, "new": {"true"},
		"service": {"irc"}, "addresses": {"192.0.2.67, 192.0.2.68"}, "agent": {"make"}, "check": {"http"}, "check-http": {"http://{address}/\"<b>"},
	}
	const want = "services:\n  irc:\n    addresses: [192.0.2.67, 192.0.2.68]\n    make: /etc/srr/irc/Makefile\n    check: {http: \"http://{address}/\\\"<b>\"}\n"
	written := s.send(c, "POST", "/configure", form).body
	if got := textIn(written); got != want || !strings.Contains(written, "Save and apply") || strings.Contains(written, "<b>\"") {
		t.Errorf("the form has written\n%s\nwant\n%s", got, want)
	}
	form.Set("made", valueIn(written, "made"))
	form.Set("text", strings.ReplaceAll(want+"    priority: 3\n", "\n", "\r\n"))
	form.Set("addresses", "")
	if got := s.send(c, "POST", "/configure", form).body; textIn(got) != want+"    priority: 3\n" || !strings.Contains(got, "by hand, so the form") {
		t.Errorf("changed by hand, it was\n%s", textIn(got))
	}
	form.Set("anew", "true")
	if got := textIn(s.send(c, "POST", "/configure", form).body); strings.Contains(got, "priority") || strings.Contains(got, "addresses") {
		t.Errorf("written anew, it is\n%s", got)
	}
	if s.files.texts["irc"] != "" {
		t.Error("something was saved")
	}
}

// valueIn is what a page has in a hidden field, and textIn what it has in its text area.
func valueIn(body, name string) string {
	_, after, _ := strings.Cut(body, `name="`+name+`"`)
	_, after, _ = strings.Cut(after, `value="`)
	value, _, _ := strings.Cut(after, `"`)
	return value
}

func textIn(body string) string {
	_, after, _ := strings.Cut(body, "<textarea")
	_, after, _ = strings.Cut(after, ">")
	text, _, _ := strings.Cut(after, "</textarea>")
	return html.UnescapeString(text)
}

// TestCommandForOtherNodes is quoted correctly for a shell, whatever the text contains.
func TestCommandForOtherNodes(t *testing.T) {
	snap := apitest.Shop()
	if got := commandFor(&snap, "irc", "x", true); got != "" {
		t.Errorf("no other node has a console: %s", got)
	}
	snap.Nodes[1].Console, snap.Nodes[2].Console, snap.Nodes[2].Name = "127.0.0.1:1", "127.0.0.1:1", "$(id)"
	const text = "services:\n  irc: {unit: \"$(id)`id`'\"}\nEND\nEND2\n"
	command := commandFor(&snap, "irc", text, false)
	if first, _, _ := strings.Cut(command, "\n"); first != "srrctl --server 10.0.0.1:8443 configure irc n2 10.0.0.3 <<'END3'" {
		t.Error(first)
	}
	out, err := exec.CommandContext(t.Context(), "sh", "-c", "srrctl() { cat; }\n"+command).Output()
	if err != nil || string(out) != text {
		t.Errorf("srrctl would read %q: %v", out, err)
	}
	if got := commandFor(&snap, "irc", "", true); got != "srrctl --server 10.0.0.1:8443 configure irc n1 n2 10.0.0.3 --delete" {
		t.Error(got)
	}
	s := newSite(t)
	s.fake.SetSnapshot(snap)
	c := s.as("administrator")
	form := url.Values{"token": {tokenIn(s.get(c, "/configure").body)}, "service": {"irc"}, "new": {"true"}, "text": {text}}
	checked := s.send(c, "POST", "/configure", form).body
	if !strings.Contains(checked, "configure irc n1 n2 10.0.0.3 &lt;&lt;") {
		t.Error("the check does not say how to ask the others")
	}
	form.Set("shown", shownIn(checked))
	form.Set("save", "true")
	if got := s.send(c, "POST", "/configure", form).body; !strings.Contains(got, "configure irc n2 10.0.0.3 &lt;&lt;") {
		t.Error("what was saved does not say how to have it on the others")
	}
}

// TestLinksToChange are there for what can be changed, and for nothing else.
func TestLinksToChange(t *testing.T) {
	s := newSite(t)
	c := s.as("administrator")
	link := regexp.MustCompile(`href="(/configure\?service=[^"]*)"`)
	found := map[string]bool{}
	for _, page := range []string{"/configuration", "/services/dns/n1", "/services/dns/n2", "/services/web/n1"} {
		for _, m := range link.FindAllStringSubmatch(s.get(c, page).body, -1) {
			found[page+" "+m[1]] = true
			if got := s.get(c, m[1]); got.status != http.StatusOK {
				t.Errorf("%s leads to %s, which is refused: %d", page, m[1], got.status)
			}
		}
	}
	want := map[string]bool{"/configuration /configure?service=dns": true, "/configuration /configure?service=ftp": true, "/services/dns/n1 /configure?service=dns": true}
	if !maps.Equal(found, want) {
		t.Errorf("links %v", found)
	}
	if got := s.get(c, "/configuration"); !strings.Contains(got.body, "in srr.yaml line 24") {
		t.Error("it is not said where the others are configured")
	}
	o := s.back
	o.Configurator = nil
	s.begin(o)
	if got := s.get(c, "/configuration"); strings.Contains(got.body, "/configure") || !strings.Contains(got.body, "edit: true") {
		t.Error("links where nothing may be changed, or no word about it")
	}
}

// TestEditMustBeAllowed, and a service defined in another file cannot be edited here.
func TestEditMustBeAllowed(t *testing.T) {
	s := newSite(t)
	c := s.as("administrator")
	if got := s.get(c, "/configure?service=web"); got.status != http.StatusConflict || !strings.Contains(got.body, "main configuration file") {
		t.Errorf("a service of the main file: %d", got.status)
	}
	if got := s.get(c, "/configure"); !strings.Contains(got.body, "NAME.service") {
		t.Errorf("a new one: %s", got.body)
	}
	if got := s.get(c, "/configure?service=dns&version=1000"); !strings.Contains(got.body, "# as it was") {
		t.Errorf("an earlier text: %s", got.body)
	}
	o := s.back
	o.Configurator = nil
	s.begin(o)
	if got := s.get(c, "/configure"); got.status != http.StatusConflict || !strings.Contains(got.body, "edit: true") {
		t.Errorf("not allowed: %d", got.status)
	}
}

func TestDiffLines(t *testing.T) {
	var got []string
	for _, l := range diffLines("a\nb\nc\n", "a\nx\nc\nd\n") {
		got = append(got, l.Sign+l.Text)
	}
	if text := strings.Join(got, "|"); text != " a|-b|+x| c|+d" {
		t.Error(text)
	}
	long := strings.Repeat("x\n", maxDiffLines+1)
	if n := len(diffLines(long, long)); n != 2*(maxDiffLines+1) {
		t.Errorf("%d lines", n)
	}
}
