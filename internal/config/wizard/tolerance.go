package wizard

import (
	"context"
	"fmt"
	"io"
	"time"

	"srr/internal/base/tolerance"
	"srr/internal/config"
	"srr/internal/doctor/frrcheck"
)

// formerProposal is what release 1.1 proposed on every virtual machine.
const formerProposal = 3 * time.Second

// maxTolerance is the limit of the key.
const maxTolerance = 2 * time.Minute

func parseTolerance(text string) (time.Duration, error) {
	t, err := time.ParseDuration(text)
	if err != nil || t < 0 || t > maxTolerance || t%time.Millisecond != 0 {
		return 0, fmt.Errorf("%q is not a duration of at most %s, such as 3s; 0 means none", config.Clip(text), config.DurationText(maxTolerance))
	}
	return t, nil
}

func toleranceProblem(text string) error {
	_, err := parseTolerance(text)
	return err
}

// proposeTolerance returns the value for a virtual machine. Only a new cluster is free to choose: a node without peers,
// or with certificates, may belong to one whose nodes have accepted the former proposal.
func (d *draft) proposeTolerance(ctx context.Context) time.Duration {
	if d.Peers == nil {
		return formerProposal
	}
	if d.caCluster != d.Cluster {
		return tolerance.Proposed
	}
	if replaced, err := config.Load(ctx, d.file, config.Source{}); err == nil && replaced.Cluster == d.Cluster {
		return replaced.Tolerance
	}
	return formerProposal
}

// askTolerance takes the flag, or proposes a tolerance on a virtual machine. A node that joins gets no proposal: it
// must have the value of the first node.
func (d *draft) askTolerance(ctx context.Context, q *prompter, o Options, env Env) (err error) {
	d.Virtual = env.Virtual
	answer := o.Tolerance
	if answer == "" {
		if !env.Virtual || o.Join != "" {
			return nil
		}
		fmt.Fprintln(env.Out, "This host is a virtual machine, which snapshots and live migration pause. A stall that is\n"+
			"shorter than the tolerance stops and moves nothing, but a failover takes that much longer.")
	}
	proposal := config.DurationText(d.proposeTolerance(ctx))
	if err := q.ask(&answer, "Tolerance, 0 for none", proposal, toleranceProblem); err != nil {
		return err
	}
	d.Tolerance, err = parseTolerance(answer)
	if err != nil || d.Tolerance == 0 {
		return err
	}
	if o.Yes && o.Tolerance == "" {
		fmt.Fprintf(env.Out, "Using a tolerance of %s. Every node needs the same value; --tolerance sets another, or 0 for none.\n", answer)
	}
	if d.OSPF() {
		fmt.Fprintln(env.Out, timerAdvice(d.Tolerance))
	}
	return nil
}

// timerAdvice says what a tolerance requires of the routers' timers.
func timerAdvice(stall time.Duration) string {
	const defaultSlack = 30 * time.Second // OSPF's default dead interval, less one hello interval
	if stall < defaultSlack {
		return "OSPF's default timers fit this tolerance. If you use shorter ones or BFD, srrctl doctor checks them."
	}
	hello, dead := frrcheck.OSPFIntervals(stall)
	return fmt.Sprintf("This tolerance needs other OSPF timers on the hosts and their routers, such as a hello interval\n"+
		"of %d s and a dead interval of %d s. srrctl doctor checks them, and those of BFD.", hello, dead)
}

// reportKeptTolerance warns if the flag, which Run has validated, contradicts a file that is kept.
func reportKeptTolerance(c *config.Config, o Options, out io.Writer) {
	if asked, err := parseTolerance(o.Tolerance); err == nil && asked != c.Tolerance {
		fmt.Fprintf(out, "The file is kept, so --tolerance is ignored: set tolerance: %s in it, and restart srrd. Every node needs the same value.\n", o.Tolerance)
	}
}
