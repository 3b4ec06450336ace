package console

import (
	"html"
	"strings"
	"testing"

	"srr/internal/api"
	"srr/internal/api/apitest"
)

// wantPage checks the markup of an operator's page. A text with the prefix "!" must be absent.
func wantPage(t *testing.T, s *site, path string, texts ...string) {
	t.Helper()
	body := html.UnescapeString(s.get(s.as("operator"), path).body)
	for _, text := range texts {
		if text, absent := strings.CutPrefix(text, "!"); strings.Contains(body, text) == absent {
			t.Errorf("%s: has %q: %v", path, text, absent)
		}
	}
}

// undrained makes n2 of the Shop cluster a possible target of a move.
func undrained(s api.Snapshot) api.Snapshot {
	s.Nodes[1].Flags = []string{"settled"}
	return s
}

func TestMoveFormDisablesImpossibleTargets(t *testing.T) {
	s := newSite(t)
	snap := apitest.Healthy()
	snap.Nodes[0].State = api.NodeDown
	s.fake.SetSnapshot(snap)
	for _, path := range []string{"/act?verb=move&unit=dns", "/act?verb=move&unit=dns&node=n1"} {
		wantPage(t, s, path, `value="10.0.0.1" disabled`, "No node is available", "! checked", "!srrctl move", "!>Move</button>")
	}

	snap = apitest.Healthy()
	snap.Services[1].Instances[1].State = "active/stopped"
	snap.Nodes[1].Flags = []string{api.FlagDrained}
	s.fake.SetSnapshot(snap)
	wantPage(t, s, "/act?verb=move&unit=dns", `value="10.0.0.2" disabled`, `value="10.0.0.1" checked`, "srrctl move dns n1")
}

func TestWhyNamesTheCause(t *testing.T) {
	s := newSite(t)
	s.fake.SetSnapshot(apitest.Healthy())
	s.fake.Answer = api.Explain{Verdict: `dns is on n2, ahead of n1 by the rule "eligible"`, Candidates: []api.Candidate{
		{RouterID: apitest.N2, Node: "n2", Holds: true, Eligible: true},
		{RouterID: apitest.N1, Node: "n1", WhyNot: []string{"cannot be reached"}},
	}}
	wantPage(t, s, "/services/dns", "dns is on n2, because no other node is eligible (n1: cannot be reached)", "!by the rule")
}

func TestMemberPageTellsMemberFromGroup(t *testing.T) {
	s := newSite(t)
	snap := apitest.Healthy()
	s.fake.SetSnapshot(snap)
	wantPage(t, s, "/services/web", ">Stop group</a>", ">Stop this member</a>", "!Stop this member …")
	wantPage(t, s, "/act?verb=stop&unit=group/shop", "All members of the group shop", "!The service is stopped")

	snap = apitest.Healthy()
	web := &snap.Services[3]
	web.StoppedMember = "web"
	web.Instances[0].State = "active/stopped"
	s.fake.SetSnapshot(snap)
	wantPage(t, s, "/services/web", "verb=run", "web does not run, because an operator has stopped it", "!Stop this member")
	wantPage(t, s, "/services/disk", "!verb=run")
}

func TestNoticeIsNoWorstProblem(t *testing.T) {
	snap := apitest.Healthy()
	snap.Nodes[1].Flags = append(snap.Nodes[1].Flags, api.FlagDrained)
	if sum := summarize(&snap); sum.Banner.Notice == 0 || sum.Worst != "" {
		t.Errorf("%+v", sum)
	}
}
