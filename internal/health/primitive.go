package health

import (
	"context"
	"time"

	"srr/internal/agent"
	"srr/internal/service"
)

// Caller runs a primitive: every agent, and process.Bound for a command.
type Caller interface {
	Call(ctx context.Context, req agent.Request) service.Result
}

// Primitive runs the service's own `check`, or a command. A command is up with exit status 0, unknown with 75 or when
// it cannot be run, else down.
type Primitive struct {
	Caller  Caller
	Request func() agent.Request // built for each call: peers come and go
}

// Check calls the primitive, which is killed when ctx ends. The Caller enforces the timeout: only it knows whether the
// service did not answer or the check could not even start.
func (c *Primitive) Check(ctx context.Context) Result {
	req := c.Request()
	req.Primitive = service.Check
	req.Timeout = 24 * time.Hour
	if end, ok := ctx.Deadline(); ok {
		req.Timeout = max(time.Until(end), time.Millisecond)
	}
	call, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() {
		if ctx.Err() == context.Canceled {
			cancel()
		}
	})()
	res := c.Caller.Call(call, req)
	switch res.Outcome {
	case service.OK:
		return Upf("%s", res.Text)
	case service.Declined:
		return Result{Health: service.Standby, Text: oneLine(res.Text)}
	case service.NotFinished:
		return Unknownf("the check has no result yet")
	case service.CannotRun:
		return Unknownf("could not check: %s", res.Text)
	case service.TimedOut:
		return timedOutf("no answer in time")
	}
	return Downf("code %d: %s", res.Code, res.Text)
}
