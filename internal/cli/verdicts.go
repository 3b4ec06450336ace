package cli

import (
	"fmt"
	"strings"
	"time"

	"srr/internal/api"
)

var answerStyle = map[api.Answer]style{api.AnswerYes: green, api.AnswerNo: red, api.AnswerUnknown: yellow}

// servedCell is the short form of whether a service is served.
func servedCell(v *api.Verdict, now time.Time) cell {
	c := verdictCell(v, now)
	if v != nil && v.Cause == api.CauseNotAnnounced {
		c.text = "no, without its address"
	}
	return c
}

// protectedCell is the short form of whether a service is protected.
func protectedCell(v *api.Verdict, now time.Time) cell {
	c := verdictCell(v, now)
	if v.Yes() {
		c.text = "by " + v.Node
	}
	return c
}

// verdictCell shows an answer with its cause. v is nil in the response of an older srrd.
func verdictCell(v *api.Verdict, now time.Time) cell {
	if v == nil {
		return in(yellow, string(api.AnswerUnknown))
	}
	c := in(answerStyle[v.Answer], string(v.Answer))
	switch {
	case v.Answer == api.AnswerNotApplicable:
		c.text = string(v.Cause)
	case v.Cause != "" && v.Cause != api.CauseNotRunning:
		c.text += ", " + string(v.Cause)
	}
	if v.Answer == api.AnswerUnknown && !v.ConfirmedAt.IsZero() {
		c.text += " (" + age(v.ConfirmedAt, now) + " old)"
	}
	return c
}

// printVerdict prints the long form. yes is the detail of a positive verdict.
func (p *printer) printVerdict(name, yes string, v *api.Verdict, now time.Time) {
	label := in(faint, fmt.Sprintf("%-12s", name))
	if v == nil {
		p.line(label, in(yellow, string(api.AnswerUnknown)), text(": this srrd is an older version, which does not verify it"))
		return
	}
	why := v.Reason
	if v.Yes() {
		why = yes
	}
	if !v.ConfirmedAt.IsZero() {
		why += "; confirmed at " + p.moment(v.ConfirmedAt, now)
	}
	p.line(label, in(answerStyle[v.Answer], string(v.Answer)), text(": "+why))
}

// printRedundancy has a line for the quorum, and one for each mirrored disk.
func (p *printer) printRedundancy(s *api.Snapshot) {
	q := s.Quorum
	if q == nil {
		return
	}
	p.heading("Quorum")
	var voters []string
	for i := range q.Voters {
		v := &q.Voters[i]
		name := v.Name
		if s.IsWitness(v) {
			name = "witness " + name
		}
		voters = append(voters, joinFact(name, v.Fault))
	}
	count := in(green, fmt.Sprintf("%d of %d voters count", q.Healthy(), len(q.Voters)))
	switch {
	case q.Healthy() <= len(q.Voters)/2, q.Set == 0:
		count.style = red
	case q.Healthy() < len(q.Voters):
		count.style = yellow
	}
	p.line(count, text(" ("+strings.Join(voters, ", ")+"); "+q.Loss))
	p.printFencing(q.Fencing)
	for i := range s.Services {
		if m := s.Services[i].Mirror; m != nil {
			p.line(text("Replicas of "+s.Services[i].Name+": "), replicasCell(m))
		}
	}
}

func replicasCell(m *api.Mirror) cell {
	switch {
	case m.Unheard:
		return in(yellow, "unknown, no majority of the voters has answered")
	case len(m.Copies) == 0:
		return in(yellow, "none recorded")
	}
	var all []string
	for i := range m.Copies {
		all = append(all, m.Copies[i].Node+" "+m.Copies[i].Summary())
	}
	c := in(green, m.Marks()+" "+strings.Join(all, ", "))
	if m.Good() < len(m.Copies) {
		c.style = yellow
	}
	return c
}
