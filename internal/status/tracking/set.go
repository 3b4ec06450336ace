package tracking

import (
	"fmt"

	"srr/internal/api"
)

// Set holds the alarms of a source that raises and clears them on events. The zero value is empty.
type Set struct{ byKey map[string]api.Alarm }

// Set raises or changes an alarm, or clears it if it has no text. It reports whether the text has changed.
func (s *Set) Set(key string, a api.Alarm) (changed bool) {
	changed = s.byKey[key].Text != a.Text
	if a.Text == "" {
		delete(s.byKey, key)
		return changed
	}
	if s.byKey == nil {
		s.byKey = map[string]api.Alarm{}
	}
	s.byKey[key] = a
	return changed
}

// Has reports whether an alarm is raised.
func (s *Set) Has(key string) bool { return s.byKey[key].Text != "" }

// List returns the alarms in no particular order.
func (s *Set) List() []Alarm {
	all := make([]Alarm, 0, len(s.byKey))
	for key, a := range s.byKey {
		all = append(all, Alarm{key, a})
	}
	return all
}

// ByCode keys alarms that have no subject by their code. Those that repeat a code are numbered.
func ByCode(alarms ...api.Alarm) (keyed []Alarm) {
	count := map[string]int{}
	for _, a := range alarms {
		count[a.Code]++
		keyed = append(keyed, Alarm{numbered(a.Code, count[a.Code]), a})
	}
	return keyed
}

// numbered returns the key of the nth alarm with the same key.
func numbered(key string, n int) string {
	if n == 1 {
		return key
	}
	return fmt.Sprint(key, " ", n)
}
