package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"srr/internal/api"
)

func (a *app) quorum() *cobra.Command {
	cmd := &cobra.Command{
		Use: "quorum [set|replace|recover]", Short: "Who votes on strict services, and who holds their leases",
		Long: `Strict services run only with a lease that a majority of the voters grants. This
asks each voter now, and gives it a second to answer, on a witness two. It shows
whether each answers this node and since when, how long that takes, and what its loss
would stop; then who holds the lease of each strict service or group, until when if
nobody renews it, or what this node waits for. Only the holder, and who waits for it,
know until when.

The exit code is 5 if a voter does not count, if none are in force yet, or on a
witness that does not vote.`,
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
			if err == nil && (q.Set == 0 || q.Answering() < len(q.Voters) || idleWitness(&q)) {
				err = errDegraded
			}
			return err
		},
	}
	cmd.AddCommand(a.quorumSet(), a.quorumReplace(), a.quorumRecover())
	return cmd
}

const howVotersChange = `A voter that is new is NODE=ADDRESS; the address may be left out if quorum.voters in
this node's file has it. Port 8444 is meant unless ADDRESS has another one. srrd must
run there, with a certificate of this cluster and the same quorum.voters.

It may be given on any server, not on a witness. It needs a majority of the present
voters, and an answer of each new one. It waits until that is done; after 30 s it gives
up, changes nothing, and says what it has waited for. What runs is not interrupted.
Write the new voters into the files, too: a file only names the first ones.`

func (a *app) quorumReplace() *cobra.Command {
	return &cobra.Command{
		Use: "replace OLD NEW", Short: "Replace a voter, also a dead one",
		Long: `Takes the vote from OLD and gives it to NEW. A node that has lost its state is a new
voter, whatever its name is: "replace pi pi" lets it in again.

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
		Use: "set NODE[=ADDRESS]...", Short: "Name all voters, so that three become five, or five three",
		Long:    "Makes these nodes the voters, and nobody else: 3, 5 or 7.\n\n" + howVotersChange,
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
		Use: "recover [NODE[=ADDRESS]...]", Short: "Go on after a majority of the voters was lost for ever",
		Long: `Makes these nodes the voters: those that are left, and new ones, together 1, 3, 5 or 7.
Without names this node votes alone, until "srrctl quorum set" adds others. Nobody
needs to agree, so it is for voters that will never come back: while a majority is
left, or will be switched on again, use "replace".

If the lost voters are only cut off, they go on without this side, and strict services
run twice until the network is whole. So this says first whom it takes for lost, and
wants that typed back; scripts give the same words with --confirm.

Before anything strict starts, the longest lease must have ended that a lost voter may
have granted. That is 5 min 15 s, or less if you know the longest quorum.lease in the
files of all nodes: --longest-lease.

Lost voters that are switched on after all are told, and help nobody. Afterwards write
the new voters into the files; where "srrctl quorum" still shows the old ones, "srrctl
detach" has srrd read them.`,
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
	cmd.Flags().StringVar(&c.Confirmed, "confirm", "", "`WORDS` that say who is lost, as this command asks for them")
	cmd.Flags().DurationVar(&longest, "longest-lease", 5*time.Minute, "longest quorum.lease in the files of all nodes")
	return cmd
}

func (a *app) changeVoters(cmd *cobra.Command, c api.VoterChange) error {
	c.OnBehalf = a.onBehalf()
	reply, err := a.client.ChangeVoters(cmd.Context(), c)
	if err != nil && cmd.Context().Err() != nil {
		return fmt.Errorf("interrupted; the change goes on, and srrctl quorum shows what became of it")
	}
	if err != nil {
		return err
	}
	return a.answer(reply)
}

// idleWitness reports whether the answer is that of a witness which is not one of the voters.
func idleWitness(q *api.Quorum) bool {
	return q.Witness && !slices.ContainsFunc(q.Voters, func(v api.Voter) bool { return v.Self })
}

func (p *printer) printQuorum(q *api.Quorum, now time.Time) {
	if idleWitness(q) {
		p.line(in(yellow, q.Node+" does not vote"), text(": it was replaced, or has not been let in yet"))
	}
	head1 := in(green, fmt.Sprintf("%d of %d voters answer %s", q.Answering(), len(q.Voters), q.Node))
	switch {
	case q.Answering() <= len(q.Voters)/2, q.Set == 0:
		head1.style = red
	case q.Answering() < len(q.Voters):
		head1.style = yellow
	}
	p.line(head1, text(": "+q.Loss))
	if q.Set == 0 {
		p.line(in(yellow, "No voters are in force yet: those in the files form the quorum when all of them answer and have the same list."))
	}
	if q.Changing != "" {
		p.line(in(yellow, "A change of the voters is under way and waits for: "), text(q.Changing))
	}
	for _, d := range q.Differs {
		p.line(in(yellow, "The file differs: "), text(d))
	}
	fmt.Fprintln(p.w)
	rows := [][]cell{head("VOTER", "ADDRESS", "ANSWERS", "FOR", "ROUND TRIP", "ITS LOSS STOPS", "WHY NOT")}
	stops := "nothing"
	if len(q.Leases) == 0 && q.Answering() <= len(q.Voters)/2+1 { // a witness knows no service by name
		stops = "strict services"
	}
	for i := range q.Voters {
		rows = append(rows, voterRow(&q.Voters[i], stops, now))
	}
	p.table(rows...)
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

// voterRow says stops of a voter that names no service.
func voterRow(v *api.Voter, stops string, now time.Time) []cell {
	name, answers := v.Name, in(green, "yes")
	if v.Self {
		name += " *"
	}
	if len(v.Stops) > 0 {
		stops = strings.Join(v.Stops, ", ")
	}
	if v.Fault != "" {
		answers, stops = in(red, "no"), ""
	}
	return []cell{text(name), text(v.Address), answers, text(age(v.Since, now)), text(took(v.RoundTripSeconds)), text(stops), text(v.Fault)}
}
