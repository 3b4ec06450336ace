package daemontest

import (
	"fmt"
	"slices"
	"time"

	"srr/internal/api"
	"srr/internal/status/diagnosis"
)

// agreeWithin is how long connected servers may differ. An alarm is published when it has lasted for some seconds.
const agreeWithin = 20 * time.Second

// agreement checks that the servers that hear each other report the same worst severity. Only its caller uses it.
type agreement struct {
	agreedAt time.Time
}

// check returns how the servers differ, once they have for too long.
func (a *agreement) check(j *judge) (differences string) {
	var worst []api.Severity
	for _, m := range j.site.servers {
		snap, err := m.API.Snapshot(j.site.T.Context())
		isDown := func(n api.Node) bool { return n.State != api.NodeUp }
		if err != nil || diagnosis.Blind(&snap) || slices.ContainsFunc(snap.Nodes, isDown) {
			worst = nil
			break
		}
		first := api.Problem{Severity: api.Notice}
		if problems := diagnosis.Problems(&snap); len(problems) > 0 {
			first = problems[0]
		}
		worst = append(worst, first.Severity)
		differences += fmt.Sprintf("\n%s: %s: %s: %s [%s]", m.name, first.Severity, first.Subject, first.Text, first.Code)
	}
	if len(slices.Compact(worst)) <= 1 || a.agreedAt.IsZero() {
		a.agreedAt = time.Now()
	}
	if time.Since(a.agreedAt) <= agreeWithin {
		return ""
	}
	return differences
}
