package api

import (
	"strings"
	"testing"
)

// TestLoss: what the loss of voters would stop, said for people.
func TestLoss(t *testing.T) {
	for _, c := range []struct {
		voters string // a small letter is gone, w cannot write
		units  []string
		want   string
		stops  int // voters whose loss would stop something
	}{
		{"ABC", []string{"ledger"}, "any one may fail", 0},
		{"ABc", []string{"ledger"}, "with c gone, the loss of A or B stops ledger", 2},
		{"Abc", []string{"ledger"}, "2 of 3 must, so ledger cannot run", 1},
		{"ABw", []string{"ledger"}, "while w cannot write, the loss of A or B stops ledger", 2},
		{"Abw", []string{"ledger"}, "with b gone, while w cannot write, ledger cannot start or fail over", 1},
		{"ABCDE", nil, "any 2 may fail", 0},
		{"ABCDe", nil, "with e gone, any one may fail", 0},
		{"ABCde", []string{"a", "b", "c", "d"}, "with d and e gone, the loss of A, B or C stops a, b, c and 1 more", 3},
		{"ABc", nil, "with c gone, the loss of A or B stops strict services", 0},
	} {
		q := Quorum{Set: 1}
		for _, r := range c.voters {
			v := Voter{Name: string(r)}
			if r == 'w' {
				v.NoteWriteFault("full")
			} else if r >= 'a' {
				v.Fault = "silent"
			}
			q.Voters = append(q.Voters, v)
		}
		for _, u := range c.units {
			q.Leases = append(q.Leases, Lease{Unit: u})
		}
		q.AssessLoss()
		stops := 0
		for i := range q.Voters {
			if len(q.Voters[i].Stops) > 0 {
				stops++
			}
		}
		if q.Loss != c.want || stops != c.stops {
			t.Errorf("%s: %q, %d", c.voters, q.Loss, stops)
		}
	}
}

// TestVoterChange: what makes no sense is refused before anybody is asked, and the journal has the
// words of srrctl.
func TestVoterChange(t *testing.T) {
	for want, c := range map[string]VoterChange{
		"quorum set n1 n2 x=10.0.0.9":          {Voters: []string{"n1", "n2", "x=10.0.0.9"}},
		"quorum replace pi x":                  {Old: "pi", New: "x"},
		"quorum recover":                       {Recover: true},
		"quorum recover n1 x y":                {Recover: true, Voters: []string{"n1", "x", "y"}},
		"name all voters, or an old one and a": {},
		"name all voters, or an old one an":    {Old: "pi"},
		"name all voters, or an old one":       {Old: "pi", New: "x", Voters: []string{"n1"}},
		"name all voters, or an old":           {Recover: true, Old: "pi", New: "x"},
		"a voter is NODE or NODE=ADDRESS":      {Recover: true, Voters: []string{"\x1b"}},
	} {
		got := c.words()
		if err := c.check(); err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, want) {
			t.Errorf("%+v: %q, want %q", c, got, want)
		}
	}
}
