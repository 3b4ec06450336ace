package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/lease"
)

// electorate changes who votes.
type electorate struct{ d *Daemon }

// ChangeVoters implements apiserver.QuorumAdmin.
func (e electorate) ChangeVoters(ctx context.Context, c api.VoterChange) (reply api.Reply, err error) {
	l := e.d.leases
	if l == nil {
		return reply, errors.New("this node has no quorum configured")
	}
	done := make(chan voted, 1)
	late := l.do(ctx, func(now time.Duration) {
		var members []lease.Member
		before := l.holdings.Voters()
		if c.Recover {
			members, err = l.recover(now, e.d.cfg.Name, &c)
		} else if members, err = nextVoters(&before, l.file, &c); err == nil {
			err = l.holdings.Change(now, members)
		}
		if err == nil {
			l.council.errands = append(l.council.errands, l.awaitVoters(before, members, done))
		}
	})
	if late != nil {
		return reply, late
	}
	if err != nil {
		return reply, refusedVoters(err)
	}
	select {
	case v := <-done:
		reply.Text = "the voters are now: " + strings.Join(names(v.Members), ", ")
		if lines := otherVoters(l.file, &v.Set, e.d.opt.Config); lines != nil && v.err == nil {
			reply.Warnings = []string{"update quorum.voters on all nodes to match; it defines only the initial voters: " + lines[0]}
		}
		return reply, v.err
	case <-ctx.Done():
		return reply, errors.New("the change is still in progress; srrctl quorum shows what it is waiting for")
	}
}

// voted is how a change of the voters has ended, and who votes then.
type voted struct {
	lease.Set
	err error
}

func refusedVoters(err error) error {
	if _, ok := errors.AsType[*api.Refusal](err); ok {
		return err
	}
	return &api.Refusal{Rule: "voters", Text: err.Error(), Advice: "srrctl quorum shows who votes"}
}

// names are those of voters, sorted.
func names(members []lease.Member) (all []string) {
	for _, m := range members {
		all = append(all, m.Node)
	}
	slices.Sort(all)
	return all
}

// nextVoters are those that an operator names. Who stays keeps its state; who is to replace itself
// has none, and is asked for it.
func nextVoters(now *lease.Set, file []lease.Member, c *api.VoterChange) ([]lease.Member, error) {
	if now.Version == 0 {
		return nil, &api.Refusal{
			Rule: "voters", Text: "the quorum has not formed yet: it forms when all voters in quorum.voters respond and have the same list",
			Advice: "srrctl quorum shows what is missing; change quorum.voters in the configuration files",
		}
	}
	if c.Old == "" {
		var next []lease.Member
		for _, word := range c.Voters {
			m, err := voterOf(word, now.Members, file)
			if err != nil {
				return nil, err
			}
			next = append(next, m)
		}
		return next, nil
	}
	i := indexOf(now.Members, c.Old)
	if i < 0 {
		return nil, fmt.Errorf("%s is not a voter; the voters are %s", c.Old, strings.Join(names(now.Members), ", "))
	}
	m, err := voterOf(c.New, now.Members, file)
	if err != nil {
		return nil, err
	}
	if k := indexOf(now.Members, m.Node); k >= 0 && k != i {
		return nil, fmt.Errorf("%s votes already", m.Node)
	}
	m.StorageID = lease.StorageID{}
	next := slices.Clone(now.Members)
	next[i] = m
	return next, nil
}

func indexOf(members []lease.Member, node string) int {
	return slices.IndexFunc(members, func(m lease.Member) bool { return m.Node == node })
}

// voterOf is NODE, whose address is known, or NODE=ADDRESS.
func voterOf(word string, voters, file []lease.Member) (lease.Member, error) {
	node, text, given := strings.Cut(word, "=")
	if given {
		a, err := config.ParseVoter(text)
		if err != nil {
			return lease.Member{}, fmt.Errorf("%s: %w", word, err)
		}
		if i := indexOf(voters, node); i >= 0 && voters[i].Address == a {
			return voters[i], nil
		}
		return lease.Member{Node: node, Address: a}, nil
	}
	for _, known := range [][]lease.Member{voters, file} {
		if i := indexOf(known, node); i >= 0 {
			return known[i], nil
		}
	}
	return lease.Member{}, fmt.Errorf("the address of %s is not known: specify %s=ADDRESS", node, cmp.Or(node, "NODE"))
}

// awaitVoters looks after each step whether a change is done, or was given up.
func (l *leases) awaitVoters(before lease.Set, want []lease.Member, done chan<- voted) func(time.Duration) bool {
	waits := ""
	return func(time.Duration) bool {
		set := l.holdings.Voters()
		problem, changing := l.holdings.Changing()
		waits = cmp.Or(problem, waits)
		switch {
		case set.Version > before.Version && slices.Equal(names(set.Members), names(want)):
			done <- voted{set, nil}
		case set.Version > before.Version:
			done <- voted{set, &api.Refusal{Rule: "voters", Text: "the voters were changed concurrently and are now " + strings.Join(names(set.Members), ", "), Advice: "srrctl quorum; then try again"}}
		case !changing:
			done <- voted{set, l.gaveUp(waits)}
		default:
			return false
		}
		return true
	}
}

// gaveUp says what a change has waited for in vain.
func (l *leases) gaveUp(waits string) error {
	if waits == "" {
		var silent []string
		for _, a := range l.holdings.VoterStatuses() {
			if !a.Responding || a.StorageLost {
				silent = append(silent, a.Node)
			}
		}
		return &api.Refusal{
			Rule: "voters", Text: "no majority of the current voters has agreed; no answer from: " + strings.Join(silent, ", "),
			Advice: "srrctl quorum says why they do not answer",
		}
	}
	for _, node := range strings.FieldsFunc(strings.TrimPrefix(waits, "no answer from "), func(r rune) bool { return r == ',' || r == ' ' }) {
		if fault := l.carrier.Fault(node); fault != nil {
			waits += fmt.Sprintf(" (%s)", fault)
		}
	}
	return &api.Refusal{
		Rule: "voters", Text: waits + "; nothing was changed",
		Advice: "srrd must be running on that node, be listed as a voter in its own configuration file, and have a certificate of this cluster: srrctl join, " +
			"with a token from srrctl token NODE",
	}
}
