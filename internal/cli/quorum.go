package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"srr/internal/api"
	"srr/internal/status/diagnosis"
)

func (a *app) quorum() *cobra.Command {
	cmd := &cobra.Command{
		Use: "quorum [set|replace|recover]", Short: "Show the voters and the leases of strict services",
		Long: `A strict service runs only with a lease granted by a majority of the voters. This
command queries each voter, and waits one second for its response (two when run on a
witness). For each voter it shows whether and since when it responds, its response time,
and what its loss would stop. For each strict service or group it shows the lease holder
and when the lease expires unless renewed, or what this node is waiting for. Only the
holder and nodes waiting for the lease know its expiry.

The exit code is 5 if a voter does not count toward the quorum, if the quorum has not
formed yet, or if this node is a witness that does not vote or has an alarm. A voter that
cannot write does not count. On a witness, the command also shows the alarms.

A storage witness counts only on recent evidence that both servers can use it. The first
line says when one of them continues alone.`,
		Example: `  srrctl quorum
  srrctl quorum -o json | jq -r '.voters[] | select(.fault) | .name'`,
		Args: args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			q, err := a.client.Quorum(cmd.Context())
			if err != nil {
				return err
			}
			if a.format == formatJSON {
				err = writeJSON(a.Out, q, "  ")
			} else {
				a.print.printQuorum(&q, a.Now())
			}
			if err == nil && (q.Set == 0 || q.Healthy() < len(q.Voters) || idleWitness(&q) || len(q.Alarms) > 0) {
				err = errDegraded
			}
			return err
		},
	}
	cmd.AddCommand(a.declared("quorum")...)
	return cmd
}

// idleWitness reports whether the response comes from a witness that is not one of the voters.
func idleWitness(q *api.Quorum) bool {
	return q.Witness && !slices.ContainsFunc(q.Voters, func(v api.Voter) bool { return v.Self })
}

func (p *printer) printQuorum(q *api.Quorum, now time.Time) {
	if idleWitness(q) {
		p.line(in(yellow, q.Node+" does not vote"), text(": it was replaced, or has not been admitted yet"))
	}
	head1 := rated(diagnosis.QuorumBadge(q).Level, fmt.Sprintf("%d of %d voters answer %s", q.Healthy(), len(q.Voters), q.Node))
	switch {
	case q.Storage() != nil && q.Healthy() < len(q.Voters): // a server can answer and not count
		head1.text = fmt.Sprintf("%d of %d voters count for %s", q.Healthy(), len(q.Voters), q.Node)
	case q.Responding() > q.Healthy():
		head1.text += " and can write"
	}
	p.line(head1, text(": "+q.Loss))
	if q.Set == 0 {
		p.line(in(yellow, "The quorum has not formed yet: it forms when all configured voters respond and have the same voter list."))
	}
	if q.Changing != "" {
		p.line(in(yellow, "A change of the voters is under way and waits for: "), text(q.Changing))
	}
	for i := range q.Alarms {
		a := &q.Alarms[i]
		p.line(in(severityStyle[a.Severity], "Alarm "+a.Code+": "), text(joinFact(a.Text, a.Advice)))
	}
	if w := q.Watchdog; w != nil {
		p.line(text("Watchdog: " + w.Summary()))
	}
	for _, d := range q.Differs {
		p.line(in(yellow, "The file differs: "), text(d))
	}
	fmt.Fprintln(p.w)
	rows := [][]cell{head("VOTER", "ADDRESS", "ANSWERS", "FOR", "ROUND TRIP", "ITS LOSS STOPS", "WHY NOT")}
	for i := range q.Voters {
		stops := "nothing"
		if len(q.Leases) == 0 && q.Needs(&q.Voters[i]) { // a witness knows no service by name
			stops = "strict services"
		}
		rows = append(rows, voterRow(&q.Voters[i], stops, now))
	}
	p.table(rows...)
	if len(q.Fencing) > 0 {
		p.heading("Fencing")
		p.printFenceDevices(q.Fencing, now)
	}
	if len(q.Leases) == 0 {
		return
	}
	p.heading("Leases")
	rows = [][]cell{head("SERVICE", "HOLDER", "ENDS IN", "WAITS FOR")}
	for _, l := range q.Leases {
		holder, left := in(green, l.Holder), ""
		switch {
		case l.Holder != "":
		case q.Set > 0 && !q.Reached:
			holder = in(yellow, "not known")
		default:
			holder = in(yellow, "nobody")
		}
		if !l.Until.IsZero() {
			left = fmt.Sprintf("%d s", max(0, (l.Until.Sub(now)+time.Second-1)/time.Second))
		}
		rows = append(rows, []cell{text(l.Unit), holder, text(left), text(l.Waits)})
	}
	p.table(rows...)
}

// voterRow returns the table row of a voter. stops is shown if the voter lists no services.
func voterRow(v *api.Voter, stops string, now time.Time) []cell {
	name, answers := v.Name, "yes"
	if v.Self {
		name += " *"
	}
	if len(v.Stops) > 0 {
		stops = strings.Join(v.Stops, ", ")
	}
	if v.Fault != "" {
		stops = ""
	}
	if !v.Responds() {
		answers = "no"
	}
	return []cell{
		text(name), text(cmp.Or(v.Address, v.Device)), rated(diagnosis.VoterLevel(v), answers), text(age(v.Since, now)),
		text(took(v.RoundTripSeconds)), text(stops), text(v.Fault),
	}
}
