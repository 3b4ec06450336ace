package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"srr/internal/api"
)

func (a *app) survives() *cobra.Command {
	all := false
	cmd := &cobra.Command{
		Use: "survives [--all]", Short: "Find the single failures that the cluster would not survive",
		Long: `Judges the loss of each node and each voter from the evidence that srrctl status shows:
what a node runs must be protected, and the other holders of strict services must keep
their quorum. Where evidence is missing or stale, the answer is unknown.

With OSPF it also simulates every single failure, as what-if does: of each node, router,
link and network in the link-state database, and of each running service. A simulated
failover counts only if the service is protected.

The cluster survives a failure if every service that was running runs again. The real
cluster is not affected. The command prints the failures that are not known to be
survived (with --all, every failure), and the services that only one node can run.

The exit code is 5 if a failure is not survived or the answer is unknown, unless it is
unknown only because a node has just started or runs an older version.`,
		Example: `  srrctl survives
  srrctl survives --all
  srrctl survives -o json | jq -r '.failures[] | select(.survived | not) | .line'`,
		Args: args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			s, err := a.client.Survives(cmd.Context())
			if err != nil {
				return err
			}
			if a.format == formatJSON {
				err = writeJSON(a.Out, s, "  ")
			} else {
				a.print.printSurvives(&s, all)
			}
			if err == nil && s.Degraded() {
				err = errDegraded
			}
			return err
		},
	}
	cmd.Flags().BoolVar(&all, "all", false, "also print the failures that are survived")
	return cmd
}

func (p *printer) printSurvives(s *api.Survives, all bool) {
	score := in(green, fmt.Sprintf("survives %d of %d", s.Survived, s.Total))
	if s.Unknown > 0 {
		score = in(yellow, fmt.Sprintf("survives %d of %d, %d unknown", s.Survived, s.Total, s.Unknown))
	}
	if s.Survived+s.Unknown < s.Total {
		score.style = red
	}
	p.line(append([]cell{score}, text(describeOnlyNodes(s.Only)))...)
	if s.EvidenceOnly {
		p.line(text("These are the losses of nodes and voters. Routers and links are simulated only with OSPF."))
	}
	if s.Incomplete {
		p.line(in(yellow, "The time ran out before all failures were simulated."))
	}
	if len(s.Differences) > 0 {
		p.line(in(red, "The simulated cluster differs from the real one: do not rely on the score."))
		p.list("Differences before the simulation began", s.Differences)
	}
	p.printFailures(s, all)
	p.list("Assumed", s.Assumptions)
}

// describeOnlyNodes lists the first few units that only one node can run.
func describeOnlyNodes(list []api.OnlyNode) string {
	const some = 3
	var b strings.Builder
	for _, o := range list[:min(some, len(list))] {
		fmt.Fprintf(&b, "; %s is the only node that can run %s", o.Node, o.Unit)
	}
	if n := len(list) - some; n > 0 {
		fmt.Fprintf(&b, "; and so on for %s", others(n))
	}
	return b.String()
}

func (p *printer) printFailures(s *api.Survives, all bool) {
	rows := [][]cell{head("FAILURE", "SURVIVED", "MOVED", "GAP", "LOST")}
	for i := range s.Failures {
		f := &s.Failures[i]
		if f.Survived && !all {
			continue
		}
		verdict := in(green, "yes")
		if f.Undecided() {
			verdict = in(yellow, "unknown")
		} else if !f.Survived {
			verdict = in(red, "no")
		}
		rows = append(rows, []cell{in(bold, f.Line), verdict, textf("%d", f.Moved), text(took(f.GapSeconds)), text(losses(f))})
	}
	if len(rows) > 1 {
		fmt.Fprintln(p.w)
		p.table(rows...)
	}
}

func losses(f *api.Failed) string {
	var list []string
	for _, l := range f.Lost {
		list = append(list, l.Unit+": "+l.Why)
	}
	for _, l := range f.Unknown {
		list = append(list, l.Unit+" (unknown): "+l.Why)
	}
	if f.Error != "" {
		list = append(list, f.Error)
	}
	return strings.Join(list, "; ")
}
