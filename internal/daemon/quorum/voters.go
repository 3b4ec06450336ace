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
	change := &voterChange{leases: l, request: &c}
	done, err := q.Begin(ctx, func(now time.Duration, _ *lease.Manager) (Poll, error) {
		change.began = now
		if err := change.start(now); err != nil {
			return nil, refusedVoters(err)
		}
		return change.poll, nil
	})
	if err != nil {
		return reply, err
	}
	select {
	case <-done:
		reply.Text = "the voters are now: " + describeVoters(&change.after)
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
	next, err := editVoters(now.Listed(), file, c)
	if i := indexOf(next, now.Absent.Node); i >= 0 && now.Alone() != "" && lease.NewSet(next).Storage.IsStorage() {
		next[i].StorageID = lease.StorageID{} // as in a reunion: it must respond anyway, and may have lost its state
	}
	return next, err
}

func editVoters(voters, file []lease.Member, c *api.VoterChange) ([]lease.Member, error) {
	if c.Old == "" {
		var next []lease.Member
		for _, arg := range c.Voters {
			m, err := parseVoter(arg, voters, file)
			if err != nil {
				return nil, err
			}
			next = append(next, m)
		}
		return next, nil
	}
	i := indexOf(voters, c.Old)
	if i < 0 {
		return nil, fmt.Errorf("%s is not a voter; the voters are %s", c.Old, strings.Join(names(voters), ", "))
	}
	m, err := parseVoter(c.New, voters, file)
	if err != nil {
		return nil, err
	}
	if k := indexOf(voters, m.Node); k >= 0 && k != i {
		return nil, fmt.Errorf("%s votes already", m.Node)
	}
	m.StorageID = lease.StorageID{}
	next := slices.Clone(voters)
	next[i] = m
	return next, nil
}

// checkNewStorage refuses voters with a storage witness that the servers cannot be testing yet.
func checkNewStorage(c *config.Config, want []lease.Member) error {
	next := lease.NewSet(want)
	w := next.Storage
	if !w.IsStorage() {
		return nil
	}
	for _, m := range next.Members {
		if _, isPeer := c.Peer(m.Node); c.Direct && !isPeer {
			return fmt.Errorf("a storage witness decides between two servers, but %s is not one of the peers", m.Node)
		}
	}
	if w.StorageID != (lease.StorageID{}) || c.Shared != nil || c.Quorum.Storage.Device == w.Device {
		return nil
	}
	return &api.Refusal{
		Rule: "voters", Text: fmt.Sprintf("%s is not in quorum.voters of %s: both servers must have the device in their configuration before it can vote", w.Device, c.Name),
		Advice: fmt.Sprintf("in the files of %s, list the two servers and %s: {device: %s} as quorum.voters; run srrctl reload-config on both; then repeat this command",
			strings.Join(names(next.Members), " and "), w.Node, w.Device),
	}
}

// candidates are the nodes whose vote address the configuration has, and its storage witness.
func candidates(c *config.Config) (all []lease.Member) {
	for _, name := range c.VoteNodes() {
		at, _ := c.VoteAddress(name)
		all = append(all, lease.Member{Node: name, Address: at})
	}
	if w := c.Quorum.Storage; w.Device != "" {
		all = append(all, lease.Member{Node: w.Name, Device: w.Device})
	}
	return all
}

func indexOf(members []lease.Member, node string) int {
	return slices.IndexFunc(members, func(m lease.Member) bool { return m.Node == node })
}

// parseVoter parses NODE=ADDRESS, NAME=/PATH, or a name whose address or path is known.
func parseVoter(arg string, voters, file []lease.Member) (lease.Member, error) {
	node, text, given := strings.Cut(arg, "=")
	if given {
		m, err := voterAt(node, text)
		if err != nil {
			return lease.Member{}, fmt.Errorf("%s: %w", arg, err)
		}
		if i := indexOf(voters, node); i >= 0 && voters[i].Place() == m.Place() {
			return voters[i], nil
		}
		return m, nil
	}
	for _, known := range [][]lease.Member{voters, file} {
		if i := indexOf(known, node); i >= 0 {
			return known[i], nil
		}
	}
	return lease.Member{}, fmt.Errorf("the address of %s is not known: specify %s=ADDRESS", node, cmp.Or(node, "NODE"))
}

// voterAt parses an address, or the path of a storage witness.
func voterAt(node, place string) (lease.Member, error) {
	if !strings.HasPrefix(place, "/") {
		a, err := config.ParseVoter(place)
		return lease.Member{Node: node, Address: a}, err
	}
	if what, hint := config.DeviceRefusal(place); what != "" {
		return lease.Member{}, errors.New(strings.TrimSuffix(what+": "+hint, ": "))
	}
	return lease.Member{Node: node, Device: place}, nil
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
