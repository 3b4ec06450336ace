package docs

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	link    = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	heading = regexp.MustCompile(`(?m)^#+ (.*)$`)
	fenced  = regexp.MustCompile("(?ms)^ *```.*?^ *```$")
	// A page of the manual outside Markdown. An anchor may follow, or after a comma the beginning of
	// a heading, which is in quotes or ends a parenthesis.
	reference = regexp.MustCompile(`\bdocs/([\w/-]+\.md)(?:#([\w-]+)|, \\?"([A-Z][^"\\\n]*)|, ([A-Z][\w ,]*)\))?`)
)

// pages lists the manual and the pages on internals.
func pages(t *testing.T) []string {
	t.Helper()
	var all []string
	err := filepath.WalkDir(".", func(file string, _ fs.DirEntry, err error) error {
		if filepath.Ext(file) == ".md" {
			all = append(all, file)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// TestLinks: every file and heading exists that the README or the manual links to.
func TestLinks(t *testing.T) {
	for _, file := range append(pages(t), "../README.md", "../CONTRIBUTING.md", "../SECURITY.md", "../lab/README.md") {
		for _, m := range link.FindAllStringSubmatch(read(t, file), -1) {
			name, anchor, _ := strings.Cut(m[1], "#")
			if strings.Contains(name, "://") {
				continue
			}
			target := filepath.Join(filepath.Dir(file), name)
			if name == "" {
				target = file
			}
			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s: %s does not exist", file, m[1])
			} else if anchor != "" && !anchors(read(t, target))[anchor] {
				t.Errorf("%s: %s has no such heading", file, m[1])
			}
		}
	}
}

// TestIndex: a reader finds every page. The manual and the internals each have an index.
func TestIndex(t *testing.T) {
	for _, page := range pages(t) {
		from := "README.md"
		target, isInternal := strings.CutPrefix(page, "internals/")
		switch {
		case page == "README.md":
			continue
		case page == "changelog.md":
			from = "upgrading.md"
		case page == "internals/README.md":
			from = "../CONTRIBUTING.md"
			target = "docs/" + page
		case isInternal:
			from = "internals/README.md"
		}
		if !strings.Contains(read(t, from), "]("+target+")") {
			t.Errorf("%s has no link to %s", from, page)
		}
	}
}

// TestReferences: every page and heading exists that code, templates, scripts or contrib refer to.
func TestReferences(t *testing.T) {
	found := 0
	for _, root := range []string{"cmd", "contrib", "internal", "lab", "sim", "docs", "Makefile", "run", ".ci"} {
		err := filepath.WalkDir("../"+root, func(file string, entry fs.DirEntry, err error) error {
			if err != nil || !entry.Type().IsRegular() {
				return err
			}
			text, err := os.ReadFile(file)
			if !bytes.Contains(text, []byte(".md")) {
				return err
			}
			for _, m := range reference.FindAllStringSubmatch(string(text), -1) {
				found++
				page, anchor, title := m[1], m[2], m[3]+m[4]
				switch _, err := os.Stat(page); {
				case err != nil:
					t.Errorf("%s: docs/%s does not exist", file, page)
				case anchor != "" && !anchors(read(t, page))[anchor], title != "" && !strings.Contains(read(t, page), "# "+title):
					t.Errorf("%s: docs/%s has no heading %q", file, page, anchor+title)
				}
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if found < 30 {
		t.Errorf("only %d references were found", found)
	}
}

// TestSearchTerms: the pages for operators have the words that they search for. The index and the glossary
// do not count, since they only lead to the answer.
func TestSearchTerms(t *testing.T) {
	var text strings.Builder
	for _, page := range operatorPages(t) {
		if page != "README.md" && page != "glossary.md" {
			text.WriteString(strings.ToLower(strings.Join(strings.Fields(read(t, page)), " ")))
		}
	}
	for _, term := range []string{
		"split brain", "fencing", "stonith", "watchdog", "virtual ip", "floating ip", "failback", "gratuitous arp",
		"tiebreaker", "qdevice", "synchronous", "resync", "active/passive", "anti-affinity", "troubleshooting",
		"web ui", "rename", "uninstall", "ntp", "selinux", "two_node", "qnetd", "pcmk_host_map", "resilient hashing",
	} {
		if !strings.Contains(text.String(), term) {
			t.Errorf("no page mentions %q", term)
		}
	}
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return fenced.ReplaceAllString(string(text), "")
}

// anchors are the headings as GitHub links to them.
func anchors(text string) map[string]bool {
	all := map[string]bool{}
	for _, m := range heading.FindAllStringSubmatch(text, -1) {
		all[strings.Map(func(r rune) rune {
			switch {
			case r == ' ':
				return '-'
			case strings.ContainsRune("-_", r), '0' <= r && r <= '9', 'a' <= r && r <= 'z', r > 0x7f:
				return r
			}
			return -1
		}, strings.ToLower(m[1]))] = true
	}
	return all
}
