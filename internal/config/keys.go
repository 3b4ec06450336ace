package config

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"srr/internal/agent/kinds"
)

// This file derives what follows from the tags reload, pernode and show of a key.

// ReloadClass says when a key may change (docs/configuration.md, Reload).
type ReloadClass string

// The classes.
const (
	ReloadLive     ReloadClass = "live"     // at any time
	ReloadInactive ReloadClass = "inactive" // while the service is inactive on this node
	ReloadRestart  ReloadClass = "restart"  // when srrd starts
)

// ReloadRule returns the class of a key of the main file, such as "node.name" or "services.*.hooks[].on". The key must
// exist.
func ReloadRule(path string) ReloadClass {
	t, class := reflect.TypeFor[File](), ReloadLive
	for key := range strings.SplitSeq(path, ".") {
		if key == "*" {
			continue
		}
		f := fieldFor(elementOf(t), strings.TrimSuffix(key, "[]"))
		t, class = f.Type, classOf(f, class)
	}
	return class
}

func classOf(f reflect.StructField, section ReloadClass) ReloadClass {
	return cmp.Or(ReloadClass(f.Tag.Get("reload")), section)
}

// elementOf returns the type behind pointers, lists and mappings.
func elementOf(t reflect.Type) reflect.Type {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice || t.Kind() == reflect.Map {
		t = t.Elem()
	}
	return t
}

// PerNodeKeys returns the sorted keys of a section that per-node accepts. None of them may enter the digest, except
// addresses, of which only the interfaces may differ, and parameters, whose values for a node are kept apart.
func PerNodeKeys(section any) (keys []string) {
	for _, f := range fieldsOf(elementOf(reflect.TypeOf(section))) {
		if f.Tag.Get("pernode") != "" {
			keys = append(keys, keyOf(f))
		}
	}
	slices.Sort(keys)
	return keys
}

// Setting is a key of a service that user interfaces display.
type Setting struct{ Key, Label, Value string }

// settings returns the keys with the tag show that are set.
func (l *loader) settings(s *ServiceSection) (shown []Setting) {
	section := reflect.ValueOf(s).Elem()
	for _, f := range fieldsOf(section.Type()) {
		label, value := f.Tag.Get("show"), section.FieldByIndex(f.Index)
		if label != "" && l.has(value.Addr().Interface()) {
			shown = append(shown, Setting{Key: keyOf(f), Label: label, Value: withoutArguments(valueText(value))})
		}
	}
	return shown
}

// plainKeys are the keys of a service that a reload compares as they are written. That is every key, unless the value
// in force depends on others: then one of the lists in digest.go has a property for it.
var plainKeys = sync.OnceValue(func() []reflect.StructField {
	derived := map[string]bool{"nodes": true, "per-node": true} // they select the services and values of this node
	for _, f := range fieldsOf(reflect.TypeFor[kinds.Keys]()) { // the property agent
		derived[keyOf(f)] = true
	}
	var s Service
	for _, p := range slices.Concat(shared(&s), serviceID(&s), local(&s), live(&s)) {
		key, _, _ := strings.Cut(p.name, ".")
		derived[key] = true
	}
	all := slices.Clone(fieldsOf(reflect.TypeFor[ServiceSection]()))
	return slices.DeleteFunc(all, func(f reflect.StructField) bool { return derived[keyOf(f)] })
})

// plainValues are the values of plainKeys, by their class.
type plainValues struct{ live, inactive []property }

func (s *ServiceSection) plainValues() (v plainValues) {
	for _, f := range plainKeys() {
		p := property{keyOf(f), valueText(reflect.ValueOf(s).Elem().FieldByIndex(f.Index))}
		if classOf(f, ReloadLive) == ReloadLive {
			v.live = append(v.live, p)
		} else {
			v.inactive = append(v.inactive, p)
		}
	}
	return v
}

// valueText formats the value of a key. A section needs a String method. A list of words may be a command line.
func valueText(value reflect.Value) string {
	switch v := value.Interface().(type) {
	case time.Duration:
		return DurationText(v)
	case []string:
		return quoted(v)
	default:
		return fmt.Sprint(v)
	}
}
