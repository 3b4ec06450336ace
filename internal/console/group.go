package console

import (
	"srr/internal/api"
	"srr/internal/status/diagnosis"
)

// groupMark is the badge of a group with its overall state.
type groupMark struct {
	Name, Class, Word, Path string
}

// groupMarks returns the badges of all groups, by name.
func groupMarks(s *api.Snapshot) map[string]*groupMark {
	marks := map[string]*groupMark{}
	for name, b := range diagnosis.GroupBadges(s) {
		marks[name] = &groupMark{Name: name, Class: levelClass[b.Level], Word: b.Label, Path: unitPath("group/" + name)}
	}
	return marks
}
