package pacemaker

import (
	"fmt"
	"slices"

	"srr/internal/migrate"
)

// unit is a set of resources that groups and mandatory colocations keep on one node. It is imported or refused as a whole.
type unit struct {
	tops     []*resource   // the resources without a parent; none after it was joined to another
	refusals migrate.Notes // why it is refused
	notes    migrate.Notes // reported unless it is refused

	clones   []*resource // the clones without roles that it is colocated with
	liked    []*resource // the clones without roles that it prefers to run with
	shunned  []*resource // the resources that it prefers not to run with
	pings    []*resource // the ping resources whose result it is placed by
	optional []ordering
	scores   map[*node]score // the sum of its location constraints

	name       string // of its group, or of its only service
	services   []*service
	nodes      []*node
	preference map[*node]int // nil if the preferences are equal
	sticky     bool          // no failback in spite of them
	strict     bool
	sharedDisk bool
	fenced     *service // the member that has fencing: required; nil: none
	avoid      []*unit
}

// members returns its primitives, except for fence devices.
func (u *unit) members() (all []*resource) {
	for _, top := range u.tops {
		all = append(all, top.members...)
	}
	return slices.DeleteFunc(all, (*resource).isFenceDevice)
}

func (u *unit) refused() bool { return len(u.refusals) > 0 }

// imported reports whether the unit has definitions in the output.
func (u *unit) imported() bool { return !u.refused() && len(u.services) > 0 }

func (u *unit) refuse(at migrate.Place, format string, args ...any) {
	u.refusals.Add(migrate.Refused, at, format, args...)
}

func (u *unit) changed(at migrate.Place, format string, args ...any) {
	u.notes.Add(migrate.Changed, at, format, args...)
}

func (u *unit) leftOut(at migrate.Place, format string, args ...any) {
	u.notes.Add(migrate.LeftOut, at, format, args...)
}

func (u *unit) minor(at migrate.Place, format string, args ...any) {
	u.notes.Add(migrate.Minor, at, format, args...)
}

func (u *unit) refuseUnknown(c *cluster, e *element) {
	if at, what := c.unknown(e); what != "" {
		u.refuse(at, "%s", what)
	}
}

// pairs reads the attribute sets of a resource or an operation.
func (u *unit) pairs(e *element, name string) values {
	vs, conditional := pairsOf(e.all(name))
	for _, set := range conditional {
		u.refuse(set.Place, "%s depends on a rule", set.label())
	}
	return vs
}

// join moves everything of other into u.
func (u *unit) join(other *unit) {
	if other == u {
		return
	}
	for _, top := range other.tops {
		top.unit = u
		for _, r := range top.members {
			for ; r != top; r = r.parent {
				r.unit = u
			}
		}
	}
	u.tops = append(u.tops, other.tops...)
	slices.SortStableFunc(u.tops, func(a, b *resource) int { return a.Line - b.Line })
	u.refusals = append(u.refusals, other.refusals...)
	u.notes = append(u.notes, other.notes...)
	*other = unit{}
}

// report returns the notes of the unit. Those of a refused one name all that is refused.
func (u *unit) report() migrate.Notes {
	if !u.refused() {
		return u.notes
	}
	notes, subject := slices.Clone(u.refusals), ids(u.tops)
	for i := range notes {
		notes[i].Text = fmt.Sprintf("%s: %s", migrate.Printable(subject), notes[i].Text)
	}
	return notes
}

// reaches reports whether to is from, or can be reached from it.
func reaches[T comparable](from, to T, next func(T) []T) bool {
	seen := map[T]bool{from: true}
	for queue := []T{from}; len(queue) > 0 && !seen[to]; queue = queue[1:] {
		for _, n := range next(queue[0]) {
			if !seen[n] {
				seen[n] = true
				queue = append(queue, n)
			}
		}
	}
	return seen[to]
}

// appendNew appends what the slice lacks.
func appendNew[T comparable](all []T, more ...T) []T {
	for _, item := range more {
		if !slices.Contains(all, item) {
			all = append(all, item)
		}
	}
	return all
}
