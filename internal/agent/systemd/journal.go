package systemd

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"srr/internal/agent"
	"srr/internal/agent/process"
	"srr/internal/base/cgroup"
	"srr/internal/service"
)

const (
	journalLines  = 30
	journalTime   = 3 * time.Second
	lastLinesTime = 500 * time.Millisecond // a recovery waits for them
	maxJournal    = 64 << 10               // the same as for any output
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
	args := []string{"--no-hostname", "--output=short-iso", "--lines=" + strconv.Itoa(journalLines)}
	for _, unit := range units {
		args = append(args, "--unit="+unit)
	}
	out, err := journalctl(ctx, args...)
	if err != nil {
		out = fmt.Appendf(out, "read the journal of %s: %v; see journalctl -u %[1]s\n", units[0], err)
	}
	return out[max(0, len(out)-maxJournal):]
}

// lastLines returns ": " and the last two lines that the processes of the unit's invocation have logged, or "". Many
// programs print the cause, and then that they give up.
func lastLines(ctx context.Context, s state) string {
	if s.invocation == "" {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, lastLinesTime)
	defer cancel()
	out, err := journalctl(ctx, "--output=cat", "--lines=2", "_SYSTEMD_INVOCATION_ID="+s.invocation)
	if err == nil && len(out) == 0 && s.restarts > 0 { // Restart= has replaced the invocation that failed
		out, err = journalctl(ctx, "--output=cat", "--lines=2", "--boot", "_SYSTEMD_UNIT="+s.id)
	}
	return asSuffix(out, err)
}

// lastLinesOfStop is lastLines after a failed cleanup, which no failover waits for. A busy journald reads the output of
// a short command only after the invocation has ended, and then knows just its unit.
func lastLinesOfStop(ctx context.Context, s state) string {
	ctx, cancel := context.WithTimeout(ctx, journalTime)
	defer cancel()
	_, _ = journalctl(ctx, "--sync") // the lines may be there anyway
	since := fmt.Sprintf("--since=@%d", time.Now().Add(s.activeSince-monotonic()).Unix())
	// Without --reverse, some versions print the first lines after that time.
	out, err := journalctl(ctx, "--output=cat", "--reverse", "--lines=2", since, "_SYSTEMD_UNIT="+s.id)
	last, previous, _ := bytes.Cut(out, []byte("\n"))
	return asSuffix(slices.Concat(previous, last), err)
}

func asSuffix(lines []byte, err error) string {
	text := process.OneLine(strings.ReplaceAll(strings.TrimSpace(string(lines)), "\n", "; "))
	if err != nil || text == "" {
		return ""
	}
	return ": " + text
}

func journalctl(ctx context.Context, args ...string) ([]byte, error) {
	var out bytes.Buffer
	cmd := process.Query(ctx, "journalctl", append([]string{"--no-pager", "--quiet"}, args...)...)
	cmd.Env = process.BaseEnv("")
	cmd.Stdout = &out
	cmd.Stderr = &out
	err := cgroup.Start(cmd)
	if err == nil {
		err = cmd.Wait()
	}
	return out.Bytes(), err
}
