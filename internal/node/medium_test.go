package node_test

import (
	"errors"
	"strings"
	"testing"

	"srr/internal/medium"
	"srr/internal/node"
)

// TestMediumWhy: the status shows why the medium stays down, not why it was first lost.
func TestMediumWhy(t *testing.T) {
	now := node.Now{Wall: wallStart}
	n := node.New(now, node.Options{Cluster: "test", Name: "n1", RouterID: 0x0a000001, Boot: medium.BootID{1}})
	for _, e := range []struct {
		event medium.Event
		want  string
	}{
		{medium.Down{Err: errors.New("no reply")}, "no reply"},
		{medium.Refused{Err: errors.New("another owner")}, "another owner"},
	} {
		n.Step(now, node.Medium{Event: e.event})
		if got := n.Self().MediumWhy; !strings.Contains(got, e.want) {
			t.Errorf("got %q, want %q", got, e.want)
		}
	}
}
