package console

import (
	"bytes"
	"fmt"
	"html/template"
	"io/fs"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/yuin/goldmark/v2/ast"
	"github.com/yuin/goldmark/v2/extension"
	"github.com/yuin/goldmark/v2/parser"
	"github.com/yuin/goldmark/v2/renderer/html"

	"srr"
	"srr/docs"
)

// documents are the paths of the embedded files. The index README.md is the first.
var documents = func() []string {
	top, _ := fs.Glob(docs.Files, "*.*") // the patterns are valid
	internals, _ := fs.Glob(docs.Files, "internals/*")
	return append(top, internals...)
}()

// licence lists the licence files.
var licence = []string{"LICENSE", "NOTICE"}

// manual has the Markdown pages by file name. Each is rendered when it is first requested.
var manual = func() map[string]func() (template.HTML, error) {
	all := map[string]func() (template.HTML, error){}
	for _, name := range documents {
		if strings.HasSuffix(name, ".md") {
			all[name] = sync.OnceValues(func() (template.HTML, error) {
				source, err := docs.Files.ReadFile(name)
				if err != nil {
					return "", err
				}
				return renderMarkdown(path.Dir(name), source)
			})
		}
	}
	return all
}()

// document serves Markdown as a page of the console, and other files as they are.
func (s *Server) document(w http.ResponseWriter, r *http.Request) {
	name := r.PathValue("file")
	files := docs.Files
	switch {
	case manual[name] != nil:
		s.servePage(pageRoute{make: (*Server).manualPage})(w, r)
		return
	case movedPages[name] != "":
		// Not permanent: a browser would remember it beyond a downgrade.
		http.Redirect(w, r, "/docs/"+movedPages[name], http.StatusFound)
		return
	case slices.Contains(licence, name):
		files = srr.Licence
	case !slices.Contains(documents, name):
		s.failPage(w, r, errNoPage)
		return
	}
	content, err := files.ReadFile(name)
	if err != nil {
		s.failPage(w, r, err)
		return
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	if strings.HasSuffix(name, ".json") {
		w.Header().Set("Content-Type", "application/json")
	}
	_, _ = w.Write(content) // fails only if the client is gone
}

func (s *Server) manualPage(v *visit) (page, error) {
	name := v.r.PathValue("file")
	body, err := manual[name]()
	return page{Title: name, Name: "manual", Data: body, Help: "documents"}, err
}

// scrollable lets wide blocks be scrolled by keyboard. It finds only the renderer's own tags, because
// the renderer escapes text and omits raw HTML.
var scrollable = strings.NewReplacer("<pre>", `<pre tabindex="0">`, "<table>", `<div class="scroll" tabindex="0"><table>`, "</table>", "</table></div>")

// renderMarkdown renders a page whose links are relative to dir.
func renderMarkdown(dir string, source []byte) (template.HTML, error) {
	root := parser.New(
		parser.WithExtensions(extension.NewTableParser()),
		parser.WithAutoHeadingID(),
		parser.WithIDGenerator(headingIDs{}),
	).Parse(source)
	unlinkAbsent(dir, source, root)

	// The default is a style attribute, which the content security policy forbids.
	tables := extension.NewTableHTMLRenderer(extension.WithTableCellAlignMethod(extension.TableCellAlignAttribute))
	var b bytes.Buffer
	if err := html.New(html.WithExtensions(tables)).Render(&b, source, root); err != nil {
		return "", fmt.Errorf("render the document: %w", err)
	}
	return template.HTML(scrollable.Replace(b.String())), nil
}

// unlinkAbsent leaves only the text of links to files that are in the source tree but not in the program.
func unlinkAbsent(dir string, source []byte, parent ast.Node) {
	for n := parent.FirstChild(); n != nil; {
		next := n.NextSibling()
		if link, ok := n.(*ast.Link); ok && !linkable(dir, link.Destination.Value(source)) {
			for link.HasChildren() {
				parent.InsertBefore(link, link.FirstChild())
			}
			parent.RemoveChild(link)
		}
		unlinkAbsent(dir, source, n)
		n = next
	}
}

func linkable(dir, destination string) bool {
	file, _, _ := strings.Cut(destination, "#")
	return file == "" || slices.Contains(documents, path.Join(dir, file)) || strings.HasPrefix(file, "https://")
}

// headingIDs makes anchors as GitHub does, which the manual's links are written for. The parser numbers duplicates.
type headingIDs struct{}

// Generate implements parser.IDGenerator.
func (headingIDs) Generate(heading []byte, _ ast.NodeKind) []byte {
	return bytes.Map(func(r rune) rune {
		switch {
		case r == ' ':
			return '-'
		case r == '-', r == '_', unicode.IsLetter(r), unicode.IsDigit(r):
			return unicode.ToLower(r)
		}
		return -1
	}, heading)
}
