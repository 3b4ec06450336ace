package cli

import (
	"cmp"
	"strings"
	"time"

	"srr/internal/api"
	"srr/internal/status/diagnosis"
)

// printFollower prints the follower of a mirrored disk, if it has one.
func (p *printer) printFollower(s *api.Snapshot, m *api.Mirror) {
	f := m.Follower
	if f == nil {
		return
	}
	p.heading("Follower")
	state := diagnosis.FollowerBadge(f)
	p.table(
		head("HOST", "STATE", "LAST POINT", "BACKLOG"),
		[]cell{text(cmp.Or(f.Host, "unknown")), rated(state.Level, state.Label), text(cmp.Or(p.moment(f.LastPoint, s.At), "none")), text(f.Backlog())},
	)
	if cause := f.Cause(); cause != "" {
		p.line(text("Why: " + cause))
	}
	if findings := f.Findings(); findings != "" {
		p.line(text("Verification: " + findings))
	}
	if f.State == api.FollowerTokenUnused {
		p.line(text("The token expires " + p.moment(f.TokenExpires, s.At) + "."))
	}
	p.line(in(faint, "A point every "+short(time.Duration(f.EverySeconds)*time.Second)+"; late after "+short(time.Duration(f.MaxAgeSeconds)*time.Second)+"."))
	if !m.Holder && !f.LastPoint.IsZero() {
		p.line(in(faint, "As last heard from the primary. The follower may have a newer point."))
	}
}

// followerSummary is the line of a follower in the status.
func followerSummary(s *api.Snapshot, f *api.Follower) cell {
	state := diagnosis.FollowerBadge(f)
	facts := []string{strings.TrimSpace(f.Host + " " + state.Label)}
	if !f.LastPoint.IsZero() {
		facts = append(facts, "last point "+age(f.LastPoint, s.At)+" ago")
	}
	if backlog := f.Backlog(); backlog != "" {
		facts = append(facts, backlog)
	}
	if f.CorrectedBytes > 0 {
		facts = append(facts, api.ByteSize(f.CorrectedBytes)+" corrected by the last verification")
	}
	return rated(state.Level, strings.Join(facts, ", "))
}
