package config

import (
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/goccy/go-yaml/ast"

	"srr/internal/agent/ocf"
	"srr/internal/config/sketch"
)

// decoder fills Go values from the syntax tree of one file. Unlike the library's decoder it reports all errors, not
// only the first, and records the position of each value, keyed by the address of the Go value.
type decoder struct {
	l    *loader
	file string
}

// customDecoder is implemented by values that have more than one syntax.
type customDecoder interface {
	decodeYAML(d *decoder, n ast.Node)
}

// defaulter is implemented by sections with non-zero defaults.
type defaulter interface{ setDefaults() }

func (d *decoder) position(n ast.Node) Position {
	p := Position{File: d.file, Line: 1, Column: 1}
	if m, ok := n.(*ast.MappingNode); ok && !m.IsFlowStyle && len(m.Values) > 0 {
		n = m.Values[0].Key // its own token is the colon
	}
	if t := n.GetToken(); t != nil && t.Position != nil {
		p.Line, p.Column = t.Position.Line, t.Position.Column
	}
	return p
}

func (d *decoder) fail(n ast.Node, hint, format string, args ...any) {
	d.l.failAt(d.position(n), hint, format, args...)
}

// into decodes n into *target. It is total: whatever n is, the result is a
// value or a problem.
func (d *decoder) into(n ast.Node, target any, tag reflect.StructTag) {
	if d.unsupported(n) {
		d.l.partial[target] = true
		return
	}
	if v, ok := target.(customDecoder); ok {
		if _, null := n.(*ast.NullNode); null {
			d.fail(n, "give it a value, or remove the key", "the value is empty")
			return
		}
		v.decodeYAML(d, n)
		return
	}
	if ps, ok := target.(*ocf.Parameters); ok {
		d.parameters(n, ps)
		return
	}
	v := reflect.ValueOf(target).Elem()
	switch {
	case v.Kind() == reflect.String && tag.Get("oneof") != "" && n.Type() == ast.BoolType: // quotes would not help
		d.fail(n, oneOfHint(tag), "unknown value %q", n.GetToken().Value)
	case isLeaf(v.Type()):
		if d.scalar(n, target) {
			d.constrain(n, v, tag)
		} else if v.Type() == reflect.TypeFor[time.Duration]() {
			d.fitUnit(n, tag)
		}
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		if x, ok := v.Interface().(defaulter); ok {
			x.setDefaults()
		}
		d.l.at[v.Interface()] = d.l.at[target]
		d.into(n, v.Interface(), tag)
	case v.Kind() == reflect.Struct:
		d.mapping(n, target, "")
	case v.Kind() == reflect.Map:
		d.named(n, v)
	case v.Kind() == reflect.Slice:
		d.sequence(n, v, tag)
	default:
		panic("config: no rule to decode " + v.Type().String())
	}
}

// unsupported rejects YAML features that make a file hard to read.
func (d *decoder) unsupported(n ast.Node) bool {
	switch n.(type) {
	case *ast.AnchorNode, *ast.AliasNode, *ast.MergeKeyNode:
		d.fail(n, "write the value out", "anchors, aliases and merge keys are not supported")
	case *ast.TagNode, *ast.DirectiveNode:
		d.fail(n, "write the plain value, in quotes if it begins with !", "tags and directives are not supported")
	default:
		return false
	}
	return true
}

// pair is one entry of a mapping.
type pair struct {
	key   string
	at    ast.Node // the key
	value ast.Node
}

// pairs returns the entries of a mapping without its duplicates, and whether n is one.
func (d *decoder) pairs(n ast.Node, hint string) ([]pair, bool) {
	var values []*ast.MappingValueNode
	switch n := n.(type) {
	case *ast.MappingNode:
		values = n.Values
	case *ast.MappingValueNode:
		values = []*ast.MappingValueNode{n}
	case *ast.NullNode:
		return nil, true
	default:
		if text, ok := stringOf(n); ok && gluedKey.MatchString(text) {
			hint = "put a space after the colon"
		}
		d.fail(n, hint, "want a mapping (key: value), got %s", kindOf(n))
		return nil, false
	}
	first := make(map[string]Position, len(values))
	var out []pair
	for _, v := range values {
		p := pair{at: v.Key, value: v.Value}
		if d.unsupported(v.Key) {
			continue
		}
		p.key = v.Key.GetToken().Value
		if at, again := first[p.key]; again {
			d.fail(v.Key, "remove one of them", "duplicate key %q, first in line %d", Clip(p.key), d.l.origin(at).Line)
			continue
		}
		first[p.key] = d.position(v.Key)
		out = append(out, p)
	}
	return out, true
}

// gluedKey matches "key:value" without a space, which YAML reads as one string. It does not match URLs.
var gluedKey = regexp.MustCompile(`^[a-z-]+:[^/ ]`)

// mapping decodes into the fields of the struct that target points to.
func (d *decoder) mapping(n ast.Node, target any, hint string) bool {
	pairs, ok := d.pairs(n, hint)
	if !ok {
		return false
	}
	v := reflect.ValueOf(target).Elem()
	fields := fieldsOf(v.Type())
	for _, p := range pairs {
		i := slices.IndexFunc(fields, func(f reflect.StructField) bool { return keyOf(f) == p.key })
		if i < 0 {
			if strings.HasPrefix(p.key, "param") || v.Type() == reflect.TypeFor[DNSUpdateSection]() { // perhaps the key itself
				d.conceal(p.value)
			}
			d.fail(p.at, unknownKeyHint(v.Type(), p.key), "unknown key %q", Clip(p.key))
			continue
		}
		d.structField(v, fields[i], p)
	}
	for _, f := range fields {
		if f.Tag.Get("need") == "required" && !d.l.has(v.FieldByIndex(f.Index).Addr().Interface()) {
			d.l.missing(d.ownerPosition(target, n), keyOf(f))
		}
	}
	return true
}

func (d *decoder) structField(v reflect.Value, f reflect.StructField, p pair) {
	target := v.FieldByIndex(f.Index).Addr().Interface()
	d.remember(target, p)
	d.into(p.value, target, f.Tag)
}

// field decodes one known key into the struct that section points to.
func (d *decoder) field(section any, p pair) {
	v := reflect.ValueOf(section).Elem()
	d.structField(v, fieldFor(v.Type(), p.key), p)
}

// field returns the address of a known key's value in the struct that section points to.
func field(section any, key string) any {
	v := reflect.ValueOf(section).Elem()
	return v.FieldByIndex(fieldFor(v.Type(), key).Index).Addr().Interface()
}

func fieldFor(t reflect.Type, key string) reflect.StructField {
	fields := fieldsOf(t)
	return fields[slices.IndexFunc(fields, func(f reflect.StructField) bool { return keyOf(f) == key })]
}

// ownerPosition is where a missing key is reported: at the key whose value lacks it.
func (d *decoder) ownerPosition(target any, n ast.Node) Position {
	if p, ok := d.l.at[target]; ok {
		return p
	}
	return d.position(n)
}

// remember records the position of a value: its own for a scalar, else the key's.
func (d *decoder) remember(target any, p pair) {
	at := p.at
	switch p.value.(type) {
	case *ast.MappingNode, *ast.MappingValueNode, *ast.SequenceNode, *ast.NullNode:
	default:
		at = p.value
	}
	d.l.at[target] = d.position(at)
}

// named decodes a mapping from names to structs, merging into v.
func (d *decoder) named(n ast.Node, v reflect.Value) {
	pairs, _ := d.pairs(n, "")
	d.namedPairs(pairs, v)
}

// namedEntry decodes one entry into the map that target points to.
func (d *decoder) namedEntry(p pair, target any) {
	d.namedPairs([]pair{p}, reflect.ValueOf(target).Elem())
}

func (d *decoder) namedPairs(pairs []pair, v reflect.Value) {
	if v.IsNil() {
		v.Set(reflect.MakeMap(v.Type()))
	}
	for _, p := range pairs {
		if !validName.MatchString(p.key) {
			d.fail(p.at, nameHint, "%q is not a valid name", Clip(p.key))
			d.l.partial[v.Addr().Interface()] = true
			continue
		}
		key := reflect.ValueOf(p.key)
		if old := v.MapIndex(key); old.IsValid() {
			d.fail(p.at, "remove one of them", "%q is defined already, at %s", p.key, d.l.at[old.Interface()])
			continue
		}
		element := reflect.New(v.Type().Elem().Elem())
		if x, ok := element.Interface().(defaulter); ok {
			x.setDefaults()
		}
		d.l.at[element.Interface()] = d.position(p.at)
		v.SetMapIndex(key, element)
		d.l.markIfInvalid(element.Interface(), func() { d.into(p.value, element.Interface(), "") })
	}
}

// sequence decodes a list. Invalid elements are omitted.
func (d *decoder) sequence(n ast.Node, v reflect.Value, tag reflect.StructTag) {
	if _, null := n.(*ast.NullNode); null {
		return
	}
	seq, ok := n.(*ast.SequenceNode)
	if tag.Get("secret") != "" { // keep it out of messages and excerpts, which reach the journal
		d.conceal(n)
		if !ok {
			d.fail(n, "write each word as a separate list element: [one, two]", "want a list")
			d.l.partial[v.Addr().Interface()] = true
			return
		}
	}
	if !ok {
		hint := "write a list"
		if text, ok := stringOf(n); ok && strings.HasPrefix(text, "-") {
			hint = "put a space after the dash"
		} else if ok {
			hint = "write " + sketch.List(splitListString(text))
		}
		d.fail(n, hint, "want a list, got %s", kindOf(n))
		d.l.partial[v.Addr().Interface()] = true
		return
	}
	out := reflect.MakeSlice(v.Type(), len(seq.Values), len(seq.Values))
	good := 0
	for _, e := range seq.Values {
		target := out.Index(good).Addr().Interface()
		before := len(d.l.problems)
		d.l.at[target] = d.position(e)
		d.into(e, target, tag)
		if len(d.l.problems) == before {
			good++
		}
	}
	v.Set(out.Slice(0, good))
	d.l.partial[v.Addr().Interface()] = good < len(seq.Values)
}
