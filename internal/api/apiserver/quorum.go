package apiserver

import (
	"context"
	"net/http"
	"slices"

	"srr/internal/api"
)

// maxVoter is the length of the longest argument that names a voter. It has room for the path of a storage witness.
const maxVoter = 512

// validateVoterChange checks the form of a change, regardless of the current voters.
func validateVoterChange(c *api.VoterChange) error {
	replaces, all := c.Old != "" && c.New != "", len(c.Voters) > 0
	switch {
	case c.Recover && c.Old+c.New != "", !c.Recover && (replaces == all || (c.Old == "") != (c.New == "")):
		return invalidf("name all voters, or an old one and a new one")
	case slices.ContainsFunc(append([]string{c.Old, c.New}, c.Voters...), func(v string) bool { return !api.Printable(v) || len(v) > maxVoter }):
		return invalidf("a voter is NODE, NODE=ADDRESS or NAME=/PATH")
	}
	return nil
}

// QuorumAdmin changes the set of voters.
type QuorumAdmin interface {
	// ChangeVoters returns when the change has completed or was abandoned. An *api.Refusal says why it is invalid, or
	// which condition timed out.
	ChangeVoters(ctx context.Context, c api.VoterChange) (api.Reply, error)
}

// VoterProber is an optional interface of a QuorumAdmin that can probe the voters on demand.
type VoterProber interface {
	// ProbeVoters probes the voters and returns when the snapshot has the result.
	ProbeVoters(ctx context.Context) error
}

// SetQuorumAdmin lets callers change the voters. Call it before Serve.
func (s *Server) SetQuorumAdmin(c QuorumAdmin) { s.quorumAdmin = c }

// errNoQuorum is the refusal of a node without configured voters.
var errNoQuorum = &api.Refusal{
	Rule: "no-quorum", Text: "no voters are configured, so no service can be strict",
	Advice: "add quorum: {voters: {NODE: ADDRESS, …}} with three voters to srr.yaml on each node, then systemctl restart srrd",
}

func (s *Server) quorum(w http.ResponseWriter, r *http.Request) {
	if _, err := query(r); err != nil {
		s.fail(w, r, err)
		return
	}
	if c, able := s.quorumAdmin.(VoterProber); able {
		if err := c.ProbeVoters(r.Context()); err != nil {
			s.fail(w, r, err)
			return
		}
	}
	switch snapshot := s.backend.Snapshot(); {
	case snapshot.Quorum != nil:
		s.respond(w, http.StatusOK, snapshot.Quorum)
	case snapshot.Shared != nil:
		s.fail(w, r, &api.Refusal{
			Rule: errNoQuorum.Rule, Text: errNoQuorum.Text, Advice: "add a third member with srrctl node add NAME=ADDRESS, or name three members with srrctl quorum set; " +
				"two servers can use a storage witness: srrctl quorum set SERVER SERVER NAME=/PATH",
		})
	default:
		s.fail(w, r, errNoQuorum)
	}
}

func (s *Server) changeVoters(ctx context.Context, c *api.VoterChange) (api.Reply, error) {
	if err := validateVoterChange(c); err != nil {
		return api.Reply{}, err
	}
	snapshot := s.backend.Snapshot()
	if s.quorumAdmin == nil || snapshot.Quorum == nil && snapshot.Shared == nil {
		return api.Reply{}, errNoQuorum
	}
	return s.quorumAdmin.ChangeVoters(ctx, *c)
}
