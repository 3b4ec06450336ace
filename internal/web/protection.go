package web

import (
	"slices"

	"srr/internal/api"
	"srr/internal/api/command"
)

// verdictClass colors a verdict. Only a yes is green; v is nil if an older srrd has answered.
func verdictClass(v *api.Verdict) string {
	switch {
	case v.Yes():
		return "ok"
	case v.Green():
		return "off"
	case v == nil, v.Severity() == api.Notice:
		return "note"
	}
	return "warn"
}

// servedClass is red for an outage.
func servedClass(v *api.Verdict) string {
	class := verdictClass(v)
	if class == "warn" && v.Answer == api.AnswerNo {
		return "bad"
	}
	return class
}

// withVerdicts is the class of a service's row: that of its placement, or of a verdict that is worse.
func withVerdicts(class string, svc *api.Service) string {
	if class != "ok" {
		return class
	}
	for _, c := range []string{servedClass(svc.Served), verdictClass(svc.Protected)} {
		if rowOrder[c] < rowOrder[class] {
			class = c
		}
	}
	return class
}

// PreflightClass colors the result of the preflight.
func (v instanceView) PreflightClass() string {
	switch p := v.Preflight; {
	case p == nil, !v.Offered(), p.Result == api.PreflightPending, p.Result == api.PreflightPassed && v.Stale:
		return "note"
	case p.Result == api.PreflightPassed:
		return "ok"
	case p.Result == api.PreflightFailed:
		return "bad"
	}
	return "warn"
}

// viewOf does not call a standby ready that could not take over.
func viewOf(svc *api.Service, i *api.Instance) instanceView {
	v := instanceView{Instance: i, Class: stateClass(i), Word: i.Word(), Path: instancePath(svc.Name, i), Stale: stale(svc, i)}
	if n := svc.Anycast.On(i.RouterID); n != nil {
		if v.Word = string(n.State); v.Class == "ok" && !n.Serves() {
			v.Class = "warn"
		}
	}
	switch p := i.Preflight; {
	case v.Class != "ready":
	case i.Has(api.FlagOutOfDate):
		v.Class, v.Word = "warn", flagTerms[api.FlagOutOfDate]
	case p != nil && (p.Result == api.PreflightFailed || p.Result == api.PreflightOverdue):
		v.Class, v.Word = "warn", "preflight "+p.Result
	}
	return v
}

// stale reports whether the health and the preflight of an instance are only its last known ones.
func stale(svc *api.Service, i *api.Instance) bool {
	about := func(v *api.Verdict) bool { return v != nil && v.Cause == api.CauseStale && v.Node == i.Title() }
	return !i.LastKnown.IsZero() || about(svc.Served) || about(svc.Protected)
}

// healthView is the health of an instance. The time of the latest check is known only for a local one: the
// record of another node has that of the check before its last change.
type healthView struct {
	*api.Instance
	Local, Stale bool
}

func healthOf(svc *api.Service, i *api.Instance, local bool) healthView {
	return healthView{i, local, stale(svc, i)}
}

// quorumView is the quorum with the commands that the user may give.
type quorumView struct {
	*api.Quorum
	Class, Word string
	Rows        []voterRow
	Verbs       []verbLink
}

type voterRow struct {
	*api.Voter
	Witness bool // it is no server of the cluster
}

// quorumOf is nil if no voters are configured.
func quorumOf(v *visit) *quorumView {
	q := v.snap.Quorum
	if q == nil {
		return nil
	}
	out := &quorumView{Quorum: q, Class: "ok", Word: "healthy", Verbs: offered(v, command.ForQuorum, command.Target{})}
	switch {
	case q.Set == 0:
		out.Class, out.Word = "bad", "not formed"
	case !q.Reached, q.Healthy() <= len(q.Voters)/2:
		out.Class, out.Word = "bad", "lost"
	case q.Healthy() < max(len(q.Voters), 3): // fewer than three survive no failure
		out.Class, out.Word = "warn", "degraded"
	}
	for i := range q.Voters {
		out.Rows = append(out.Rows, voterRow{&q.Voters[i], v.snap.IsWitness(&q.Voters[i])})
	}
	return out
}

// diskView is a mirrored disk with the commands that the user may give.
type diskView struct {
	*api.Mirror
	Name, Path string
	Class      string
	Replicas   []replicaRow
	Verbs      []verbLink
}

type replicaRow struct {
	*api.MirrorCopy
	Class, Word string
	Primary     bool
	Resync      bool // its progress is known
	Percent     int
}

var replicaWords = map[string]struct{ class, word string }{
	api.CopyGood: {"ok", "up to date"}, api.CopyCatchingUp: {"busy", "resyncing"},
}

// diskOf is nil if the service is no mirrored disk of the answering node.
func diskOf(v *visit, svc *api.Service) *diskView {
	m := svc.Mirror
	if m == nil {
		return nil
	}
	d := &diskView{Mirror: m, Name: svc.Name, Path: "/services/" + svc.Name + "/" + v.snap.RouterID.String(), Class: "ok", Verbs: offered(v, command.ForDisk, command.Target{Service: svc})}
	if len(m.Copies) == 0 || m.Good() < len(m.Copies) || m.Differences() != "" {
		d.Class = "warn"
	}
	for i := range m.Copies {
		c := &m.Copies[i]
		row := replicaRow{MirrorCopy: c, Class: "warn", Word: c.State}
		if w, ok := replicaWords[c.State]; ok {
			row.Class, row.Word = w.class, w.word
		}
		if c.Unconfirmed {
			row.Class, row.Word = "warn", "unknown: its node is unreachable"
		}
		row.Primary = slices.ContainsFunc(svc.Running(), func(i *api.Instance) bool { return i.Node == c.Node })
		if row.Resync = c.State == api.CopyCatchingUp && c.ToCopyBytes > 0; row.Resync {
			row.Percent = api.Percent(c.CopiedBytes, c.ToCopyBytes)
		}
		d.Replicas = append(d.Replicas, row)
	}
	return d
}
