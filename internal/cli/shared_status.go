package cli

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"srr/internal/api"
	"srr/internal/status/diagnosis"
)

// printShared prints the state of the shared configuration in one line.
func (p *printer) printShared(s *api.Shared) {
	if s == nil {
		return
	}
	var servers, current int
	var notes []string
	for i := range s.Members {
		m := &s.Members[i]
		if !m.Witness {
			servers++
			if m.State == api.MemberCurrent {
				current++
			}
		}
		if m.State != api.MemberCurrent {
			notes = append(notes, describeLag(m))
		}
		if len(m.Local) > 0 {
			notes = append(notes, fmt.Sprintf("local files on %s override %s", m.Name, plural(len(m.Local), "definition")))
		}
	}
	if len(s.Branches) > 0 {
		notes = append(notes, fmt.Sprintf("the history has %d branches", len(s.Branches)))
	}
	if len(s.Steps) > 0 {
		notes = append(notes, "remaining steps: "+strings.Join(s.Steps, ", then "))
	}
	switch {
	case len(s.Exposed) > 0 && !s.Rotating:
		notes = append(notes, "a former host of "+strings.Join(s.Exposed, ", ")+" has the CA key until srrctl ca rotate")
	case s.Rotating:
		notes = append(notes, "the former CA is accepted until srrctl ca rotate --finish")
	}
	where := fmt.Sprintf("%d of %s", current, plural(servers, "server"))
	if current == servers && servers > 1 {
		where = fmt.Sprintf("all %d servers", servers)
	}
	p.line(textf("configuration: revision %d on %s", s.Revision.Number, where), in(yellow, strings.Join(append([]string{""}, notes...), "; ")))
}

func describeLag(m *api.SharedMember) string {
	note := m.Name + " is " + m.State
	if m.Revision.Number > 0 {
		note += fmt.Sprintf(", at revision %d", m.Revision.Number)
	}
	if m.Detail != "" {
		note += " (" + api.Truncate(m.Detail, 120) + ")"
	}
	return note
}

// revisionCell shows the revision that a node has in force, and its state unless that is current.
func revisionCell(m *api.SharedMember) cell {
	if m == nil {
		return text("")
	}
	number := ""
	if m.Revision.Number > 0 {
		number = strconv.FormatUint(m.Revision.Number, 10)
	}
	if m.State == api.MemberCurrent {
		return text(number)
	}
	return rated(diagnosis.MemberLevel(m), cmp.Or(number, "-")+" ("+m.State+")")
}
