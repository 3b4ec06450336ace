package sharedconfig

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"srr/internal/api"
	"srr/internal/sharedconfig/history"
)

// attendance divides the servers for a commit.
type attendance struct {
	self            string
	ownFault        string // why this server cannot store a revision
	present, absent []string
	applied         map[string]history.ID // by server
	unwritable      map[string]string     // those among absent that respond, with the reason why they cannot store a revision
	reasons         []string              // why each is absent, if that is known
}

func (r *Replica) attendance(v *View, statuses []Status) *attendance {
	r.checkStore()
	a := &attendance{self: r.opt.Name, ownFault: r.Unwritable(), unwritable: map[string]string{}, applied: map[string]history.ID{}}
	for _, name := range v.Trust.Servers() {
		s := Status{}
		if name == a.self {
			s = Status{Reachable: true, State: r.opt.State()}
		}
		if i := slices.IndexFunc(statuses, func(s Status) bool { return s.Name == name }); i >= 0 {
			s = statuses[i]
		}
		reason := ""
		switch {
		case !s.Reachable && s.Err != nil:
			reason = s.Err.Error()
		case !s.Reachable:
		case s.Unwritable != "":
			reason, a.unwritable[name] = s.Unwritable, s.Unwritable
		case s.Rejected != "" && v.lags(s.Head): // an older version, or a revision that it does not accept
			reason, a.unwritable[name] = s.Rejected, s.Rejected
		default:
			a.present, a.applied[name] = append(a.present, name), s.Applied
			continue
		}
		a.absent = append(a.absent, name)
		if reason != "" {
			a.reasons = append(a.reasons, name+": "+reason)
		}
	}
	return a
}

// current returns the servers that are present, and have a revision in force.
func (a *attendance) current(id history.ID) []string {
	return slices.DeleteFunc(slices.Clone(a.present), func(name string) bool { return a.applied[name] != id })
}

// down returns the servers that are declared down, and do not respond.
func (a *attendance) down(q Request) []string {
	return slices.DeleteFunc(slices.Clone(a.absent), func(name string) bool { return !slices.Contains(q.Down, name) || a.unwritable[name] != "" })
}

// check refuses a change for which too few servers are present.
func (a *attendance) check(q Request, c *Change) error {
	for _, name := range q.Down {
		if slices.Contains(a.present, name) && (name != a.self || a.ownFault == "") {
			return &api.Refusal{Rule: "down", Text: name + " is not down: it responds", Advice: "leave out --down " + name}
		}
	}
	switch {
	case c.Urgent:
		return nil
	case a.ownFault != "":
		return &api.Refusal{Rule: "disk", Text: "this server cannot " + a.ownFault, Advice: "repair its disk, or give the command on another server"}
	case c.Restricts:
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(a.unwritable)) {
		if slices.Contains(c.Affected, name) {
			return &api.Refusal{
				Rule: "majority", Text: name + " cannot store this change, and must not run without it; nothing was changed", List: a.reasons,
				Advice: fmt.Sprintf("repair it; or stop srrd on %s, which moves its services, and add --down %[1]s", name),
			}
		}
	}
	blockers := history.Blockers(slices.Sorted(slices.Values(slices.Concat(a.present, a.absent))), a.present, slices.Concat(q.Down, c.Moved), c.Affected)
	if len(blockers) == 0 {
		return nil
	}
	able, condition := "are reachable", "are powered off"
	if len(a.unwritable) > 0 {
		able, condition = "are reachable and can store the history", "are powered off or cannot store the history"
	}
	text := fmt.Sprintf("only %d of %d servers %s, and a change needs a majority", len(a.present), len(a.present)+len(a.absent), able)
	if len(a.present) > len(a.absent) {
		text = "this change needs " + strings.Join(blockers, ", ") + ": a server that misses it could run a strict service beside another"
	}
	advice := "bring the servers back; or, only if they " + condition + ", add --down " + strings.Join(blockers, " --down ")
	if len(c.Moved) > 0 {
		advice = "if they have moved too, name all new addresses in one command; otherwise " + advice
	}
	return &api.Refusal{Rule: "majority", Text: text + "; nothing was changed", List: a.reasons, Down: blockers, Advice: advice}
}
