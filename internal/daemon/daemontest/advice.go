package daemontest

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/status/diagnosis"
)

const (
	// adviceTime is how long the advice of status may take to lead to green.
	adviceTime = 3 * time.Minute
	// adviceInterval is how long the operator waits before each command.
	adviceInterval = 15 * time.Second
)

// followAdvice runs the commands that status advises, one at a time, until all servers are green and all services served.
func (p *player) followAdvice() {
	for began := time.Now(); p.judge.verdict() == nil; {
		at := slices.IndexFunc(p.servers, func(m *member) bool { _, code := m.status(); return code != 0 })
		if at < 0 && p.judge.servesAll() {
			p.judge.checkHooksAtRest()
			p.judge.noteRecovery()
			return
		}
		m := p.servers[max(at, 0)]
		desk := p.desk(m)
		if time.Since(began) > adviceTime {
			output, _ := m.status()
			p.judge.report(AdviceFails, "", fmt.Sprintf("status on %s after %s, want green:\n%s", m.name, adviceTime, output))
			p.isStuck = true
			return
		}
		p.wait(adviceInterval)
		p.obey(desk)
	}
}

// desk returns the server at which the operator works. In a shared cluster that is always the first, whichever has the problem.
func (p *player) desk(troubled *member) *member {
	if p.Shared {
		return p.servers[0]
	}
	return troubled
}

// obey runs the remedy of the worst problem that has a command.
func (p *player) obey(m *member) {
	s, err := m.API.Snapshot(p.T.Context())
	if err != nil {
		return
	}
	problems := diagnosis.Problems(&s)
	at := slices.IndexFunc(problems, func(problem api.Problem) bool { return problem.Action != nil })
	if at < 0 {
		p.forgetRoute(&s, problems)
		return
	}
	action := problems[at].Action
	args := strings.Fields(action.Change().CommandLine())
	for _, n := range s.Nodes {
		switch {
		case n.RouterID != action.On:
		case p.Shared:
			args = append([]string{"--on", n.Name}, args...)
		default:
			m = p.resolve(n.Name)
		}
	}
	p.logf("on %s, as advised: srrctl %s", m.name, strings.Join(args, " "))
	p.judge.beginRepair()
	output, code := m.Srrctl(args...)
	if code != 0 && strings.Contains(output, "--yes") {
		output, code = m.Srrctl(append(args, "--yes")...)
	}
	p.logf("exit code %d: %s", code, strings.TrimSpace(output))
}

// forgetRoute follows docs/alarms.md#gateway: "If you have removed the route from all nodes on purpose, `systemctl restart
// srrd` ends the warning."
func (p *player) forgetRoute(s *api.Snapshot, problems []api.Problem) {
	at := slices.IndexFunc(problems, func(problem api.Problem) bool { return problem.Code == alarm.Gateway })
	if at < 0 || !p.judge.haveSeveralLostTheirRoutes() {
		return
	}
	p.inject([]string{"upgrade", s.NodeTitle(problems[at].About.RouterID)})
}

// haveSeveralLostTheirRoutes reports whether two servers have had a default route, which none has now.
func (j *judge) haveSeveralLostTheirRoutes() bool {
	defer j.lock()()
	hadRoute := func(m *member) bool {
		return j.anyStep(func(s *step) bool { return s.is("temporary-route") && s.hits(m) })
	}
	return j.anyServer(func(m *member) bool { return hadRoute(m) && j.anyOther(m, hadRoute) })
}
