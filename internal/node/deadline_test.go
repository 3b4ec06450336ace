package node_test

import (
	"testing"
	"time"

	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/service"
)

// TestDeadlineOfWhatIsOver: the timer for a silent node's hold is cancelled when its records return.
func TestDeadlineOfWhatIsOver(t *testing.T) {
	n, now := watching(1)
	step := func(e medium.Event) { n.Step(now, node.Medium{Event: e}) }
	say := func(counter uint64, of *medium.Node, b *medium.Instance) {
		step(medium.Seen{Record: medium.Record{
			Author: 0x0a000002, Nonce: 7, Version: medium.Version{Incarnation: 1, Counter: counter}, Node: of, Instance: b,
		}})
	}
	flushed := medium.Version{Incarnation: 1, Counter: 99}
	step(medium.Gone{Key: medium.Key{Author: 0x0a000002, Service: "s0"}, Version: flushed})
	step(medium.Gone{Key: medium.Key{Author: 0x0a000002}, Version: flushed})
	free := now.Boot + 7*time.Second
	if at := n.Deadline(); at != free {
		t.Fatalf("with a silent holder the deadline is %s, want %s", at, free)
	}
	say(100, &medium.Node{Name: "n2", Flags: medium.Settled, Instances: 1, InstanceSet: medium.AddToSet(0, "s0")}, nil)
	say(101, nil, &medium.Instance{Service: "s0", State: service.Started, Preference: 100, Claim: 1, DeadAfter: 7 * time.Second})
	if at := n.Deadline(); at == free {
		t.Errorf("the holder talks again, and the deadline is still %s", at)
	}
}
