package systemd

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"srr/internal/agent"
	"srr/internal/agent/process"
	"srr/internal/base/cgroup"
	"srr/internal/service"
)

const (
	journalLines = 30
	journalTime  = 3 * time.Second
	maxJournal   = 64 << 10 // the same as for any output
)

// noteCall notes a call that the unit's journal explains: one that has failed, and any restart, which is a
// recovery as a rule.
func (a *Agent) noteCall(p service.Primitive, res service.Result) {
	job := p == service.Start || p == service.Reload || p == service.Stop
	if p == service.Restart || job && res.Outcome != service.OK {
		a.markFailure(p)
	}
}

// markFailure makes Outputs show the journal as the output of a primitive.
func (a *Agent) markFailure(p service.Primitive) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.lastFailure = agent.Output{Primitive: p, At: time.Now()}
}

// Outputs returns the last status and, after a failure, the end of the unit's journal. That is read only
// now, so that no failover waits for it.
func (a *Agent) Outputs() (all []agent.Output) {
	a.mu.Lock()
	status, lastFailure, units := a.status, a.lastFailure, append([]string{a.unit}, a.known...)
	a.mu.Unlock()
	if status.Stdout != nil {
		all = append(all, status)
	}
	if !lastFailure.At.IsZero() {
		lastFailure.Stdout = journal(units)
		all = append(all, lastFailure)
	}
	slices.SortFunc(all, func(a, b agent.Output) int { return b.At.Compare(a.At) })
	return all
}

// journal returns the last lines of the units, or why it cannot.
func journal(units []string) []byte {
	ctx, cancel := context.WithTimeout(context.Background(), journalTime)
	defer cancel()
	args := []string{"--no-pager", "--quiet", "--no-hostname", "--output=short-iso", "--lines=" + strconv.Itoa(journalLines)}
	for _, unit := range units {
		args = append(args, "--unit="+unit)
	}
	var out bytes.Buffer
	cmd := process.Query(ctx, "journalctl", args...)
	cmd.Env, cmd.Stdout, cmd.Stderr = process.BaseEnv(""), &out, &out
	err := cgroup.Start(cmd)
	if err == nil {
		err = cmd.Wait()
	}
	if err != nil {
		fmt.Fprintf(&out, "read the journal of %s: %v; see journalctl -u %[1]s\n", units[0], err)
	}
	return out.Bytes()[max(0, out.Len()-maxJournal):]
}
