package witness

import (
	"testing"

	"srr/internal/api"
)

// TestUnboundDoesNotCount: a witness queries its own voter directly, which must not hide that its port is unreachable.
func TestUnboundDoesNotCount(t *testing.T) {
	for fault, reached := range map[string]bool{"": true, "cannot listen for votes": false} {
		q := api.Quorum{Set: 1, Voters: []api.Voter{{Name: "n1"}, {Name: "n2", Fault: "it is off"}, {Name: "pi", Self: true}}}
		noteUnbound(&q, fault)
		if q.Reached != reached || q.Voters[2].Fault != fault || q.Voters[0].Fault != "" {
			t.Errorf("%q: %+v", fault, q)
		}
	}
}
