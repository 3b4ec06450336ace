package document

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/goccy/go-yaml"
)

// The YAML library reports no reliable byte offsets, and its printer does not keep the layout. This file finds the
// extent of each value in the subset of YAML that the loader accepts.

type kind int

const (
	null kind = iota
	scalar
	mapping
	list
)

// node is a value, which occupies text[start:end].
type node struct {
	kind       kind
	flow       bool
	start, end int
	value      string // of a scalar
	entries    []*entry
}

// entry is a key with its value, or a list element. It ends where its value ends.
type entry struct {
	key           string
	start, keyEnd int
	*node
}

// find follows a path of keys; nil if there is no such entry.
func (e *entry) find(path ...string) *entry {
	if e == nil || len(path) == 0 {
		return e
	}
	for _, child := range e.entries {
		if e.kind == mapping && child.key == path[0] {
			return child.find(path[1:]...)
		}
	}
	return nil
}

// text returns the value of a scalar; "" for anything else.
func (e *entry) text() string {
	if e == nil {
		return ""
	}
	return e.value
}

// SyntaxError is YAML that this package cannot edit.
type SyntaxError struct{ Line, Column int }

func (e *SyntaxError) Error() string {
	return fmt.Sprintf("line %d, column %d: invalid or unsupported YAML syntax", e.Line, e.Column)
}

const maxDepth = 100

// scanner stops at its first error, by moving to the end of the text.
type scanner struct {
	text       string
	pos, depth int
	err        error
}

// scan returns the top-level mapping. Its entry starts after the directives and the document marker.
func scan(text string) (*entry, error) {
	s := &scanner{text: text}
	for i, r := range text {
		if r == utf8.RuneError && !strings.HasPrefix(text[i:], "\ufffd") { // YAML has no notation for such a byte.
			s.pos = i
			s.fail()
			break
		}
	}
	root := &entry{}
	for s.skip(); s.peek() == '%' || s.marker(); s.skip() {
		if s.peek() == '%' {
			s.pos = lineEnd(text, s.pos)
		} else {
			s.pos += len("---")
		}
		root.start = s.pos
	}
	root.node = s.block(-1, false)
	for s.skip(); s.marker(); s.skip() {
		s.pos += len("...")
	}
	if s.pos < len(text) || root.kind == scalar || root.kind == list {
		s.fail()
	}
	return root, s.err
}

func (s *scanner) fail() {
	if s.err == nil {
		before := s.text[:s.pos]
		s.err = &SyntaxError{strings.Count(before, "\n") + 1, utf8.RuneCountInString(before[s.pos-column(before, s.pos):]) + 1}
	}
	s.pos = len(s.text)
}

func (s *scanner) peek() byte {
	if s.pos < len(s.text) {
		return s.text[s.pos]
	}
	return 0
}

// blankAt reports whether white space or the end of the text is at i.
func (s *scanner) blankAt(i int) bool {
	return i >= len(s.text) || strings.IndexByte(" \t\n", s.text[i]) >= 0
}

// indicator reports whether c follows, with white space after it.
func (s *scanner) indicator(c byte) bool { return s.peek() == c && s.blankAt(s.pos+1) }

// marker reports whether the start or end marker of a YAML document follows.
func (s *scanner) marker() bool {
	rest := s.text[s.pos:]
	return (strings.HasPrefix(rest, "---") || strings.HasPrefix(rest, "...")) && column(s.text, s.pos) == 0 && s.blankAt(s.pos+3)
}

func (s *scanner) done() bool { return s.pos == len(s.text) || s.marker() }

// skip moves past white space and comments.
func (s *scanner) skip() {
	for s.pos < len(s.text) {
		switch {
		case s.blankAt(s.pos):
			s.pos++
		case s.peek() == '#':
			s.pos = lineEnd(s.text, s.pos)
		default:
			return
		}
	}
}

// colon moves past the colon of a block key, if one follows on this line.
func (s *scanner) colon() bool {
	from := s.pos
	for s.peek() == ' ' || s.peek() == '\t' {
		s.pos++
	}
	if s.indicator(':') {
		s.pos++
		return true
	}
	s.pos = from
	return false
}

// block scans the value of a key or dash in column parent. The list of a key may start in that column.
func (s *scanner) block(parent int, ofKey bool) *node {
	s.depth++
	if s.depth > maxDepth {
		s.fail()
	}
	defer func() { s.depth-- }()
	from := s.pos
	s.skip()
	start, col := s.pos, column(s.text, s.pos)
	switch c := s.peek(); {
	case s.done(), col < parent, col == parent && (!ofKey || !s.indicator('-')):
		s.pos = from
		return &node{start: from, end: from}
	case s.indicator('-'):
		return s.collection(list)
	case c == '{' || c == '[':
		return s.flow()
	case c == '|' || c == '>':
		return s.literal(parent)
	}
	n := s.scalar(false)
	if s.colon() {
		s.pos = start
		return s.collection(mapping)
	}
	for s.skip(); !s.done() && column(s.text, s.pos) > parent; s.skip() { // continuation lines
		n.value += " " + s.plain(false)
		n.end = s.pos
	}
	if s.err == nil {
		s.pos = n.end
	}
	return n
}

// collection scans a mapping or list in block style.
func (s *scanner) collection(k kind) *node {
	n, col := &node{kind: k, start: s.pos}, column(s.text, s.pos)
	for ; !s.done() && column(s.text, s.pos) == col && s.indicator('-') == (k == list); s.skip() {
		e := &entry{start: s.pos}
		if k == list {
			s.pos++
		} else if key := s.scalar(false); s.colon() {
			e.key, e.keyEnd = key.value, key.end
		} else {
			s.fail()
		}
		e.node = s.block(col, k == mapping)
		n.entries, n.end = append(n.entries, e), e.end
	}
	if s.err == nil {
		s.pos = n.end
	}
	return n
}

// flow scans a value inside brackets, or one that starts with a bracket.
func (s *scanner) flow() *node {
	s.depth++
	if s.depth > maxDepth {
		s.fail()
	}
	defer func() { s.depth-- }()
	n, closing := &node{kind: list, flow: true, start: s.pos}, byte(']')
	if s.peek() == '{' {
		n.kind, closing = mapping, '}'
	} else if s.peek() != '[' {
		return s.scalar(true)
	}
	s.pos++
	for s.skip(); s.err == nil && s.peek() != closing; s.skip() {
		n.entries = append(n.entries, s.flowEntry(n.kind))
		s.skip()
		if s.peek() == ',' {
			s.pos++
		} else if s.peek() != closing {
			s.fail()
		}
	}
	s.pos = min(s.pos+1, len(s.text))
	n.end = s.pos
	return n
}

func (s *scanner) flowEntry(of kind) *entry {
	first := s.flow()
	e := &entry{key: first.value, start: first.start, keyEnd: first.end, node: &node{start: first.end, end: first.end}}
	s.skip()
	if s.peek() != ':' {
		if of == list {
			e.node = first
		}
		return e
	}
	s.pos++
	e.node = &node{start: s.pos, end: s.pos}
	s.skip()
	if strings.IndexByte(",]}", s.peek()) < 0 {
		e.node = s.flow()
	}
	return e
}

// scalar scans a quoted scalar, or the first line of a plain one.
func (s *scanner) scalar(inFlow bool) *node {
	n := &node{kind: scalar, start: s.pos}
	switch quote := s.peek(); {
	case quote == '"' || quote == '\'':
		s.quoted(quote)
		n.value = decode(s.text[n.start:s.pos])
	case quote == '&', quote == '*', quote == '!', s.indicator('?'):
		s.fail()
	default:
		n.value = s.plain(inFlow)
		if n.value == "~" || strings.EqualFold(n.value, "null") {
			n.kind = null
		}
	}
	n.end = s.pos
	return n
}

func (s *scanner) quoted(quote byte) {
	for i := s.pos + 1; i < len(s.text); i++ {
		switch c := s.text[i]; {
		case quote == '"' && c == '\\', quote == '\'' && strings.HasPrefix(s.text[i:], "''"):
			i++
		case c == quote:
			s.pos = i + 1
			return
		}
	}
	s.fail()
}

// plain scans an unquoted scalar, which must not be empty. Only in flow style does it continue on the next line.
func (s *scanner) plain(inFlow bool) string {
	start, end := s.pos, s.pos
	for i := start; i < len(s.text); i++ {
		c := s.text[i]
		endsKey := c == ':' && (s.blankAt(i+1) || inFlow && strings.IndexByte(",[]{}", s.text[i+1]) >= 0)
		if endsKey || c == '#' && i > end || c == '\n' && !inFlow || inFlow && strings.IndexByte(",[]{}", c) >= 0 {
			break
		}
		if !s.blankAt(i) {
			end = i + 1
		}
	}
	s.pos = end
	if end == start {
		s.fail()
	}
	return s.text[start:end]
}

// literal scans a block scalar.
func (s *scanner) literal(parent int) *node {
	n := &node{kind: scalar, start: s.pos, end: lineEnd(s.text, s.pos)}
	keepsBlanks := strings.Contains(strings.Fields(s.text[n.start:n.end])[0], "+")
	for from := n.end + 1; from < len(s.text); from = lineEnd(s.text, from) + 1 {
		line := s.text[from:lineEnd(s.text, from)]
		blank := strings.TrimSpace(line) == ""
		if !blank && indentOf(line) <= parent {
			break
		}
		if !blank || keepsBlanks {
			n.end = from + len(line)
		}
	}
	s.pos, n.value = n.end, decode(s.text[n.start:n.end]+"\n")
	return n
}

// decode returns the value of a quoted or block scalar; "" if it is invalid, which the loader reports.
func decode(raw string) (value string) {
	defer func() { _ = recover() }() // the library has panicked on unusual input
	var v struct {
		V string `yaml:"v"`
	}
	_ = yaml.Unmarshal([]byte("v: "+raw), &v)
	return v.V
}

func indentOf(line string) int { return len(line) - len(strings.TrimLeft(line, " \t")) }

// column counts the bytes before i in its line.
func column(text string, i int) int { return i - strings.LastIndexByte(text[:i], '\n') - 1 }

// lineEnd returns the offset of the line break at or after i, or the end of the text.
func lineEnd(text string, i int) int {
	if n := strings.IndexByte(text[i:], '\n'); n >= 0 {
		return i + n
	}
	return len(text)
}
