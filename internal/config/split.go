package config

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"srr/internal/config/document"
)

// Split divides a file into shared documents, by name. Origins, for WithShared, has the position of each document in
// the file, and as settings/SECTION that of each section of the settings. The error is of type Problems. Split checks
// only the sections and names; WithShared checks the rest.
func Split(file, text string) (docs map[string]string, origins map[string]Position, err error) {
	if len(text) > maxFileSize {
		return nil, nil, Problems{{Position: Position{File: file}, Message: fmt.Sprintf("is larger than %d MiB", maxFileSize>>20), Hint: "spread the services over several files"}}
	}
	return split(file, text, false)
}

// split is Split. With local, the file is one of this node's, whose other sections are ignored.
func split(file, text string, local bool) (docs map[string]string, origins map[string]Position, err error) {
	l := newLoader()
	body, _ := l.parse(file, text)
	parts := (&decoder{l: l, file: file}).parts(body, local)
	if len(l.problems) == 0 && len(parts) > 0 {
		docs, err = document.Split(l.texts[file])
	}
	if syntax, ok := errors.AsType[*document.SyntaxError](err); ok {
		l.failAt(Position{file, syntax.Line, syntax.Column}, plainStyleHint, "this YAML syntax is not supported in a shared configuration")
	}
	origins, out := map[string]Position{}, map[string]string{}
	for _, p := range parts {
		if len(l.problems) == 0 && !p.isIn(docs[p.document]) {
			l.failAt(p.at, plainStyleHint, "%s cannot be separated from the rest of the file", p.key)
		}
		if _, seen := origins[p.document]; !seen {
			origins[p.document] = p.at
		}
		origins[p.name()], out[p.document] = p.at, docs[p.document]
	}
	if err := l.result([]string{file}); err != nil {
		return nil, nil, err
	}
	return out, origins, nil
}

const plainStyleHint = "write it in block style, with one key per line"

// part is a service, a group, or a section of the settings.
type part struct {
	document     string
	section, key string // equal for a section of the settings
	at           Position
	pair         pair
}

// name identifies the part in origins.
func (p *part) name() string {
	if p.document == document.Settings {
		return p.document + "/" + p.key
	}
	return p.document
}

// parts lists the parts of a file, which may be empty. Unless the file is local, other sections are errors.
func (d *decoder) parts(body ast.Node, local bool) (all []part) {
	if body == nil || d.unsupported(body) {
		return nil
	}
	sections, _ := d.pairs(body, "")
	for _, s := range sections {
		switch prefix := document.Prefix(s.key); {
		case document.IsSetting(s.key):
			all = append(all, part{document.Settings, s.key, s.key, d.position(s.at), s})
		case prefix == "" && local, d.unsupported(s.value):
		case prefix != "":
			entries, _ := d.pairs(s.value, "")
			for _, e := range entries {
				if validName.MatchString(e.key) {
					all = append(all, part{prefix + e.key, s.key, e.key, d.position(e.at), e})
				} else {
					d.fail(e.at, nameHint, "%q is not a valid name", Clip(e.key))
				}
			}
		default:
			d.fail(s.at, unsharedHint(s.key), "a shared configuration has only services, groups, access, notify, fencing and join, not %q", Clip(s.key))
		}
	}
	return all
}

func unsharedHint(section string) string {
	switch {
	case section == "peers":
		return "remove it, and change the members with srrctl node add NAME=ADDRESS and srrctl node remove NAME"
	case section == "quorum":
		return "remove it: the voters follow the members, and the lease is set in the srr.yaml of each node"
	case fieldIn(reflect.TypeFor[File](), section):
		return "remove it, and set it in the srr.yaml of each node"
	}
	return didYouMean(section, []string{"services", "groups", "access", "notify", "fencing", "join"})
}

// isIn reports whether the loader finds the part unchanged in the text of its document, and nothing that belongs
// elsewhere. This guards against differences between package document and the YAML library.
func (p *part) isIn(text string) bool {
	l := newLoader()
	body, _ := l.parse("", text)
	found := (&decoder{l: l}).parts(body, false)
	return len(l.problems) == 0 &&
		!slices.ContainsFunc(found, func(q part) bool { return q.document != p.document }) &&
		slices.ContainsFunc(found, func(q part) bool { return q.key == p.key && canonical(q.pair.value) == canonical(p.pair.value) })
}

// canonical formats a value without its layout.
func canonical(n ast.Node) string {
	var items []string
	switch n := n.(type) {
	case *ast.MappingNode:
		for _, v := range n.Values {
			items = append(items, canonical(v))
		}
	case *ast.MappingValueNode:
		items = []string{canonical(n.Key), canonical(n.Value)}
	case *ast.SequenceNode:
		for _, v := range n.Values {
			items = append(items, canonical(v))
		}
	case nil, *ast.NullNode:
		return "null"
	default:
		if text, ok := stringOf(n); ok {
			return fmt.Sprintf("%q", text)
		}
		return n.GetToken().Value
	}
	return n.Type().String() + "(" + strings.Join(items, ", ") + ")"
}

// LocalDocuments returns the named services of this node's files, and their local groups, as shared documents. Without
// names it returns all of them.
func (c *Config) LocalDocuments(names ...string) (map[string]string, error) {
	if c.local == nil {
		return nil, errNotLoaded
	}
	all := map[string]string{}
	for _, file := range c.local.files {
		docs, _, err := split(file, c.local.texts[file], true)
		if err != nil {
			return nil, err
		}
		maps.Copy(all, docs)
	}
	var services []string
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if service, ok := strings.CutPrefix(name, document.ServicePrefix); ok {
			services = append(services, service)
		}
	}
	if len(names) == 0 {
		names = services
	}
	out := map[string]string{}
	for _, name := range names {
		text, defined := all[document.ServicePrefix+name]
		if !defined {
			return nil, Problems{{Message: fmt.Sprintf("service %q is not defined in the files of node %s", Clip(name), c.Name), Hint: didYouMean(name, services)}}
		}
		info, err := document.Inspect(text)
		if err != nil {
			return nil, fmt.Errorf("service %s: %w", name, err)
		}
		out[document.ServicePrefix+name] = text
		if group, local := all[document.GroupPrefix+info.Group]; local {
			out[document.GroupPrefix+info.Group] = group
		}
	}
	return out, nil
}
