package document

import (
	"slices"
	"strings"
)

// Split returns the documents in a file, by name, and ignores all other sections. Each entry keeps its text, the
// comments above it, and the more deeply indented comments below it. A file that is one document is not changed, so
// splitting is idempotent.
func Split(text string) (map[string]string, error) {
	if !strings.HasSuffix(text, "\n") {
		text += "\n"
	}
	root, err := scan(text)
	if err != nil {
		return nil, err
	}
	docs := map[string]string{}
	var settings []span
	sections := spans(text, root.node, root.start, bodyEnd(text, root.end))
	for _, section := range sections {
		if IsSetting(section.key) {
			settings = append(settings, section)
		} else if prefix := Prefix(section.key); prefix != "" && section.kind == mapping {
			for _, s := range spans(text, section.node, section.from, section.to) {
				docs[prefix+s.key] = entryDocument(text, section, s)
			}
		}
	}
	if len(settings) > 0 {
		docs[Settings] = settingsDocument(text, settings, root.flow)
	}
	if len(docs) == 1 && (len(sections) == 1 || len(settings) == len(sections)) {
		for name := range docs {
			docs[name] = text
		}
	}
	return docs, nil
}

// bodyEnd returns the end of the comments that follow the last value, which ends at i.
func bodyEnd(text string, i int) int {
	s := &scanner{text: text, pos: i}
	s.skip()
	return s.pos
}

// span is an entry with its comments, text[from:to].
type span struct {
	*entry
	from, to int
}

// spans divides text[from:to] among the entries of a mapping.
func spans(text string, m *node, from, to int) (all []span) {
	for i, e := range m.entries {
		s := span{e, from, to}
		if i+1 < len(m.entries) {
			next := m.entries[i+1].start
			s.to = min(lineEnd(text, e.end)+1, next)
			for at := s.to; !m.flow && lineEnd(text, at) < next; at = lineEnd(text, at) + 1 {
				line := text[at:lineEnd(text, at)]
				if strings.TrimSpace(line) == "" {
					continue
				} else if indentOf(line) <= column(text, e.start) {
					break
				}
				s.to = at + len(line) + 1
			}
		}
		all, from = append(all, s), s.to
	}
	return all
}

// lines returns an entry in block style, without the blank lines around it.
func (s span) lines(text string) string {
	first := s.from + len(text[s.from:s.end]) - len(strings.TrimLeft(text[s.from:s.end], " \t\n"))
	last := s.end + len(strings.TrimRight(text[s.end:s.to], " \t\n"))
	return text[max(s.from, first-column(text, first)):lineEnd(text, last)] + "\n"
}

// item returns an entry in flow style on lines of its own, followed by the separator.
func (s span) item(text, separator string) string {
	var b strings.Builder
	for _, c := range comments(text[s.from:s.start]) {
		b.WriteString("  " + c + "\n")
	}
	b.WriteString("  " + text[s.start:s.end] + separator)
	if after := comments(text[s.end:s.to]); len(after) > 0 {
		b.WriteString(" " + strings.Join(after, "\n  "))
	}
	return b.String() + "\n"
}

// comments returns the comments in a text without values.
func comments(gap string) (all []string) {
	for line := range strings.SplitSeq(gap, "\n") {
		if i := strings.IndexByte(line, '#'); i >= 0 {
			all = append(all, line[i:])
		}
	}
	return all
}

// entryDocument returns the document of a service or group. The span of a section's first entry includes the key of
// the section.
func entryDocument(text string, section, s span) string {
	switch {
	case !section.flow && s.entry == section.entries[0]:
		return s.lines(text)
	case !section.flow:
		return strings.Repeat(" ", column(text, section.start)) + section.key + ":\n" + s.lines(text)
	case strings.HasPrefix(text[s.keyEnd:s.end], ": ") && lineEnd(text, s.start) >= s.end:
		return section.key + ":\n" + s.item(text, "")
	}
	return section.key + ": {\n" + s.item(text, "") + "}\n"
}

func settingsDocument(text string, sections []span, flow bool) string {
	parts := make([]string, len(sections))
	for i, s := range sections {
		if flow {
			parts[i] = s.item(text, ",")
		} else {
			parts[i] = s.lines(text)
		}
	}
	if flow {
		parts = slices.Concat([]string{"{\n"}, parts, []string{"}\n"})
	}
	return strings.Join(parts, "")
}
