package diagnosis

import (
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
)

// finding is a problem before reduce has removed the duplicates.
type finding struct {
	api.Problem
	own    bool      // only the responding node knows it
	raised bool      // it is an alarm of the responding node, not derived from the state of the cluster
	cause  api.Cause // of the protection verdict that the finding reports, or could be the reason for
	holder string    // the node whose instance the finding reports as not confirmed
	effect string    // introduces the text of a finding that explains this one
}

// found returns a finding with the default severity and advice of its kind.
func found(code alarm.Code, about api.Subject, text string) finding {
	kind := alarm.Of(code)
	return finding{Problem: api.Problem{
		Code: code, Severity: kind.Severity, Subject: about.Title(), About: about, Text: text,
		Advice: kind.AdviceFor(about.Service, about.RouterID.String()),
	}}
}

func (f finding) rated(s api.Severity) finding {
	f.Severity = s
	return f
}

func (f finding) since(t time.Time) finding {
	f.Since = t
	return f
}

func (f finding) with(r remedy) finding {
	f.Advice = r.advice
	f.Action = r.action
	return f
}

// or adds an alternative to the advice, for the case that the condition describes.
func (f finding) or(condition string, a *api.Action) finding {
	f.Advice += "; " + condition + ": " + a.Command()
	f.Alternatives = append(f.Alternatives, a)
	return f
}

// absence marks a finding as the report that a member is absent, which makes it a possible cause of others.
func (f finding) absence(member string) finding {
	f.Absent = member
	return f
}

func (f finding) advise(text string) finding { return f.with(advise(text)) }

func (f finding) because(c api.Cause) finding {
	f.cause = c
	return f
}

func (f finding) local() finding {
	f.own = true
	return f
}

func aboutService(name string) api.Subject {
	return api.Subject{Kind: api.SubjectService, Service: name}
}

func aboutInstance(svc *api.Service, i *api.Instance) api.Subject {
	return api.Subject{Kind: api.SubjectService, Service: svc.Name, Node: i.Title(), RouterID: i.RouterID}
}

func aboutUnit(u *api.Unit) api.Subject {
	if u.Group {
		return api.Subject{Kind: api.SubjectGroup, Group: u.Name}
	}
	return aboutService(u.Name)
}

func aboutNode(n *api.Node) api.Subject {
	return api.Subject{Kind: api.SubjectNode, Node: n.Title(), RouterID: n.RouterID}
}
