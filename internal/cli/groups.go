package cli

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"srr/internal/api"
	"srr/internal/status/diagnosis"
)

func (a *app) groups() *cobra.Command {
	return &cobra.Command{
		Use: "groups", Short: "List the groups, their members, and where they run",
		Long: `Lists the groups: services that run together on one node. MEMBERS are in start
order; a critical member is marked with "!". CANDIDATES is how many nodes may
run the group now.`,
		Example: `  srrctl groups`,
		Args:    args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			s, err := a.client.Snapshot(cmd.Context())
			if err != nil {
				return err
			}
			groups := slices.DeleteFunc(slices.Clone(s.Units), func(u api.Unit) bool { return !u.Group })
			if a.format == formatJSON {
				return writeJSON(a.Out, groups, "  ")
			}
			a.print.printGroups(&s, groups)
			return nil
		},
	}
}

func (p *printer) printGroups(s *api.Snapshot, groups []api.Unit) {
	rows := [][]cell{head("GROUP", "MEMBERS", "RUNS ON", "CANDIDATES", "WANTED")}
	badges := diagnosis.GroupBadges(s)
	for i := range groups {
		u := &groups[i]
		w := diagnosis.LocateUnit(s, u)
		rows = append(rows, []cell{
			text(u.Name), text(strings.Join(memberLabels(s, u), " ")), rated(badges[u.Name].Level, place(&w)), text(candidates(u)), text(describeIntent(s, u.Intent, p)),
		})
	}
	p.table(rows...)
}

// memberLabels returns the members of a unit, with the critical ones marked.
func memberLabels(s *api.Snapshot, u *api.Unit) (members []string) {
	for _, name := range u.Members {
		if svc, err := s.FindService(name); err == nil && svc.Critical {
			name += "!"
		}
		members = append(members, name)
	}
	return members
}

// candidates formats the number of eligible nodes. Only nodes on which the unit is configured know it.
func candidates(u *api.Unit) string {
	if len(u.Ranking) == 0 {
		return ""
	}
	return strconv.Itoa(u.Eligible)
}

// describeIntent formats an intent, or returns "" if it has no effect.
func describeIntent(s *api.Snapshot, i *api.Intent, p *printer) string {
	if i == nil || i.Spent || i.Kind == api.IntentRun {
		return ""
	}
	w := i.Kind
	if i.Kind == api.IntentPrefer {
		w = "on " + s.NodeTitle(i.Node)
	}
	if !i.Until.IsZero() {
		w += " until " + p.clock(i.Until, s.At)
	}
	if i.Author != "" {
		w += ", by " + i.Author
	}
	if i.Reason != "" {
		w += ": " + i.Reason
	}
	return w
}

// moment formats a time with its distance from now.
func (p *printer) moment(t, now time.Time) string {
	if t.IsZero() {
		return ""
	}
	if t.Sub(now) >= time.Second {
		return p.clock(t, now) + " (in " + age(now, t) + ")"
	}
	return p.clock(t, now) + " (" + age(t, now) + " ago)"
}
