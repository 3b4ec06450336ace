package quorum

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

// ChangeVoters implements apiserver.QuorumAdmin.
func (q *Quorum) ChangeVoters(ctx context.Context, c api.VoterChange) (reply api.Reply, err error) {
	l := q.leases()
	if l == nil {
		return reply, errors.New("this node has no quorum configured")
	}
	change := &voterChange{leases: l}
	done, err := q.Begin(ctx, func(now time.Duration, m *lease.Manager) (_ Poll, err error) {
		change.before = m.Voters()
		if c.Recover {
			change.want, err = l.recover(now, q.host.Config().Name, &c)
		} else {
			change.want, err = nextVoters(&change.before, l.candidates, &c)
		}
		if err == nil && !c.Recover {
			err = m.Change(now, change.want)
		}
		if err != nil {
			return nil, refusedVoters(err)
		}
		return change.poll, nil
	})
	if err != nil {
		return reply, err
	}
	select {
	case <-done:
		reply.Text = "the voters are now: " + strings.Join(names(change.after.Members), ", ")
		if lines := q.fileDifferences(&change.after); lines != nil && change.err == nil {
			reply.Warnings = []string{"update quorum.voters on all nodes to match; it defines only the initial voters: " + lines[0]}
		}
		return reply, change.err
	case <-ctx.Done():
		return reply, errors.New("the change is still in progress; srrctl quorum shows what it is waiting for")
	}
}

func refusedVoters(err error) error {
	if _, ok := errors.AsType[*api.Refusal](err); ok {
		return err
	}
	return &api.Refusal{Rule: "voters", Text: err.Error(), Advice: "srrctl quorum shows who votes"}
}

// names returns the sorted names of voters.
func names(members []lease.Member) (all []string) {
	for _, m := range members {
		all = append(all, m.Node)
	}
	slices.Sort(all)
	return all
}

// nextVoters returns the voters that an operator has requested. A remaining voter keeps its storage ID. That of a
// replacement is cleared, even if it is the same node, so that it is queried anew.
func nextVoters(now *lease.Set, file []lease.Member, c *api.VoterChange) ([]lease.Member, error) {
	if now.Version == 0 {
		return nil, &api.Refusal{
			Rule: "voters", Text: "the quorum has not formed yet: it forms when all voters in quorum.voters respond and have the same list",
			Advice: "srrctl quorum shows what is missing; change quorum.voters in the configuration files",
		}
	}
	if c.Old == "" {
		var next []lease.Member
		for _, arg := range c.Voters {
			m, err := parseVoter(arg, now.Members, file)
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
	m, err := parseVoter(c.New, now.Members, file)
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

// candidates are the nodes whose vote address the configuration has.
func candidates(c *config.Config) (all []lease.Member) {
	for _, name := range c.VoteNodes() {
		at, _ := c.VoteAddress(name)
		all = append(all, lease.Member{Node: name, Address: at})
	}
	return all
}

func indexOf(members []lease.Member, node string) int {
	return slices.IndexFunc(members, func(m lease.Member) bool { return m.Node == node })
}

// parseVoter parses NODE=ADDRESS, or NODE if its address is known.
func parseVoter(arg string, voters, file []lease.Member) (lease.Member, error) {
	node, text, given := strings.Cut(arg, "=")
	if given {
		a, err := config.ParseVoter(text)
		if err != nil {
			return lease.Member{}, fmt.Errorf("%s: %w", arg, err)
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

// voterChange is a change of the voters in progress.
type voterChange struct {
	*leases
	before lease.Set
	want   []lease.Member
	awaits string   // what the change last waited for
	silent []string // the voters that had not responded then

	after lease.Set // the result
	err   error
}

func (c *voterChange) poll(now time.Duration) (done bool) {
	c.after = c.manager.Voters()
	awaits, changing := c.manager.Changing()
	if awaits != "" {
		c.awaits, c.silent = awaits, c.manager.SilentVoters()
	}
	switch changed := c.after.Version > c.before.Version; {
	case changed && slices.Equal(names(c.after.Members), names(c.want)):
	case changed:
		c.err = &api.Refusal{Rule: "voters", Text: "the voters were changed concurrently and are now " + strings.Join(names(c.after.Members), ", "), Advice: "srrctl quorum; then try again"}
	case !changing:
		c.err = c.timedOut(now)
	default:
		return false
	}
	return true
}

func (c *voterChange) timedOut(now time.Duration) error {
	if c.awaits == "" {
		var silent []string
		for _, v := range c.manager.VoterStatuses(now) {
			if !v.Responding || v.StorageLost {
				silent = append(silent, v.Node)
			}
		}
		return &api.Refusal{
			Rule: "voters", Text: "no majority of the current voters has agreed; no answer from: " + strings.Join(silent, ", "),
			Advice: "srrctl quorum says why they do not answer",
		}
	}
	text := c.awaits
	for _, node := range c.silent {
		if fault := c.client.Fault(node); fault != nil {
			text += fmt.Sprintf(" (%s)", fault)
		}
	}
	return &api.Refusal{
		Rule: "voters", Text: text + "; nothing was changed",
		Advice: "srrd must be running on that node, be listed as a voter in its own configuration file, and have a certificate of this cluster: srrctl join, " +
			"with a token from srrctl token NODE",
	}
}

// probeTimeout bounds a probe of the voters, which takes a second unless this node has stopped sending requests.
const probeTimeout = 5 * time.Second

// ProbeVoters implements apiserver.VoterProber.
func (q *Quorum) ProbeVoters(ctx context.Context) error {
	if q.leases() == nil {
		return nil
	}
	done, err := q.Begin(ctx, func(now time.Duration, m *lease.Manager) (Poll, error) {
		m.Probe(now)
		return func(now time.Duration) bool {
			if m.Probing() {
				return false
			}
			q.leases().statusAt = 0
			q.leases().storeStatus(now)
			return true
		}, nil
	})
	if err != nil {
		return err
	}
	select {
	case <-done:
		return q.host.InLoop(ctx, q.host.Publish)
	case <-time.After(probeTimeout):
		return errors.New("this node is not querying the voters, for example because the disk of paths.state hangs: see srrctl status, or query another node")
	case <-ctx.Done():
		return ctx.Err()
	}
}
