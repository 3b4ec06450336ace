package kinds

import (
	"reflect"
	"testing"

	"srr/internal/service"
)

// TestTable: an incomplete row would otherwise be noticed only by users of the kind.
func TestTable(t *testing.T) {
	places := map[int]string{}
	for _, k := range All {
		var keys Keys
		field, ok := keyed(&keys, k.Key)
		if !ok || field != k.Value(&keys) {
			t.Errorf("%s: its value is not the field with that key", k.Key)
		}
		if k.Validate == nil || k.Open == nil || len(k.Implemented) == 0 {
			t.Errorf("%s cannot be looked at or opened, or answers nothing", k.Key)
		}
		if !HasForm(k) {
			continue
		}
		if f := k.Form; f.Title == "" || f.Note == "" || f.Field == "" || f.Question == "" || f.Example == "" {
			t.Errorf("%s: the form is not complete: %+v", k.Key, f)
		}
		if other := places[k.Form.Order]; other != "" {
			t.Errorf("%s has the place of %s", k.Key, other)
		}
		places[k.Form.Order] = k.Key
	}
}

func keyed(keys *Keys, key string) (field any, ok bool) {
	v := reflect.ValueOf(keys).Elem()
	for i := range v.NumField() {
		if v.Type().Field(i).Tag.Get("yaml") == key {
			return v.Field(i).Addr().Interface(), true
		}
	}
	return nil, false
}

// TestText: nodes compare the digest of this text, also with those of other versions.
func TestText(t *testing.T) {
	for _, c := range []struct {
		keys        Keys
		kind        string
		text, short string
		answers     int
	}{
		{Keys{}, "", "none", "none", 0},
		{Keys{Make: "/m", PIDFile: "/p"}, "make", "make /m pid-file /p", "make /m", int(service.NumOfAgent)},
		{Keys{Exec: "/e", Primitives: []string{"stop", "start"}}, "exec", "exec /e answers start, stop", "exec /e", 2},
		{Keys{Run: []string{"/r", `a "b]`}}, "run", `run "/r" "a \"b]"`, "run /r", 4},
		{Keys{Unit: "a.service"}, "unit", "unit a.service", "unit a.service", 5},
	} {
		s := NewSpec("web", Of(c.kind), c.keys)
		if s.String() != c.text || s.Short() != c.short || len(s.implemented()) != c.answers {
			t.Errorf("%q, short %q, %d answers; want %q, %q, %d", &s, s.Short(), len(s.implemented()), c.text, c.short, c.answers)
		}
	}
}
