package diagnosis

import (
	"testing"

	"srr/internal/api"
)

// TestLoss checks the text that describes the loss of voters.
func TestLoss(t *testing.T) {
	for _, c := range []struct {
		voters string // lowercase: unreachable; w: cannot write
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
		q := api.Quorum{Set: 1}
		for _, r := range c.voters {
			v := api.Voter{Name: string(r)}
			if r == 'w' {
				v.NoteWriteFault("full")
			} else if r >= 'a' {
				v.Fault = "silent"
			}
			q.Voters = append(q.Voters, v)
		}
		for _, u := range c.units {
			q.Leases = append(q.Leases, api.Lease{Unit: u})
		}
		AssessLoss(&q)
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
