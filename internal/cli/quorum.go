package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"srr/internal/api"
	"srr/internal/api/diagnosis"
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
cannot write does not count. On a witness, the command also shows the alarms.`,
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
	cmd.AddCommand(a.quorumSet(), a.quorumReplace(), a.quorumRecover())
	return cmd
}

const howVotersChange = `Give a new voter as NODE=ADDRESS. The address is optional if this node's quorum.voters
has it, and the default port is 8444. srrd must be running on the new voter, with a
certificate of this cluster and the same quorum.voters.

Run the command on any server, but not on a witness. It needs a majority of the current
voters and a response from each new one. It waits up to 30 s; after that it changes
nothing and reports what it was waiting for. Running services are not interrupted. Also
update quorum.voters in the configuration files, although that key only sets the initial
voters.`

func (a *app) quorumReplace() *cobra.Command {
	return &cobra.Command{
		Use: "replace OLD NEW", Short: "Replace a voter, even one that has failed",
		Long: `Replaces the voter OLD with NEW. A node that has lost its state counts as a new voter,
even under the same name: "replace pi pi" admits it again.

` + howVotersChange,
		Example: `  srrctl quorum replace pi pi2=192.0.2.11
  srrctl quorum replace pi pi         after it got a new disk`,
		Args: args("OLD", "NEW"),
		RunE: func(cmd *cobra.Command, given []string) error {
			return a.changeVoters(cmd, api.VoterChange{Old: given[0], New: given[1]})
		},
	}
}

func (a *app) quorumSet() *cobra.Command {
	return &cobra.Command{
		Use: "set NODE[=ADDRESS]...", Short: "Set the list of voters, for example to go from three to five",
		Long:    "Makes exactly these 3, 5 or 7 nodes the voters.\n\n" + howVotersChange,
		Example: `  srrctl quorum set n1 n2 pi n4=10.0.0.4 n5=10.0.0.5`,
		Args:    cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, given []string) error {
			return a.changeVoters(cmd, api.VoterChange{Voters: given})
		},
	}
}

func (a *app) quorumRecover() *cobra.Command {
	c := api.VoterChange{Recover: true}
	var longest time.Duration
	cmd := &cobra.Command{
		Use: "recover [NODE[=ADDRESS]...]", Short: "Recover after the permanent loss of a majority of the voters",
		Long: `Forces a new list of 1, 3, 5 or 7 voters, made of surviving and new nodes. Without
arguments this node becomes the only voter, until "srrctl quorum set" adds others. No
majority has to agree, so use this command only if the lost voters will never return. If
a majority remains, or will be powered on again, use "replace".

If the lost voters are merely behind a network partition, they keep their own quorum,
and strict services run twice (split brain) until the partition heals. The command
therefore lists the voters that it considers lost, and asks you to type that list.
Scripts pass the same words with --confirm.

No strict service starts until the longest lease that a lost voter could have granted
has expired. That takes 5 min 15 s. To shorten the wait, pass the longest quorum.lease
of all nodes with --longest-lease.

A lost voter that returns is told of the recovery and grants no leases. Afterward,
unless the cluster is shared, update quorum.voters in the configuration files, and run
"srrctl reload-config" on each server.`,
		Example: `  srrctl quorum recover --longest-lease 10s
  srrctl quorum recover n1 n4=10.0.4.1 pi2=192.0.2.11
  srrctl quorum recover n1 n4 pi2 --confirm "n2, pi are lost for ever"`,
		RunE: func(cmd *cobra.Command, given []string) error {
			c.Voters, c.LongestLeaseSeconds = given, longest.Seconds()
			err := a.changeVoters(cmd, c)
			refusal, refused := errors.AsType[*api.Refusal](err)
			if !refused || refusal.Phrase == "" || c.Confirmed != "" || !a.InTerminal {
				return err
			}
			if !a.confirm(refusal) {
				return errors.New("not confirmed; nothing was done")
			}
			c.Confirmed = refusal.Phrase
			return a.changeVoters(cmd, c)
		},
	}
	cmd.Flags().StringVar(&c.Confirmed, "confirm", "", "the `WORDS` that name the lost voters, exactly as the prompt asks for them")
	cmd.Flags().DurationVar(&longest, "longest-lease", 5*time.Minute, "longest quorum.lease in the files of all nodes")
	return cmd
}

func (a *app) changeVoters(cmd *cobra.Command, c api.VoterChange) error {
	c.OnBehalf = a.onBehalf()
	reply, err := a.client.ChangeVoters(cmd.Context(), c)
	if err != nil && cmd.Context().Err() != nil {
		return fmt.Errorf("interrupted; the change continues, and srrctl quorum shows the result")
	}
	if err != nil {
		return err
	}
	return a.printReply(reply)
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
	if q.Responding() > q.Healthy() {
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
	stops := "nothing"
	if len(q.Leases) == 0 && q.Healthy() <= len(q.Voters)/2+1 { // a witness knows no service by name
		stops = "strict services"
	}
	for i := range q.Voters {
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
	if v.Fault != "" && !v.Unwritable {
		answers = "no"
	}
	return []cell{
		text(name), text(v.Address), rated(diagnosis.VoterLevel(v), answers), text(age(v.Since, now)),
		text(took(v.RoundTripSeconds)), text(stops), text(v.Fault),
	}
}
