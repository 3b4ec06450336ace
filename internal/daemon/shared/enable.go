package shared

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/identity"
	"srr/internal/pki/ca"
	"srr/internal/sharedconfig"
	"srr/internal/sharedconfig/history"
)

// enable begins the history of an existing cluster. It runs on the CA host, whose key signs the first revision.
func (s *Shared) enable(ctx context.Context, q sharedconfig.Request) (result api.SharedResult, err error) {
	c := s.host.Config().Config
	if !c.OptedIn {
		return result, sharedconfig.ErrNotShared
	}
	if v := s.replica.View(); v.Head() != nil {
		result.Text = fmt.Sprintf("the cluster is already shared; the latest revision is %d", v.Head().Number)
		return result, nil
	}
	issuer, admins, err := readCA(c.Paths.PKI)
	if err != nil {
		return result, refuse("enable", "give the command on the CA host", "%v", err)
	}
	trust := &history.Trust{Authority: history.Authority{Generation: 1, Issuer: issuer, Accepted: [][]byte{issuer}}}
	editable, problems := s.gatherMembers(ctx, c, trust)
	if problems != nil {
		return result, &api.Refusal{
			Rule: "enable", Text: "not every member is ready; nothing was changed", List: problems,
			Advice: "upgrade each member, list every server in peers, set shared: true in its srr.yaml, and reload it; restart a witness",
		}
	}
	for _, rule := range c.Access {
		if rule.Role == identity.Administrator {
			admins = append(admins, rule.Value)
		}
	}
	servers := trust.Servers()
	result.Changed, result.Text = true, "share the configuration of "+strings.Join(servers, ", ")
	result.Warnings = []string{"root on any of these servers becomes root on all of them, and each gets the key of the CA"}
	if editable != nil {
		result.Warnings = append(result.Warnings, fmt.Sprintf("through the console of %s, so does each administrator: %s",
			strings.Join(editable, ", "), cmp.Or(strings.Join(admins, ", "), "none so far")))
	}
	result.Effects = []string{"nothing restarts; srrctl config import shares the existing services"}
	if q.DryRun {
		return result, nil
	}
	if err := s.replica.Begin(sharedconfig.Root{Cluster: c.Cluster, Author: c.Name, User: q.User, Summary: result.Text, Trust: trust}); err != nil {
		return api.SharedResult{}, err
	}
	root := s.replica.View().Head()
	result.Revision, result.Text = refOf(root), "revision 1: "+result.Text
	s.awaitApplied(ctx, &sharedconfig.Result{Revision: root}, &result)
	return result, nil
}

// readCA returns the certificate of the CA on this host, and the administrators that it has issued.
func readCA(pki string) (issuer []byte, admins []string, err error) {
	if ca.Next(pki) != nil {
		return nil, nil, errors.New("the CA is being replaced: complete srrctl ca replace first")
	}
	c, err := ca.OpenActive(filepath.Join(pki, identity.DirCA))
	if err != nil {
		return nil, nil, err
	}
	defer c.Close()
	for _, e := range c.Issued() {
		if e.Kind == identity.KindUser && e.Role == identity.Administrator.String() && e.Revoked.IsZero() && !slices.Contains(admins, e.Name) {
			admins = append(admins, e.Name)
		}
	}
	return c.Certificate.Raw, admins, nil
}

// gatherMembers asks the peers and voters for their keys, and adds them to the trust. It returns those whose console
// may edit, and what prevents the opt-in.
func (s *Shared) gatherMembers(ctx context.Context, c *config.Config, t *history.Trust) (editable, problems []string) {
	snapshot := s.host.Snapshot()
	for _, p := range c.Peers {
		t.Members = append(t.Members, history.Member{Name: p.Name, RouterID: p.RouterID(), Peer: p.Address, Vote: netip.AddrPortFrom(p.Address.Addr(), config.VotesPort)})
	}
	if snapshot.Quorum != nil {
		t.Storage = storageOf(snapshot.Quorum)
		for _, v := range snapshot.Quorum.Voters {
			if v.Device != "" {
				continue
			}
			t.Voters = append(t.Voters, v.Name)
			if t.Member(v.Name) == nil {
				t.Members = append(t.Members, history.Member{Name: v.Name})
			}
			t.Member(v.Name).Vote, _ = netip.ParseAddrPort(v.Address) // Trust.Check refuses the zero value
		}
	}
	for i := range t.Members {
		m := &t.Members[i]
		m.Links = c.FurtherAddresses(m.Name, m.Address().Addr())
	}
	slices.Sort(t.Voters)
	slices.SortFunc(t.Members, func(a, b history.Member) int { return strings.Compare(a.Name, b.Name) })
	for _, n := range snapshot.Nodes { // Only the members' keys will be accepted.
		if m := t.Member(n.Name); m == nil || m.Witness() {
			problems = append(problems, fmt.Sprintf("%s is a node of the cluster, but not in peers; if it is retired: srrctl forget %[1]s", n.Title()))
		}
	}
	states, failed := make([]sharedconfig.State, len(t.Members)), make([]error, len(t.Members))
	var probes sync.WaitGroup
	for i, m := range t.Members {
		probes.Go(func() { states[i], failed[i] = s.replica.Probe(ctx, m) })
	}
	probes.Wait()
	for i := range t.Members {
		switch m, state := &t.Members[i], &states[i]; {
		case failed[i] != nil:
			problems = append(problems, fmt.Sprintf("%s: %v", m.Name, failed[i]))
		case !state.OptedIn:
			problems = append(problems, m.Name+" does not have shared: true in force")
		case t.HasStorage() && state.Level < sharedconfig.LevelStorage:
			problems = append(problems, lacksStorageLevel(m.Name))
		case m.Name == t.Storage.Name:
			problems = append(problems, m.Name+" is also the name of the storage witness: rename that with srrctl quorum replace")
		case state.Head != history.ID{}:
			problems = append(problems, fmt.Sprintf("%s has the history of another shared cluster: delete %s in its paths.pki, and restart it", m.Name, sharedconfig.Dir))
		default:
			m.RouterID, m.TLSKey, m.RecordKey = state.Key.RouterID, state.Key.TLSKey, state.Key.RecordKey
			if state.Editable {
				editable = append(editable, m.Name)
			}
		}
	}
	return editable, problems
}
