package shared

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/daemon/subsystem"
	"srr/internal/sharedconfig"
	"srr/internal/sharedconfig/history"
)

// statuses returns the state of all members that have joined, including this one, sorted by name.
func (s *Shared) statuses() []sharedconfig.Status {
	own := sharedconfig.Status{Name: s.host.Config().Name, Reachable: true, Tried: true, State: s.state()}
	own.Format, own.Level, own.Unwritable = history.Format, sharedconfig.Level, s.replica.Unwritable()
	if head := s.replica.View().Head(); head != nil {
		own.Head = head.ID
	}
	all := append(s.replica.Statuses(), own)
	slices.SortFunc(all, func(a, b sharedconfig.Status) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// View returns the shared state for a snapshot; nil if the node has none. It is called in the loop.
func (s *Shared) View() *api.Shared {
	v := s.view()
	if v == nil {
		return nil
	}
	out, statuses := &api.Shared{Revision: refOf(v.Head()), Rotating: len(v.Trust.Authority.Accepted) > 1}, s.statuses()
	out.Exposed = exposed(v)
	out.Withheld = s.withheld()
	for _, step := range v.Trust.Steps {
		out.Steps = append(out.Steps, describeStep(step))
		for _, name := range []string{step.Node, step.Other} {
			if name != "" && !slices.Contains(out.Changing, name) {
				out.Changing = append(out.Changing, name)
			}
		}
	}
	for _, tip := range v.Branches {
		out.Branches = append(out.Branches, refOf(tip))
	}
	latest := s.replica.Latest()
	for _, m := range v.Trust.Members {
		member := api.SharedMember{
			Name: m.Name, Address: m.Address().String(), Witness: m.Witness(), Voter: slices.Contains(v.Trust.Voters, m.Name),
			Self: m.Name == s.host.Config().Name, State: api.MemberVacant, Detail: "no host has joined yet",
		}
		for _, a := range m.Links {
			member.Links = append(member.Links, a.String())
		}
		if i := slices.IndexFunc(statuses, func(x sharedconfig.Status) bool { return x.Name == m.Name }); i >= 0 && !m.Vacant() {
			status := &statuses[i]
			if m.Witness() { // It applies only the trust, at once.
				status.Applied = status.Head
			}
			member.Revision, member.Local = refOf(latest.Entry(status.Applied)), status.Local
			member.Relays = status.Relays && status.Reachable
			member.State, member.Detail = memberState(latest, status)
			if member.Self && member.State == api.MemberApplying {
				member.Detail = cmp.Or(s.progress.Load().detail, member.Detail)
			}
		} else if !m.Vacant() { // A removed node no longer polls the members.
			member.State, member.Detail = api.MemberUnreachable, "this node is no longer a member"
		}
		out.Members = append(out.Members, member)
	}
	return out
}

func memberState(v *sharedconfig.View, m *sharedconfig.Status) (state, detail string) {
	head := v.Head().ID
	switch {
	case !m.Reachable && m.Tried && m.Err == nil:
		return api.MemberUnreachable, "its srr.yaml lacks shared: true"
	case !m.Reachable && errors.Is(m.Err, context.DeadlineExceeded):
		return api.MemberUnreachable, "the connection timed out"
	case !m.Reachable:
		return api.MemberUnreachable, subsystem.ErrorText(m.Err)
	case m.Unwritable != "":
		return api.MemberFailing, m.Unwritable
	case m.Head != head && len(v.Branches) > 0:
		return api.MemberDiverged, "it is on another branch"
	case m.Head != head && m.Rejected != "":
		return api.MemberFailing, m.Rejected
	case m.Head != head:
		return api.MemberBehind, ""
	case m.Fault != "":
		return api.MemberFailing, m.Fault
	case m.Applied != head && len(m.Outdated) > 0:
		return api.MemberApplying, "it still has the old definition of " + m.Outdated[0]
	case m.Applied != head:
		return api.MemberApplying, ""
	}
	return api.MemberCurrent, ""
}

// Alarms implements subsystem.Subsystem.
func (s *Shared) Alarms() []subsystem.Alarm {
	v := s.view()
	if v == nil {
		return nil
	}
	var set subsystem.AlarmSet
	raise := func(code alarm.Code, subject, text string) {
		set.Set(strings.TrimSpace(string(code)+" "+subject), api.NewAlarm(code, api.Alarm{Text: text}))
	}
	if len(v.Branches) > 0 {
		raise(alarm.ConfigConflict, "", fmt.Sprintf("the history has %d branches; each server keeps its own, and definitions cannot be changed", len(v.Branches)))
	}
	if q := v.Quarantined(); v.QuarantineIsRecent() {
		raise(alarm.ConfigConflict, "quarantine", fmt.Sprintf("%d revisions were dropped, because %s had been removed when it signed revision %d (%s)", len(q), q[0].Author, q[0].Number, q[0].ID.Short()))
	}
	if faults := s.replica.Faults(); len(faults) > 0 {
		set.Set(string(alarm.ConfigApply)+" store", api.NewAlarm(alarm.ConfigApply, api.Alarm{
			Text: faults[0], Advice: "repair its disk, and it retries by itself; or stop srrd here, and run srrctl node replace " + s.host.Config().Name + " on another server",
		}))
	}
	set.Set(string(alarm.ConfigLost), s.lostAlarm(v))
	if fault := s.progress.Load().firstFault(); fault != "" {
		raise(alarm.ConfigApply, "", fmt.Sprintf("revision %d cannot be applied completely: %s", v.Head().Number, fault))
	}
	if s.soleCopy(v) {
		raise(alarm.ConfigCopy, "", fmt.Sprintf("no other server is known to have revision %d; it is lost if this one fails for good", v.Head().Number))
	}
	return append(set.List(), s.alarms.List()...)
}

// lostAlarm has no text unless the documents of the head are missing, and no server that responds has them.
func (s *Shared) lostAlarm(v *sharedconfig.View) api.Alarm {
	if v.Documents != nil {
		return api.Alarm{}
	}
	x := s.situation(context.Background(), v)
	arriving := slices.ContainsFunc(x.reports, func(m sharedconfig.Status) bool {
		return !m.Tried || m.Name != x.self && m.Reachable && m.Seen == v.Head().ID
	})
	absent := x.absentServers()
	if arriving || len(absent) == 0 || v.LastComplete(v.Head()) == nil {
		return api.Alarm{}
	}
	a := api.NewAlarm(alarm.ConfigLost, api.Alarm{
		Text: fmt.Sprintf("this server lacks definitions of revision %d, and no server that has them responds", v.Head().Number),
		Advice: fmt.Sprintf("bring %s back; or, only if powered off: srrctl config resolve --keep %s --down %s",
			strings.Join(absent, " or "), x.self, strings.Join(absent, " --down ")),
	})
	if outdated := s.progress.Load().outdated; len(outdated) > 0 {
		a.Text += ", so it does not activate " + api.Truncate(strings.Join(outdated, ", "), 200)
	} else {
		a.Severity = api.Warning
	}
	return a
}

// soleCopy reports whether the head was committed without any other server, and none has reported it since.
func (s *Shared) soleCopy(v *sharedconfig.View) bool {
	head, servers := v.Head(), v.Trust.Servers()
	return head.Alone && head.Author == s.host.Config().Name && len(servers) > 1 && !slices.ContainsFunc(s.replica.Statuses(), func(m sharedconfig.Status) bool {
		return slices.Contains(servers, m.Name) && (m.Head == head.ID || !m.Tried)
	})
}
