package ocf

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"srr/internal/agent"
	"srr/internal/agent/process"
	"srr/internal/service"
)

// Code is the exit code of an action (OCF 1.1, "Exit Status Codes").
type Code int

// The codes.
const (
	NoCode           Code = -1 // the action did not run, or not to its end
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

// running reports whether monitor says so.
func (c Code) running() bool {
	return c == Success || c == RunningPromoted || c == Degraded || c == DegradedPromoted
}

// hard reports whether trying again on this node cannot help.
func (c Code) hard() bool { return c >= ErrArgs && c <= ErrConfigured }

// Answer is what an action has come to.
type Answer struct {
	Action string
	Code   Code
	// Raw is as of any program. Its Text is the exit reason, else the last line of stderr, without
	// the values of parameters.
	Raw service.Result
}

// result is the answer for the core; good: the code is one that the action should give.
func (a Answer) result(good bool) service.Result {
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

// text is the answer in one line.
func (a Answer) text() string {
	if a.Code == NoCode {
		return process.OneLine(a.Action + ": " + a.Raw.Text)
	}
	text := a.Action + " says " + a.Code.String()
	if reason := a.Raw.Text; reason != "" && reason != fmt.Sprintf("exit status %d", a.Code) {
		text += ": " + reason
	}
	return process.OneLine(text)
}

// act calls one action, with more variables (NAME=VALUE) if there are any. Its caller has the turn.
// The primitive of the request says where its output is kept and what becomes of processes that it
// leaves: those of Start are the service's, and Stop ends them.
func (a *Agent) act(ctx context.Context, action string, req agent.Request, more ...string) Answer {
	answer := Answer{Action: action, Code: NoCode}
	err := a.look.Check(ctx, req.Timeout)
	if err == nil {
		err = os.MkdirAll(StateDir, 0o755)
	}
	if err != nil {
		answer.Raw = process.CannotRun(err)
		return answer
	}
	answer.Raw = a.Service.Call(ctx, process.Command{
		Argv: []string{a.path, action}, Dir: "/", Env: slices.Concat(a.environment(action, req), a.roles, more), Digest: a.reason,
	}, req)
	if o := answer.Raw.Outcome; o == service.OK || o == service.Failure {
		answer.Code = Code(answer.Raw.Code)
	}
	return answer
}

const reasonPrefix = "ocf-exit-reason:"

// reason is the last exit reason, if the agent has given one, else all that it has said.
func (a *Agent) reason(stderr string) string {
	if i := strings.LastIndex("\n"+stderr, "\n"+reasonPrefix); i >= 0 {
		line, _, _ := strings.Cut(a.hide.Replace(stderr[i+len(reasonPrefix):]), "\n")
		return line
	}
	return a.hide.Replace(stderr)
}

// environment is what the standard demands. Without HA_LOGFACILITY and HA_LOGFILE, agents log to stderr.
func (n Name) environment(instance string) []string {
	provider, kind := n.parts()
	return []string{
		"OCF_ROOT=" + Root, "OCF_RA_VERSION_MAJOR=1", "OCF_RA_VERSION_MINOR=1",
		"OCF_RESOURCE_INSTANCE=" + instance, "OCF_RESOURCE_PROVIDER=" + provider, "OCF_RESOURCE_TYPE=" + kind,
		"OCF_EXIT_REASON_PREFIX=" + reasonPrefix, "HA_RSCTMP=" + StateDir, "HA_debug=0",
	}
}

// environment adds the parameters, and those of Pacemaker that agents rely on: a monitor with
// the interval 0 is a probe, and a stop turns to force shortly before its time-out.
func (a *Agent) environment(action string, req agent.Request) []string {
	env := a.name.environment(a.Name())
	for _, pair := range a.parameters.Pairs() {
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
