package services

import (
	"sync"
	"time"

	"srr/internal/agent"
	"srr/internal/api"
	"srr/internal/service"
	"srr/sim/whatif"
)

// results keeps the outcome of the last call of each action, for operators. The runner's goroutines write it, and the
// API's read it.
type results struct {
	mu   sync.Mutex
	last map[outcomeKey]agent.Event
}

type outcomeKey struct {
	service   string
	primitive string
}

func (o *results) keep(e agent.Event) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.last == nil {
		o.last = map[outcomeKey]agent.Event{}
	}
	o.last[outcomeKey{e.Service, e.Primitive.String()}] = e
}

// complete adds the outcome of the call to an output.
func (o *results) complete(v *api.Output) {
	o.mu.Lock()
	defer o.mu.Unlock()
	e, ok := o.last[outcomeKey{v.Service, v.Primitive}]
	if !ok {
		return
	}
	v.TookSeconds = e.Took.Seconds()
	v.Outcome, v.Code, v.Text = e.Result.Outcome.String(), e.Result.Code, e.Result.Text
}

// took returns the duration of the last call of each action, if that succeeded.
func (o *results) took() map[whatif.Call]time.Duration {
	o.mu.Lock()
	defer o.mu.Unlock()
	out := make(map[whatif.Call]time.Duration, len(o.last))
	for k, e := range o.last {
		if e.Result.Outcome == service.OK {
			out[whatif.Call{Service: k.service, Primitive: e.Primitive}] = e.Took
		}
	}
	return out
}
