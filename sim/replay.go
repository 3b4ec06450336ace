package sim

import (
	"context"
	"fmt"
	"time"

	"srr/sim/host"
	"srr/sim/property"
	"srr/sim/script"
)

// afterScript is how long a script's cluster goes on after its last command.
const afterScript = 2 * time.Minute

// Replay runs a script, printed from a plan or written by hand, with readable output. It reports whether all safety
// properties held.
func (b Batch) Replay(ctx context.Context, text string) (bool, error) {
	out := b.Out
	steps, err := script.ParseSteps(text)
	if err != nil {
		return false, err
	}
	watch := property.New(b.Display)
	w := script.New(0, func(e *host.Effect) {
		fmt.Fprintln(out, e)
		watch.See(e)
	})
	w.SetAudit(b.Audit)
	tell := func(text string) { say(out, w, text) }
	w.Replies = func(line, reply string) { tell("  " + line + ": " + reply) }
	w.Steps = func(s script.Step) { tell("> " + s.Text) }
	watch.Begin(w)
	end := afterScript
	if len(steps) > 0 {
		end += steps[len(steps)-1].At
	}
	if err := w.Run(steps, end, func() bool { return watch.Failed() || ctx.Err() != nil }); err != nil {
		return false, err
	}
	for _, v := range watch.Violations {
		tell("! " + v.String())
	}
	return !watch.Failed() && ctx.Err() == nil, nil
}
