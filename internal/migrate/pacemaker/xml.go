package pacemaker

import (
	"encoding/xml"
	"errors"
	"io"
	"strings"

	"srr/internal/migrate"
)

// The limits are far above real files.
const (
	maxSize      = 32 << 20 // of one file; the status section of a CIB is most of it
	maxDepth     = 64
	maxElements  = 500_000
	maxResources = 2000
	maxWork      = 2_000_000 // elements and pairs that references, sets and patterns expand to
)

// element is an XML element. Its methods that only read accept nil.
type element struct {
	migrate.Place
	name     string
	attrs    map[string]string
	children []*element
	text     []byte
}

func (e *element) attr(name string) string {
	if e == nil {
		return ""
	}
	return e.attrs[name]
}

// all returns the children of a name.
func (e *element) all(name string) (found []*element) {
	for _, c := range e.elements() {
		if c.name == name {
			found = append(found, c)
		}
	}
	return found
}

func (e *element) elements() []*element {
	if e == nil {
		return nil
	}
	return e.children
}

// child returns the first child of a name, or nil.
func (e *element) child(name string) *element {
	for _, c := range e.elements() {
		if c.name == name {
			return c
		}
	}
	return nil
}

func (e *element) content() string {
	if e == nil {
		return ""
	}
	return strings.TrimSpace(string(e.text))
}

// walk visits e and its descendants.
func (e *element) walk(visit func(*element)) {
	if e == nil {
		return
	}
	visit(e)
	for _, c := range e.children {
		c.walk(visit)
	}
}

// label names the element in a note.
func (e *element) label() string { return strings.TrimSpace(e.name + " " + clip(e.attr("id"))) }

// clip keeps a name from the input short enough for a note.
func clip(name string) string {
	const longest = 120
	if len(name) > longest {
		return strings.ToValidUTF8(name[:longest], "") + "…"
	}
	return name
}

// parseXML returns the root element of a text in UTF-8.
func parseXML(file, text string) (*element, error) {
	d := xml.NewDecoder(strings.NewReader(text))
	d.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil } // see decode
	document := &element{}
	open := []*element{document}
	for elements := 0; ; {
		line, _ := d.InputPos()
		at, parent := migrate.Place{File: file, Line: line}, open[len(open)-1]
		token, err := d.Token()
		if errors.Is(err, io.EOF) && len(document.children) == 1 {
			return document.children[0], nil
		} else if err != nil {
			at.Line, _ = d.InputPos()
			return nil, at.Errorf("damaged XML: %s; export the file again", syntaxCause(err))
		}
		switch t := token.(type) {
		case xml.StartElement:
			elements++
			switch {
			case len(open) > maxDepth:
				return nil, at.Errorf("elements are nested more than %d deep", maxDepth)
			case elements > maxElements:
				return nil, at.Errorf("more than %d elements; export only the configuration: cibadmin --query --scope configuration", maxElements)
			case parent == document && len(document.children) > 0:
				return nil, at.Errorf("a second root element; give each export in a file of its own")
			}
			e, err := newElement(at, t)
			if err != nil {
				return nil, err
			}
			parent.children = append(parent.children, e)
			open = append(open, e)
		case xml.EndElement:
			open = open[:len(open)-1]
		case xml.CharData:
			parent.text = append(parent.text, t...)
		case xml.Directive:
			return nil, at.Errorf("a DOCTYPE or other declaration is not supported; export the file again")
		}
	}
}

func newElement(at migrate.Place, t xml.StartElement) (*element, error) {
	e := &element{Place: at, name: t.Name.Local, attrs: make(map[string]string, len(t.Attr))}
	for _, a := range t.Attr {
		if _, twice := e.attrs[a.Name.Local]; twice {
			return nil, at.Errorf("damaged XML: an attribute is set twice")
		}
		e.attrs[a.Name.Local] = a.Value
	}
	return e, nil
}

// syntaxCause shortens the decoder's message to its leading words, because the rest may quote part of a password.
func syntaxCause(err error) string {
	syntax, ok := errors.AsType[*xml.SyntaxError](err)
	if !ok {
		return "no root element, or an unsupported XML version"
	}
	if before, _, found := strings.Cut(syntax.Msg, "&"); found {
		return strings.TrimSpace(before) + " (write & as &amp;)"
	}
	cause, _, _ := strings.Cut(syntax.Msg, ":")
	return clip(cause)
}
