package cli

import (
	"context"
	"strings"
	"testing"

	"srr/internal/api"
	"srr/internal/api/apitest"
	"srr/internal/status/diagnosis"
)

// quorumLost is a node that has lost a majority of the voters.
type quorumLost struct {
	*apitest.Fake
	done []api.VoterChange
}

const loss = "n2, pi are lost for ever"

func (b *quorumLost) ChangeVoters(_ context.Context, c api.VoterChange) (api.Reply, error) {
	if c.Confirmed != loss {
		return api.Reply{}, &api.Refusal{Rule: "recovery", Text: "nobody can check it", List: []string{"it may run twice"}, Phrase: loss, Advice: "--confirm"}
	}
	b.done = append(b.done, c)
	return api.Reply{Text: "the voters are now: n1"}, nil
}

// TestRecover: the operator must type the names of the lost voters; a script passes them with --confirm.
func TestRecover(t *testing.T) {
	s := newShell(t)
	b := &quorumLost{Fake: s.fake}
	_, s.env["SRR_SOCKET"] = apitest.Serve(t, b, b)
	for _, c := range []struct {
		tty   bool
		typed string
		args  string
		code  int
		says  string
	}{
		{true, loss + "\n", "", exitOK, "the voters are now"},
		{true, "yes\n", "", exitFailed, "nothing was done"},
		{false, loss + "\n", "", exitRefused, "it may run twice"},
		{false, "", "--confirm=" + loss, exitOK, "the voters are now"},
		{true, loss + "\n", "--confirm=pi is lost for ever", exitRefused, "nobody can check it"},
	} {
		s.tty, s.stdin = c.tty, c.typed
		before := len(b.done)
		args := []string{"quorum", "recover", "n1", "--longest-lease=10s"}
		if c.args != "" {
			args = append(args, c.args)
		}
		code, out, errOut := s.run(t.Context(), args...)
		if code != c.code || !strings.Contains(out+errOut, c.says) || len(b.done) > before != (c.code == exitOK) {
			t.Errorf("%+v: exit %d, %s%s", c, code, out, errOut)
		}
	}
	if c := b.done[0]; !c.Recover || c.LongestLeaseSeconds != 10 || len(c.Voters) != 1 {
		t.Errorf("%+v", c)
	}
}

// fakeWitness is a node that responds like a witness.
type fakeWitness struct {
	*apitest.Fake
	quorum api.Quorum
}

func (w *fakeWitness) Snapshot() api.Snapshot { return api.Snapshot{Quorum: &w.quorum} }

// TestQuorumOnWitness: a witness says that it does not vote, and its table agrees with its headline.
func TestQuorumOnWitness(t *testing.T) {
	for _, c := range []struct {
		voters    string
		code      int
		says, not string
	}{
		{"n1 n2 pi", exitOK, "nothing", "does not vote"},
		{"n1 n2 x", exitDegraded, "pi does not vote", "strict services"},
		{"n1", exitDegraded, "the loss of n1 stops strict services", "nothing"},
	} {
		s := newShell(t)
		w := &fakeWitness{s.fake, api.Quorum{Node: "pi", Witness: true, Set: 2}}
		for name := range strings.FieldsSeq(c.voters) {
			w.quorum.Voters = append(w.quorum.Voters, api.Voter{Name: name, Self: name == "pi"})
		}
		diagnosis.AssessLoss(&w.quorum)
		_, s.env["SRR_SOCKET"] = apitest.Serve(t, w, w)
		if code, out, errOut := s.run(t.Context(), "quorum"); code != c.code || !strings.Contains(out, c.says) || strings.Contains(out, c.not) {
			t.Errorf("%s: exit %d, %s%s", c.voters, code, out, errOut)
		}
	}
}

// TestStorageWitnessOutput shows status and quorum in each state of two servers with a storage witness.
func TestStorageWitnessOutput(t *testing.T) {
	for name, c := range map[string]struct {
		snapshot api.Snapshot
		code     int
	}{
		"healthy":      {apitest.Pair(), exitOK},
		"peer-down":    {apitest.Pair(apitest.PeerDown), exitDegraded},
		"storage-down": {apitest.Pair(apitest.Rejoining, apitest.StorageDown), exitDegraded},
		"outbid":       {apitest.Pair(apitest.Outbid), exitDegraded},
	} {
		s := newShell(t)
		s.fake.SetSnapshot(c.snapshot)
		_, status, _ := s.run(t.Context(), "status")
		code, quorum, errOut := s.run(t.Context(), "quorum")
		if code != c.code {
			t.Errorf("%s: exit %d, %s", name, code, errOut)
		}
		golden(t, "testdata/pair-"+name+".txt", status+"\n"+quorum)
	}
}
