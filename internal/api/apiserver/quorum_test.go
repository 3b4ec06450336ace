package apiserver

import (
	"strings"
	"testing"

	"srr/internal/api"
)

// TestVoterChange: a malformed change is rejected before it reaches the voters, and the journal records srrctl's
// syntax.
func TestVoterChange(t *testing.T) {
	for want, c := range map[string]api.VoterChange{
		"quorum set n1 n2 x=10.0.0.9":                 {Voters: []string{"n1", "n2", "x=10.0.0.9"}},
		"quorum replace pi x":                         {Old: "pi", New: "x"},
		"quorum recover":                              {Recover: true},
		"quorum recover n1 x y":                       {Recover: true, Voters: []string{"n1", "x", "y"}},
		"name all voters, or an old one and a":        {},
		"name all voters, or an old one an":           {Old: "pi"},
		"name all voters, or an old one":              {Old: "pi", New: "x", Voters: []string{"n1"}},
		"name all voters, or an old":                  {Recover: true, Old: "pi", New: "x"},
		"a voter is NODE, NODE=ADDRESS or NAME=/PATH": {Recover: true, Voters: []string{"\x1b"}},
	} {
		got := c.CommandLine()
		if err := validateVoterChange(&c); err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, want) {
			t.Errorf("%+v: %q, want %q", c, got, want)
		}
	}
}
