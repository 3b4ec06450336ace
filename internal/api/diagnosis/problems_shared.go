package diagnosis

import (
	"slices"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
)

// sharedProblems returns the members that do not follow the shared configuration. One that is behind or applying
// catches up by itself.
func sharedProblems(s *api.Snapshot) (found []api.Problem) {
	if s.Shared == nil {
		return nil
	}
	alarmed := slices.ContainsFunc(s.Alarms, func(a api.Alarm) bool { return a.Code == string(alarm.ConfigApply) })
	for i := range s.Shared.Members {
		m := &s.Shared.Members[i]
		add := func(severity api.Severity, text, advice string) {
			found = append(found, newProblem(severity, "node "+m.Name, text, time.Time{}, advise(advice)))
		}
		switch m.State {
		case api.MemberFailing:
			if !m.Self || !alarmed {
				add(api.Warning, join("cannot apply the shared configuration", m.Detail), "repair the cause there, and it retries by itself; there: srrctl status")
			}
		case api.MemberDiverged:
			add(api.Warning, "is on another branch of the shared configuration", "srrctl config history, then: srrctl config resolve --keep NODE")
		case api.MemberVacant:
			add(api.Warning, "is a member, but no host has joined as it",
				"run the join command on that host; for a new token: srrctl node replace "+m.Name+"; to cancel: srrctl node remove "+m.Name)
		case api.MemberUnreachable: // A node that is not up, and a voter that does not respond, have their own problems.
			if n, err := s.FindNode(m.Name); err == nil && n.State == api.NodeUp && m.Detail != "" {
				add(api.Notice, join("is up, but does not receive the shared configuration", m.Detail), "there: srrctl status")
			} else if m.Witness && m.Detail != "" {
				add(api.Notice, join("is a witness, and does not receive the shared configuration", m.Detail), "there: systemctl status srr-witness"+ifLost(m.Name))
			}
		}
	}
	return found
}

// ifLost continues the advice for a member that does not respond.
func ifLost(member string) string {
	return "; only if it is permanently lost: srrctl node replace " + member
}

// isVacant reports whether no host has joined under a node's name.
func isVacant(s *api.Snapshot, n *api.Node) bool {
	m := s.Shared.Member(n.Name)
	return m != nil && m.State == api.MemberVacant
}
