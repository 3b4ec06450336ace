package services

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"time"

	"srr/internal/agent"
	"srr/internal/checking"
	"srr/internal/config"
	"srr/internal/service"
)

// exclusive is the agent of what no two nodes may run at once, together with its own check: of
// a resource, and of what else is released only when its stop is verified. That no process is
// left proves little where `start` had somebody else do the work, such as a container engine:
// while that is away, `docker stop` fails, the script says "|| true", and the work goes on. So
// no stop is verified while the check says up.
//
// A check that says up whatever happens proves nothing. That is found out before the first
// start in each boot; of what an earlier version has started it is not known, nor of a check
// that has been changed since.
type exclusive struct {
	agent.Agent
	resource bool
	check    checking.Check
	says     string        // which check it is
	timeout  time.Duration // of the check
	tells    string        // a file that says which check has said down before a start
}

// tellsWait is how long a start may wait for that.
const tellsWait = 500 * time.Millisecond

// Call implements agent.Agent.
func (x *exclusive) Call(ctx context.Context, req agent.Request) service.Result {
	if req.Primitive == service.Start {
		x.examine(ctx)
	}
	proof := req.Primitive == service.Stop && x.hasProcesses(ctx)
	res := x.Agent.Call(ctx, req)
	if req.Primitive == service.Stop && res.Verified && !proof {
		if up, text := x.contradicts(ctx); up {
			res.Verified, res.Text = false, text
		}
	}
	return res
}

// Kill implements agent.Agent.
func (x *exclusive) Kill(ctx context.Context) bool {
	proof := x.hasProcesses(ctx)
	if !x.Agent.Kill(ctx) {
		return false
	}
	if proof {
		return true
	}
	up, _ := x.contradicts(ctx)
	return !up
}

// hasProcesses reports whether the end of its processes is the end of the service. A resource
// may have some beside what it does.
func (x *exclusive) hasProcesses(ctx context.Context) bool {
	if x.resource {
		return false
	}
	found, err := x.Probe(ctx)
	return err == nil && found.Running
}

// Outputs implements agent.Printer.
func (x *exclusive) Outputs() []agent.Output {
	if p, ok := x.Agent.(agent.Printer); ok {
		return p.Outputs()
	}
	return nil
}

// agentsToCall returns the agents as they are called.
func agentsToCall(services []config.Service, agents agentSet, checks checkerSet, runDir string) map[string]agent.Agent {
	called := maps.Clone(agents.byName)
	for i := range services {
		s := &services[i]
		check := checks.byName[s.Name]
		if check == nil || !mayContradict(s) || !s.Agent.Traits().Scripts {
			continue
		}
		called[s.Name] = &exclusive{
			Agent: agents.byName[s.Name], resource: s.Resource(), check: check, says: whichCheck(s), timeout: s.Check.Timeout,
			tells: filepath.Join(runDir, s.Name, "down-before-start"),
		}
	}
	return called
}

// mayContradict: at its address somebody else may answer who listens at all of them, so only
// the own check of a service that has one is asked. Whether a node is the leader says nothing of that.
func mayContradict(s *config.Service) bool {
	own := s.Check.Kind == config.CheckPrimitive || s.Check.Kind == config.CheckCommand
	return !s.Leader && !s.Ranked && (s.Resource() || s.Release == service.ReleaseVerified && own)
}

// whichCheck tells a check from others, however often it is asked.
func whichCheck(s *config.Service) string {
	c := s.Check
	c.Interval, c.Timeout, c.Fall, c.Rise = 0, 0, 0, 0
	return fmt.Sprintf("%+v %s", c, &s.Agent)
}

// examine asks the check while there is nothing that could be up.
func (x *exclusive) examine(ctx context.Context) {
	if x.examined() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, tellsWait)
	defer cancel()
	if found := x.check.Check(ctx); found.Health == service.Down && ctx.Err() == nil {
		_ = os.WriteFile(x.tells, []byte(x.says), 0o600)
	}
}

// examined reports whether this check has said down before a start.
func (x *exclusive) examined() bool {
	says, err := os.ReadFile(x.tells)
	return err == nil && string(says) == x.says
}

// contradicts asks whether the service is still there. Who cannot tell does not say so:
// the check may be on the disk that was just unmounted.
func (x *exclusive) contradicts(ctx context.Context) (up bool, text string) {
	if !x.examined() {
		return false, ""
	}
	ctx, cancel := context.WithTimeout(ctx, x.timeout)
	defer cancel()
	found := x.check.Check(ctx)
	return found.Health == service.Up, "the service was stopped, but its health check still reports up: " + found.Text
}
