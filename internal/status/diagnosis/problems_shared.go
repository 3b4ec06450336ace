package diagnosis

import (
	"slices"

	"srr/internal/alarm"
	"srr/internal/api"
)

// sharedProblems returns the members that do not follow the shared configuration. One that is behind or applying
// catches up by itself.
func (v *view) sharedProblems() (all []finding) {
	if v.Shared == nil {
		return nil
	}
	for i := range v.Shared.Members {
		m := &v.Shared.Members[i]
		about := v.aboutMember(m)
		switch m.State {
		case api.MemberFailing:
			f := found(alarm.ConfigApply, about, join("cannot apply the shared configuration", m.Detail))
			all = append(all, f.advise("repair the cause there, and it retries by itself; there: srrctl status"))
		case api.MemberDiverged:
			all = append(all, found(alarm.Diverged, about, "is on another branch of the shared configuration"))
		case api.MemberVacant:
			f := found(alarm.Vacant, about, "is a member, but no host has joined as it").absence(m.Name).advise("run the join command on that host")
			all = append(all, f.or("for a new token", replaceAction(m.Name)).or("to cancel", removeAction(m.Name)))
		case api.MemberUnreachable: // A node that is not up, and a voter that does not respond, have their own problems.
			if n, err := v.FindNode(m.Name); err == nil && n.State == api.NodeUp && m.Detail != "" {
				all = append(all, found(alarm.NotSynced, about, join("is up, but does not receive the shared configuration", m.Detail)))
			} else if m.Witness && m.Detail != "" {
				all = append(all, v.lostWitness(m))
			}
		}
	}
	return all
}

// lostWitness reports a witness that the shared configuration does not reach. If it still votes, its host is up.
func (v *view) lostWitness(m *api.SharedMember) finding {
	const inspect = "there: systemctl status srr-witness"
	text, advice := "cannot be reached", checkHost+inspect
	votes := func(o api.Voter) bool { return o.Name == m.Name && (o.Fault == "" || o.Unwritable) }
	if v.Quorum != nil && slices.ContainsFunc(v.Quorum.Voters, votes) {
		text, advice = "does not receive the shared configuration", inspect
	}
	f := found(alarm.NotSynced, v.aboutMember(m), join("is a witness, and "+text, m.Detail))
	return f.absence(m.Name).advise(advice).orLost(m.Name)
}

// aboutMember returns a subject without a router ID for a witness or a vacancy.
func (v *view) aboutMember(m *api.SharedMember) api.Subject {
	about := api.Subject{Kind: api.SubjectNode, Node: m.Name}
	if m.Self {
		about.RouterID = v.RouterID
	} else if n := v.NodeNamed(m.Name); n != nil {
		about.RouterID = n.RouterID
	}
	return about
}

// orLost continues the advice for a member that does not respond.
func (f finding) orLost(member string) finding {
	return f.or("if it is retired", removeAction(member)).or("only if it is permanently lost", replaceAction(member))
}

// isVacant reports whether no host has joined under a node's name.
func isVacant(s *api.Snapshot, n *api.Node) bool {
	m := s.Shared.Member(n.Name)
	return m != nil && m.State == api.MemberVacant
}

const (
	withheldText   = "this server has not learned whether its definition is the latest"
	withheldAdvice = "bring another member up; otherwise it uses its last revision after join.alone-after (1m by default)"
)
