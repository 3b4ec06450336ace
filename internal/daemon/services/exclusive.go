package services

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"time"

	"srr/internal/agent"
	"srr/internal/config"
	"srr/internal/health"
	"srr/internal/service"
)

// exclusive wraps the agent of a service that must not run on two nodes at once: a resource, or a service that is
// released only after a verified stop. The absence of processes proves little if `start` has delegated the work,
// for example to a container engine: while the engine is down, `docker stop` fails, the script masks that with
// "|| true", and the container keeps running. So a stop is not verified while the health check reports up.
//
// A check that always reports up proves nothing, so it counts only if it has reported down before a start in this
// boot. That is unknown for a service that an earlier version has started, and for a check that has changed since.
type exclusive struct {
	agent.Agent
	resource bool
	check    health.Check
	checkID  string        // identifies the check; see checkID
	timeout  time.Duration // of the check
	marker   string        // path of a file with the ID of the check that has reported down before a start
}

// calibrateTimeout bounds how long calibrate delays a start.
const calibrateTimeout = 500 * time.Millisecond

// Call implements agent.Agent.
func (x *exclusive) Call(ctx context.Context, req agent.Request) service.Result {
	if req.Primitive == service.Start {
		x.calibrate(ctx)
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

// hasProcesses reports whether the exit of the service's processes proves that it has stopped. For a resource it does
// not: its processes may be incidental.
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

// agentsToCall returns the agents, wrapped in exclusive where that applies.
func agentsToCall(services []config.Service, agents agentSet, checks checkerSet, runDir string) map[string]agent.Agent {
	called := maps.Clone(agents.byName)
	for i := range services {
		s := &services[i]
		check := checks.byName[s.Name]
		if check == nil || !mayContradict(s) || !s.Agent.Traits().Scripts {
			continue
		}
		called[s.Name] = &exclusive{
			Agent: agents.byName[s.Name], resource: s.Resource(), check: check, checkID: checkID(s), timeout: s.Check.Timeout,
			marker: filepath.Join(runDir, s.Name, "down-before-start"),
		}
	}
	return called
}

// mayContradict reports whether the check of a service can refute a stop. For a service with addresses, network checks
// cannot: another program that listens on the wildcard address may respond. A leader check says nothing about a stop.
func mayContradict(s *config.Service) bool {
	own := s.Check.Kind == config.CheckPrimitive || s.Check.Kind == config.CheckCommand
	return !s.Leader && !s.Ranked && (s.Resource() || s.Release == service.ReleaseVerified && own)
}

// checkID identifies the check of a service, regardless of its timing and thresholds.
func checkID(s *config.Service) string {
	c := s.Check
	c.Interval, c.Timeout, c.Fall, c.Rise = 0, 0, 0, 0
	return fmt.Sprintf("%+v %s%s", c, &s.Agent, s.Agent.NodeText())
}

// calibrate runs the check before a start, when it should report down, and records that it did.
func (x *exclusive) calibrate(ctx context.Context) {
	if x.calibrated() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, calibrateTimeout)
	defer cancel()
	if found := x.check.Check(ctx); found.Health == service.Down && ctx.Err() == nil {
		_ = os.WriteFile(x.marker, []byte(x.checkID), 0o600)
	}
}

// calibrated reports whether this check has reported down before a start.
func (x *exclusive) calibrated() bool {
	says, err := os.ReadFile(x.marker)
	return err == nil && string(says) == x.checkID
}

// contradicts reports whether the check finds the service still up. An unknown result does not count: the check's
// program may be on the disk that was just unmounted.
func (x *exclusive) contradicts(ctx context.Context) (up bool, text string) {
	if !x.calibrated() {
		return false, ""
	}
	ctx, cancel := context.WithTimeout(ctx, x.timeout)
	defer cancel()
	found := x.check.Check(ctx)
	return found.Health == service.Up, "the service was stopped, but its health check still reports up: " + found.Text
}
