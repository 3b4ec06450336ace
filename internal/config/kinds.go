package config

import (
	"fmt"
	"net/netip"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/goccy/go-yaml/ast"
)

var (
	validName     = regexp.MustCompile(`^[a-z0-9][a-z0-9_-]{0,31}$`)
	interfaceName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._@-]{0,14}$`)
)

const nameHint = "names have 1 to 32 of a–z, 0–9, _ and -, and begin with a letter or digit"

// leafTypes are the types that scalar decodes.
var leafTypes = []reflect.Type{
	reflect.TypeFor[bool](), reflect.TypeFor[int](), reflect.TypeFor[string](),
	reflect.TypeFor[time.Duration](), reflect.TypeFor[netip.Addr](), reflect.TypeFor[netip.AddrPort](),
}

func isLeaf(t reflect.Type) bool { return slices.Contains(leafTypes, t) }

func wantOf(target any) string {
	switch target.(type) {
	case *bool:
		return "true or false"
	case *int:
		return "a whole number"
	case *time.Duration:
		return "a duration"
	case *netip.Addr:
		return "an IP address"
	case *netip.AddrPort:
		return "an IP address and a port"
	}
	return "a text"
}

// kindOf describes a YAML node for an error message.
func kindOf(n ast.Node) string {
	switch n := n.(type) {
	case *ast.MappingNode, *ast.MappingValueNode:
		return "a mapping"
	case *ast.SequenceNode:
		return "a list"
	case *ast.NullNode:
		return "nothing"
	case *ast.BoolNode:
		return fmt.Sprintf("the boolean %t", n.Value)
	case *ast.StringNode:
		return fmt.Sprintf("the text %q", Clip(n.Value))
	case *ast.LiteralNode:
		return "a text block"
	}
	return fmt.Sprintf("the number %s", Clip(n.GetToken().Value))
}

// fieldsOf returns the fields of a struct that have a key.
func fieldsOf(t reflect.Type) []reflect.StructField {
	if fields, cached := fieldCache.Load(t); cached {
		return fields.([]reflect.StructField)
	}
	fields := slices.DeleteFunc(reflect.VisibleFields(t), func(f reflect.StructField) bool {
		return keyOf(f) == "" || keyOf(f) == "-"
	})
	fieldCache.Store(t, fields)
	return fields
}

// fieldCache holds the results of fieldsOf, which callers do not modify.
var fieldCache sync.Map

func keyOf(f reflect.StructField) string { return f.Tag.Get("yaml") }

// unknownKeyHint proposes a key that t has.
func unknownKeyHint(t reflect.Type, key string) string {
	var keys []string
	for _, f := range fieldsOf(t) {
		keys = append(keys, keyOf(f))
	}
	switch {
	case t == reflect.TypeFor[TimeoutsSection]() && key == "check":
		return "the timeout of checks is check.timeout"
	case didYouMean(key, keys) != "":
		return didYouMean(key, keys)
	}
	return "known here: " + strings.Join(keys, ", ")
}

func oneOfHint(tag reflect.StructTag) string {
	return "one of " + strings.ReplaceAll(tag.Get("oneof"), "|", ", ")
}

// constrain enforces the tags oneof, min, max and is.
func (d *decoder) constrain(n ast.Node, v reflect.Value, tag reflect.StructTag) {
	if words := tag.Get("oneof"); words != "" && v.Kind() == reflect.String {
		list := strings.Split(words, "|")
		if !slices.Contains(list, v.String()) {
			hint := didYouMean(v.String(), list)
			if hint == "" || len(v.String()) <= 2 { // "on" is no misspelling of "off"
				hint = oneOfHint(tag)
			}
			d.fail(n, hint, "unknown value %q", Clip(v.String()))
		}
	}
	switch tag.Get("is") {
	case "name":
		if !validName.MatchString(v.String()) {
			d.fail(n, nameHint, "%q is not a valid name", Clip(v.String()))
		}
	case "path":
		if what, hint := PathRefusal(v.String()); what != "" {
			d.fail(n, hint, "%s", what)
		}
	}
	d.bounds(n, v, tag)
}

// PathRefusal returns why a path is invalid, and a hint; "" if it is valid.
func PathRefusal(path string) (what, hint string) {
	switch {
	case !filepath.IsAbs(path):
		return fmt.Sprintf("%q is not an absolute path", Clip(path)), "write an absolute path, beginning with /"
	case len(path) > 1024:
		return "the path is longer than 1024 bytes", ""
	case path != filepath.Clean(path):
		return fmt.Sprintf("%q is not a clean path", Clip(path)), "write " + Clip(filepath.Clean(path))
	}
	return "", ""
}

func (d *decoder) bounds(n ast.Node, v reflect.Value, tag reflect.StructTag) {
	low, high := tag.Get("min"), tag.Get("max")
	if low == "" || !v.CanInt() {
		return
	}
	if v.Int() < boundOf(low, v.Type()) || v.Int() > boundOf(high, v.Type()) {
		d.fail(n, "", "%s is out of range, want %s to %s", Clip(n.GetToken().Value), low, high)
	}
}

// boundOf parses a bound from a struct tag. An invalid tag is a bug.
func boundOf(text string, t reflect.Type) int64 {
	if t == reflect.TypeFor[time.Duration]() {
		d, err := parseDuration(text)
		if err != nil {
			panic(err)
		}
		return int64(d)
	}
	i, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		panic(err)
	}
	return i
}
