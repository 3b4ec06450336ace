package cli

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"srr/internal/api"
	"srr/internal/service"
	"srr/internal/status/diagnosis"
)

func (a *app) explain() *cobra.Command {
	return &cobra.Command{
		Use: "explain SERVICE|GROUP", Short: "Explain the placement of a service or group",
		Long: `Ranks the nodes for a service or group, best first, with the rule that decides between
each pair. It also shows why a node is not eligible, every rule that blocks or stops the
service on this node (the deciding one first), what the service is waiting for, and what
would change the placement. For an anycast service, it shows instead why each node
serves or does not.`,
		Example: `  srrctl explain web
  srrctl explain group/shop        where a service has the same name`,
		Args:              args("SERVICE|GROUP"),
		ValidArgsFunction: a.completeUnits,
		RunE: func(cmd *cobra.Command, given []string) error {
			e, err := a.client.Explain(cmd.Context(), given[0])
			if err != nil {
				return err
			}
			if a.format == formatJSON {
				return writeJSON(a.Out, e, "  ")
			}
			if e.Alone != "" { // only the snapshot tells whether the node has quorum
				if s, err := a.client.Snapshot(cmd.Context()); err == nil {
					e.Alone = diagnosis.Alone(&s)
				}
			}
			a.print.printExplain(&e)
			return nil
		},
	}
}

func (p *printer) printExplain(e *api.Explain) {
	name := e.Unit
	if e.Group {
		name = "group " + name
	}
	p.printIsolation(e.Node, e.Alone)
	p.line(in(bold, name), text(" "+strings.TrimPrefix(e.Verdict, name+" ")))
	p.list("It avoids the nodes of", e.Avoids)
	if e.Anycast != nil {
		p.heading("Nodes, as " + e.Node + " sees them")
		p.printAnycast(e.Anycast)
	} else {
		p.heading("Candidates, best first, as " + e.Node + " ranks them")
	}
	for i := range e.Candidates {
		p.printCandidate(i+1, &e.Candidates[i])
	}
	p.list("Rules against running it on "+e.Node+", the deciding one first", e.Objections)
	p.list(e.BlockingTitle(), e.Blocking)
	p.list("What would change it", e.Changes)
}

func (p *printer) printCandidate(rank int, c *api.Candidate) {
	name := c.Node
	if name == "" {
		name = c.RouterID.String()
	}
	state := service.StateWords(c.State)
	if c.Holds && state != "" {
		state += ", holds it"
	}
	mark := in(green, "may run it")
	switch why := strings.Join(c.WhyNot, "; "); {
	case !c.Eligible:
		mark = in(red, "may not: "+why)
	case why != "":
		mark = in(green, "may run it, but "+why)
	}
	p.line(textf("%2d. %s  ", rank, name), rated(diagnosis.StateLevel(c.State), state), text(strings.Repeat(" ", min(1, len(state))*2)), mark)
	if len(c.Facts) > 0 {
		p.line(in(faint, "      "+strings.Join(c.Facts, ", ")))
	}
	if c.Rule != "" {
		p.line(textf("      ahead of the next by the rule %s", joinRule(c)))
	}
}

func joinRule(c *api.Candidate) string {
	if c.Comparison == "" {
		return strconv.Quote(c.Rule)
	}
	return fmt.Sprintf("%q (%s)", c.Rule, c.Comparison)
}

func (p *printer) list(title string, items []string) {
	if len(items) == 0 {
		return
	}
	p.heading(title)
	for _, s := range items {
		p.line(text("  - " + s))
	}
}
