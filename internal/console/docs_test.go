package console

import (
	"cmp"
	"net/http"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"srr/docs"
	"srr/internal/alarm"
	"srr/internal/api"
)

// TestReleasedDocumentURLs: bookmarks, and the links in the messages of older nodes, keep working.
func TestReleasedDocumentURLs(t *testing.T) {
	released, err := os.ReadFile("testdata/released-documents.txt")
	if err != nil {
		t.Fatal(err)
	}
	s := newSite(t)
	c := s.as("viewer")
	for line := range strings.Lines(string(released)) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		fields := strings.Fields(line)
		name, anchors := fields[0], fields[1:]
		got := s.get(c, "/docs/"+name)
		if got.status == http.StatusFound {
			got = s.get(c, got.header.Get("Location"))
		}
		if got.status != http.StatusOK || len(got.body) < 100 {
			t.Errorf("%s: status %d, %d bytes; want the page, or an entry in movedPages", name, got.status, len(got.body))
		}
		for _, anchor := range anchors {
			if !strings.Contains(got.body, ` id="`+anchor+`"`) {
				t.Errorf("%s has lost the anchor %s", name, anchor)
			}
		}
	}
}

func TestMovedPageRedirects(t *testing.T) {
	s := newSite(t)
	const former = "troubleshooting.md"
	got := s.get(s.as("viewer"), "/docs/"+former)
	if got.status != http.StatusFound {
		t.Errorf("want a redirect, got status %d", got.status)
	}
	if to := got.header.Get("Location"); to != "/docs/runbook.md" {
		t.Errorf("want the runbook, got %q", to)
	}
}

func TestMovedPagesMatchManual(t *testing.T) {
	for from, to := range movedPages {
		if manual[from] != nil {
			t.Errorf("%s has moved to %s: want no file of the old name", from, to)
		}
		if manual[to] == nil {
			t.Errorf("%s has moved to %s: want a page of the new name", from, to)
		}
	}
}

// TestEveryCodeIsExplained: the link of each problem leads to a heading, which a reader of srrctl status can find, too.
func TestEveryCodeIsExplained(t *testing.T) {
	s := newSite(t)
	page := s.get(s.as("viewer"), "/docs/alarms.md").body
	for _, k := range alarm.Kinds {
		link := problemRow{Problem: api.Problem{Code: k.Code}}.Explanation()
		anchor := strings.TrimPrefix(link, "/docs/alarms.md#")
		if !strings.Contains(page, ` id="`+anchor+`">`+string(k.Code)+"<") {
			t.Errorf("want the heading %q at %s", k.Code, link)
		}
	}
}

func TestDocumentsBeginWithIndex(t *testing.T) {
	if len(documents) == 0 || documents[0] != "README.md" {
		t.Errorf("the list of documents is %v", documents)
	}
}

var manualLink = regexp.MustCompile(`<a href="([^"#]*)(?:#([^"]*))?"`)

// TestManualIsRendered: every link leads to a page and an anchor that exist, no text is dropped as raw HTML, and
// nothing needs more than the content security policy allows.
func TestManualIsRendered(t *testing.T) {
	s := newSite(t)
	c := s.as("viewer")
	pages := map[string]string{}
	for name := range manual {
		pages[name] = s.get(c, "/docs/"+name).body
	}
	for name, body := range pages {
		_, article, _ := strings.Cut(body, "<h1 id=")
		article, _, _ = strings.Cut(article, "</article>")
		if article == "" || strings.Contains(article, " style=") || strings.Contains(article, "<img") {
			t.Errorf("%s has no heading, or a style or image", name)
		}
		source, _ := docs.Files.ReadFile(name)
		if dropped := strings.Count(article, "raw HTML omitted"); dropped > 2*strings.Count(string(source), "\n<!--") {
			t.Errorf("%s loses text in angle brackets", name)
		}
		for _, id := range duplicateIDs(body) {
			t.Errorf("%s has the id %q twice", name, id)
		}
		for _, m := range manualLink.FindAllStringSubmatch(article, -1) {
			if strings.HasPrefix(m[1], "https://") {
				continue
			}
			file := path.Join(path.Dir(name), cmp.Or(m[1], path.Base(name)))
			anchor := m[2]
			lacksAnchor := anchor != "" && !strings.Contains(pages[file], ` id="`+anchor+`"`)
			if !slices.Contains(documents, file) || lacksAnchor {
				t.Errorf("%s links to %s#%s", name, file, anchor)
			}
		}
	}
}

func TestInternalsKeepTheirLinks(t *testing.T) {
	s := newSite(t)
	body := s.get(s.as("viewer"), "/docs/internals/faults.md").body
	for _, target := range []string{"../runbook.md", "testing.md#faults"} {
		if !strings.Contains(body, `<a href="`+target+`"`) {
			t.Errorf("want a link to %s", target)
		}
	}
}

func TestRenderMarkdown(t *testing.T) {
	for source, want := range map[string]string{
		"## `a.b[]` c\n## ab c":                      "<h2 id=\"ab-c\"><code>a.b[]</code> c</h2>\n<h2 id=\"ab-c-1\">ab c</h2>\n",
		"[a *b*](decisions/core.md), [c](disk.md#d)": "<p>a <em>b</em>, <a href=\"disk.md#d\">c</a></p>\n",
		"<script>x</script>":                         "<!-- raw HTML omitted -->\n",
		"`<pre>`":                                    "<p><code>&lt;pre&gt;</code></p>\n",
	} {
		if got, err := renderMarkdown(".", []byte(source)); err != nil || string(got) != want {
			t.Errorf("%q: %q, %v", source, got, err)
		}
	}
}
