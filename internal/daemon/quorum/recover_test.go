package quorum

import (
	"errors"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/lease"
)

// TestLongestLease: the longest lease of all nodes cannot be shorter than that of this one.
func TestLongestLease(t *testing.T) {
	file := []lease.Member{voter("n1", "10.0.0.1:8444", 0)}
	l := &leases{timing: lease.Timing{Length: 10 * time.Second}, configured: file}
	l.manager = lease.NewManager(0, lease.NewProposer("n1", 1, lease.Set{Members: file}), file, l.timing)
	for seconds, short := range map[float64]bool{2: true, 9.9: true, 10: false, 0: false} {
		_, err := l.recover(0, "n1", &api.VoterChange{Recover: true, LongestLeaseSeconds: seconds})
		r, refused := errors.AsType[*api.Refusal](err)
		if short != (refused && strings.Contains(r.Advice, "--longest-lease 10s")) {
			t.Errorf("%v s: %v", seconds, err)
		}
	}
}

// TestLetIn: replacing a voter is not advised when no majority is left that could agree.
func TestLetIn(t *testing.T) {
	for lost, want := range map[string]string{
		"n1":       "srrctl quorum replace n1 n1",
		"n1 n2":    "srrctl quorum recover n1 n2 pi; or, if the cluster is new, stop srrd on pi, remove the votes directory from paths.state there, and restart srrd on all nodes",
		"n1 n2 pi": "srrctl quorum recover n1 n2 pi",
	} {
		var voters []lease.VoterStatus
		for _, node := range []string{"n1", "n2", "pi"} {
			voters = append(voters, lease.VoterStatus{Member: lease.Member{Node: node}, Responding: true, StorageLost: strings.Contains(lost, node)})
		}
		if got := readmitAdvice("n1", voters); got != want {
			t.Errorf("%s: %q", lost, got)
		}
	}
}
