package document

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"

	"github.com/goccy/go-yaml"
)

// The sections of the settings share one document. These functions keep a fault in one of them from delaying a change of
// the section access.

// roles are the lists of the section access, from the most to the least privileged.
var roles = []string{"administrators", "operators", "viewers"}

func sections(settings string) (all map[string]any, err error) {
	all = map[string]any{}
	if settings == "" {
		return all, nil
	}
	return all, yaml.Unmarshal([]byte(settings), &all)
}

// ChangedSections returns the sections in which two versions of the settings differ, and those of them that the second
// one lacks. Both are sorted.
func ChangedSections(old, next string) (changed, removed []string) {
	was, _ := sections(old) // if a version is malformed, all sections of the other differ
	is, _ := sections(next)
	both := maps.Clone(was)
	maps.Copy(both, is)
	for _, name := range slices.Sorted(maps.Keys(both)) {
		if reflect.DeepEqual(was[name], is[name]) {
			continue
		}
		changed = append(changed, name)
		if is[name] == nil {
			removed = append(removed, name)
		}
	}
	return changed, removed
}

// Restricts reports whether next differs from old only by users who lose their access, or get a lesser role.
func Restricts(old, next string) bool {
	changed, _ := ChangedSections(old, next)
	_, err := access(next)
	return slices.Equal(changed, []string{"access"}) && err == nil && Grants(old, next) == nil
}

// Grants returns the users to whom next gives a higher role than old does.
func Grants(old, next string) (users []string) {
	was, _ := access(old) // a malformed section grants nothing
	is, _ := access(next)
	var permitted []string
	for _, role := range roles {
		permitted = append(permitted, was[role]...)
		for _, user := range is[role] {
			if !slices.Contains(permitted, user) {
				users = append(users, user)
			}
		}
	}
	return users
}

// access returns the users in the settings, by role.
func access(settings string) (map[string][]string, error) {
	var decoded struct{ Access map[string][]string }
	if settings == "" {
		return nil, nil
	}
	err := yaml.Unmarshal([]byte(settings), &decoded)
	return decoded.Access, err
}

// WithAccess returns the settings old with the section access of next. The result has no comments.
func WithAccess(old, next string) string {
	if changed, _ := ChangedSections(old, next); !slices.Contains(changed, "access") {
		return old
	}
	mixed, errOld := sections(old)
	is, errNext := sections(next)
	if errOld != nil || errNext != nil {
		return old
	}
	mixed["access"] = is["access"]
	maps.DeleteFunc(mixed, func(_ string, section any) bool { return section == nil })
	if len(mixed) == 0 {
		return ""
	}
	text, err := json.Marshal(mixed)
	if err != nil {
		return old
	}
	return string(text) + "\n"
}
