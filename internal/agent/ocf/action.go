package ocf

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"srr/internal/agent"
	"srr/internal/agent/process"
	"srr/internal/service"
)

// Code is the exit code of an action (OCF 1.1, "Exit Status Codes").
type Code int

// The codes.
const (
	NoCode           Code = -1 // the action did not run, or did not finish
	Success          Code = 0
	ErrGeneric       Code = 1
	ErrArgs          Code = 2
	ErrUnimplemented Code = 3
	ErrPerm          Code = 4
	ErrInstalled     Code = 5
	ErrConfigured    Code = 6
	NotRunning       Code = 7
	RunningPromoted  Code = 8
	FailedPromoted   Code = 9
	Degraded         Code = 190
	DegradedPromoted Code = 191
)

var codeNames = map[Code]string{
	Success: "OCF_SUCCESS", ErrGeneric: "OCF_ERR_GENERIC", ErrArgs: "OCF_ERR_ARGS", ErrUnimplemented: "OCF_ERR_UNIMPLEMENTED",
	ErrPerm: "OCF_ERR_PERM", ErrInstalled: "OCF_ERR_INSTALLED", ErrConfigured: "OCF_ERR_CONFIGURED", NotRunning: "OCF_NOT_RUNNING",
	RunningPromoted: "OCF_RUNNING_PROMOTED", FailedPromoted: "OCF_FAILED_PROMOTED", Degraded: "OCF_DEGRADED", DegradedPromoted: "OCF_DEGRADED_PROMOTED",
}

func (c Code) String() string {
	if name := codeNames[c]; name != "" {
		return name
	}
	return fmt.Sprintf("exit code %d", int(c))
}

// running reports whether this exit code of monitor means that the resource runs.
func (c Code) running() bool {
	return c == Success || c == RunningPromoted || c == Degraded || c == DegradedPromoted
}

// hard reports whether trying again on this node cannot help.
func (c Code) hard() bool { return c >= ErrArgs && c <= ErrConfigured }

// ActionResult is the outcome of an action.
type ActionResult struct {
	Action string
	Code   Code
	// Raw is the result of the process. Its Text is the exit reason, else the last line of stderr, with parameter
	// values redacted.
	Raw service.Result
}

// result converts the outcome for the core. Good means that the code is an expected one for the action.
func (a ActionResult) result(good bool) service.Result {
	res := a.Raw
	switch {
	case a.Code == NoCode:
		res.Text = a.text()
	case a.Code == Success && good:
	case good:
		res = service.Result{Text: a.text()}
	default:
		res = process.Failure(max(int(a.Code), 1), a.text())
	}
	return res
}

// text describes the outcome in one line.
func (a ActionResult) text() string {
	if a.Code == NoCode {
		return process.OneLine(a.Action + ": " + a.Raw.Text)
	}
	text := a.Action + " says " + a.Code.String()
	if reason := a.Raw.Text; reason != "" && reason != fmt.Sprintf("exit status %d", a.Code) {
		text += ": " + reason
	}
	return process.OneLine(text)
}

// runAction calls one action, with optional extra variables (NAME=VALUE). The caller holds the lock. The request's
// primitive determines where the output is kept and what happens to leftover processes: those of Start belong to the
// service, and Stop ends them.
func (a *Agent) runAction(ctx context.Context, action string, req agent.Request, more ...string) ActionResult {
	res := ActionResult{Action: action, Code: NoCode}
	err := a.checker.Check(ctx, req.Timeout)
	if err == nil {
		err = os.MkdirAll(StateDir, 0o755)
	}
	if err != nil {
		res.Raw = process.CannotRun(err)
		return res
	}
	env := a.name.actionEnvironment(a.instance, a.parameters, action, req)
	res.Raw = a.Service.Call(ctx, process.Command{
		Argv: []string{a.path, action}, Dir: "/", Env: slices.Concat(env, a.roles, more), RewriteStderr: a.reason,
		NoGrace: action == "monitor" && req.Interval == 0,
	}, req)
	if o := res.Raw.Outcome; o == service.OK || o == service.Failure {
		res.Code = Code(res.Raw.Code)
	}
	return res
}

const reasonPrefix = "ocf-exit-reason:"

// reason returns the agent's last exit reason, or else all of stderr.
func (a *Agent) reason(stderr string) string {
	if i := strings.LastIndex("\n"+stderr, "\n"+reasonPrefix); i >= 0 {
		line, _, _ := strings.Cut(a.redactor.Replace(stderr[i+len(reasonPrefix):]), "\n")
		return line
	}
	return a.redactor.Replace(stderr)
}

// environment returns the variables that the standard requires. Without HA_LOGFACILITY and HA_LOGFILE, agents log to
// stderr.
func (n Name) environment(instance string) []string {
	provider, kind := n.parts()
	return []string{
		"OCF_ROOT=" + Root, "OCF_RA_VERSION_MAJOR=1", "OCF_RA_VERSION_MINOR=1",
		"OCF_RESOURCE_INSTANCE=" + instance, "OCF_RESOURCE_PROVIDER=" + provider, "OCF_RESOURCE_TYPE=" + kind,
		"OCF_EXIT_REASON_PREFIX=" + reasonPrefix, "HA_RSCTMP=" + StateDir, "HA_debug=0",
	}
}

// MonitorCommand returns the command of a health check for an instance that srrd does not run.
func (n Name) MonitorCommand(instance string, p Parameters, interval, timeout time.Duration) []string {
	env := n.actionEnvironment(instance, p, "monitor", agent.Request{Interval: interval, Timeout: timeout})
	return slices.Concat([]string{"/usr/bin/env"}, env, []string{n.Path(), "monitor"})
}

// actionEnvironment adds the parameters, and the Pacemaker variables that agents rely on: a monitor with interval 0 is a
// probe, and a stop escalates shortly before its timeout.
func (n Name) actionEnvironment(instance string, p Parameters, action string, req agent.Request) []string {
	env := n.environment(instance)
	for _, pair := range p.Pairs() {
		if strings.HasPrefix(pair, checkLevel+"=") {
			env = append(env, pair)
		}
		env = append(env, "OCF_RESKEY_"+pair)
	}
	return append(env,
		"OCF_RESKEY_CRM_meta_name="+action,
		fmt.Sprint("OCF_RESKEY_CRM_meta_timeout=", req.Timeout.Milliseconds()),
		fmt.Sprint("OCF_RESKEY_CRM_meta_interval=", req.Interval.Milliseconds()),
	)
}
