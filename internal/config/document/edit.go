package document

import (
	"cmp"
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml/token"
)

// editor changes one document. Each change scans the text again, which invalidates all entries. After an error,
// changes have no effect.
type editor struct {
	text    string
	root    *entry
	subject *entry // the service or group; nil for the settings
	service bool
	err     error
}

func open(text string) *editor {
	root, err := scan(text)
	d := &editor{text: text, err: err}
	if err != nil {
		return d
	}
	d.root = root
	for _, section := range root.entries {
		if Prefix(section.key) == "" || section.kind != mapping {
			continue
		}
		for _, e := range section.entries {
			if d.subject != nil {
				return &editor{err: errors.New("the document defines more than one service or group")}
			}
			d.subject, d.service = e, section.key == "services"
		}
	}
	return d
}

func (d *editor) result() (string, error) {
	if d.err != nil {
		return "", d.err
	}
	return d.text, nil
}

func (d *editor) id() string { return cmp.Or(d.subject.find("id").text(), d.subject.key) }

// index returns the index of a value in the list at key; -1 if it is not there.
func (d *editor) index(key, value string) int {
	l := d.subject.find(key)
	if l == nil || l.kind != list {
		return -1
	}
	return slices.IndexFunc(l.entries, func(e *entry) bool { return e.value == value })
}

func (d *editor) addNode(node string) {
	if d.index("nodes", node) < 0 {
		d.add(d.subject.find("nodes"), quote(node))
	}
}

func (d *editor) replace(from, to int, with string) {
	if d.err != nil {
		return
	}
	if next := open(d.text[:from] + with + d.text[to:]); next.err != nil {
		d.err = next.err
	} else {
		*d = *next
	}
}

func (d *editor) replaceValue(e *entry, value string) {
	switch {
	case e.node.start < e.end:
	case e.end == e.keyEnd: // {key} has no colon
		value = ": " + value
	default:
		value = " " + value
	}
	d.replace(e.node.start, e.end, value)
}

// set sets the value at a path below the subject, and creates the missing mappings.
func (d *editor) set(value string, path ...string) {
	if d.err != nil {
		return
	}
	n := len(path)
	for ; n > 0 && d.subject.find(path[:n]...) == nil; n-- {
		value = "{" + quote(path[n-1]) + ": " + value + "}"
	}
	if e := d.subject.find(path[:n]...); n < len(path) && e.kind == mapping {
		d.add(e, value[1:len(value)-1])
	} else {
		d.replaceValue(e, value)
	}
}

// add appends "key: value" to a mapping, or a value to a list.
func (d *editor) add(to *entry, item string) {
	switch {
	case len(to.entries) == 0:
		d.replace(to.node.start+1, to.node.start+1, item)
	case to.flow:
		end := to.entries[len(to.entries)-1].end
		if d.text[end-1] == ':' { // an empty value
			item = " , " + item
		} else {
			item = ", " + item
		}
		d.replace(end, end, item)
	default:
		if to.kind == list {
			item = "- " + item
		}
		end := lineEnd(d.text, to.end)
		d.replace(end, end, "\n"+strings.Repeat(" ", column(d.text, to.node.start))+item)
	}
}

// remove removes an entry of a mapping or list. The last element leaves an empty list, which differs from no value.
func (d *editor) remove(from, e *entry) {
	i := slices.Index(from.entries, e)
	switch {
	case !from.flow && from.kind == list && len(from.entries) == 1:
		d.replace(from.keyEnd, e.end, ": []")
	case !from.flow:
		d.replace(e.start-column(d.text, e.start), min(lineEnd(d.text, e.end)+1, len(d.text)), "")
	default:
		s := &scanner{text: d.text, pos: e.end}
		start, end := e.start, e.end
		s.skip()
		if s.peek() == ',' {
			end = s.pos + 1 + indentOf(d.text[s.pos+1:])
		} else if i > 0 && strings.TrimSpace(d.text[from.entries[i-1].end:start]) == "," {
			start = from.entries[i-1].end
		}
		s.pos = end
		if s.peek() == '#' { // a comment needs the space before it
			end--
		}
		d.replace(start, end, "")
	}
}

var plainWord = regexp.MustCompile(`^[a-z/][A-Za-z0-9_./-]*$`)

// quote writes a string that is valid in block and flow style.
func quote(s string) string {
	if plainWord.MatchString(s) && !token.IsNeedQuoted(s) {
		return s
	}
	return strconv.Quote(s)
}
