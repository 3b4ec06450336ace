package quorum

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"srr/internal/api"
	"srr/internal/lease"
)

// recover replaces the voters after the loss of a majority, if the operator has confirmed which ones are lost.
func (l *leases) recover(now time.Duration, self string, c *api.VoterChange) (members []lease.Member, err error) {
	args := c.Voters
	if len(args) == 0 {
		args = []string{self}
	}
	present := l.manager.Voters()
	for _, arg := range args {
		m, err := parseVoter(arg, present.Listed(), l.candidates)
		if err != nil {
			return nil, err
		}
		members = append(members, m)
	}
	longest := time.Duration(cmp.Or(c.LongestLeaseSeconds, lease.MaxLength.Seconds()) * float64(time.Second))
	if longest < lease.MinLength || longest > lease.MaxLength {
		return nil, fmt.Errorf("%s is not a valid lease time: the range is %s to %s", longest, lease.MinLength, lease.MaxLength)
	}
	if longest < l.timing.Length {
		return nil, &api.Refusal{
			Rule: "voters", Text: fmt.Sprintf("the longest lease is not %s: the lease of this node is %s", longest, l.timing.Length),
			Advice: fmt.Sprintf("--longest-lease %s, or more if any node, including the lost ones, is configured with a longer lease", l.timing.Length),
		}
	}
	lost, err := l.manager.CheckRecovery(now, members)
	if err != nil {
		return nil, err
	}
	if err := checkNewStorage(l.host.Config().Config, members); err != nil {
		return nil, err
	}
	if phrase := confirmationPhrase(lost); c.Confirmed != phrase {
		return nil, confirmationRequired(phrase, members, longest)
	}
	return members, l.manager.Recover(now, members, longest)
}

// confirmationPhrase returns the phrase with which an operator confirms the loss.
func confirmationPhrase(lost []lease.Member) string {
	if len(lost) == 1 {
		return lost[0].Node + " is lost for ever"
	}
	return strings.Join(names(lost), ", ") + " are lost for ever"
}

func confirmationRequired(phrase string, members []lease.Member, longest time.Duration) error {
	wait := (longest + longest/20 + time.Second - 1).Truncate(time.Second)
	return &api.Refusal{
		Rule: "recovery", Phrase: phrase,
		Text: "this removes the voters that do not respond, and SRR cannot verify that they are lost",
		List: []string{
			"if they are only partitioned, strict services run on both sides (split brain) until the partition heals",
			"state that only they stored is lost: a mirrored disk does not start until you choose the replica to use",
			"the voters will be: " + strings.Join(names(members), ", "),
			fmt.Sprintf("strict services start after %s, when any lease that only the lost voters know about has expired", wait),
		},
		Advice: fmt.Sprintf("if it is true: --confirm %q", phrase),
	}
}
