package status

import (
	"slices"
	"strings"
	"testing"

	"srr/internal/api"
	"srr/internal/node"
	"srr/internal/node/selection"
	"srr/internal/service"
)

// TestExplainProposesWhatIsAllowed: a move to a node in maintenance would be refused.
func TestExplainProposesWhatIsAllowed(t *testing.T) {
	e := node.Explanation{Unit: service.Unit{Name: "web"}, Candidates: []node.RankedCandidate{
		{Candidate: selection.Candidate{Node: 0x0a000001, Hold: selection.HoldsUnit}},
		{Candidate: selection.Candidate{Node: 0x0a000002}},
		{Candidate: selection.Candidate{Node: 0x0a000003, Maintained: true}, Against: selection.RuleNotDrained},
	}}
	v := Explain(api.Snapshot{}, e)
	want := []string{"srrctl move web 10.0.0.2", "on 10.0.0.3: srrctl maintenance off"}
	if !slices.Equal(v.Changes, want) {
		t.Errorf("changes %q, want %q", v.Changes, want)
	}
	if facts := strings.Join(v.Candidates[2].Facts, ", "); !strings.Contains(facts, "in maintenance") {
		t.Errorf("facts of a node in maintenance: %s", facts)
	}
}

// TestExplainWithoutMajority: the reason is said once, with what to type next.
func TestExplainWithoutMajority(t *testing.T) {
	why := selection.BarNoQuorum.String()
	v := Explain(api.Snapshot{RouterID: 0x0a000001}, node.Explanation{Unit: service.Unit{Name: "ledger"}, Here: why, Candidates: []node.RankedCandidate{
		{Candidate: selection.Candidate{Node: 0x0a000001, Bar: selection.BarNoQuorum}},
	}})
	if got := v.Candidates[0].WhyNot; !slices.Equal(got, []string{why}) {
		t.Errorf("why not: %q", got)
	}
	if len(v.Changes) != 1 || !strings.HasSuffix(v.Changes[0], "srrctl quorum") {
		t.Errorf("changes: %q", v.Changes)
	}
}

func TestExplainSaysWhyAMoveWaits(t *testing.T) {
	const holder, why = 0x0a000001, "the routes are still converging"
	e := node.Explanation{Unit: service.Unit{Name: "web"}, Delayed: why, Candidates: []node.RankedCandidate{
		{Candidate: selection.Candidate{Node: 0x0a000002}},
		{Candidate: selection.Candidate{Node: holder, Hold: selection.HoldsUnit}, Against: selection.RuleNotDrained},
	}}
	if got := placementReason(&api.Snapshot{}, &e, holder); !strings.HasSuffix(got, why) {
		t.Errorf("got %q, want the reason of the wait", got)
	}
}
