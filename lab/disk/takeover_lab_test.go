//go:build lab

package disk

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"slices"
	"testing"
	"time"

	"srr/internal/api"
)

var times = flag.Int("times", 1, "how often TestTakeover cuts the power; its limits hold from 5 on: make bench-takeover")

// TestTakeover: the primary loses power while records are written, and another guest takes over. Apart from the start
// of the web server, that takes at most a lease plus 2 s; with takeover: fast, 2 s after the network has detected the
// loss.
func TestTakeover(t *testing.T) {
	for _, c := range []struct {
		name  string
		fast  bool
		of    func(takeover) time.Duration
		limit time.Duration
	}{
		{"lease", false, func(o takeover) time.Duration { return o.sinceCut }, 12 * time.Second},
		{"fast", true, func(o takeover) time.Duration { return o.sinceNoticed }, 2 * time.Second},
	} {
		t.Run(c.name, func(t *testing.T) {
			ctx, b := start(t, "guests", bedOptions{fast: c.fast})
			var took []time.Duration
			for range *times {
				o, err := b.takeOver(ctx)
				if err != nil {
					t.Fatal(err)
				}
				t.Log(o)
				took = append(took, c.of(o))
			}
			slices.Sort(took)
			median := took[len(took)/2]
			t.Logf("median %.2f s", median.Seconds())
			if *times >= 5 && median > c.limit {
				t.Errorf("want %v at most", c.limit)
			}
			b.expectNoLoss(ctx, t)
		})
	}
}

// takeover is how long it took until the disk was mounted on another node, and then the web server.
type takeover struct{ sinceCut, sinceNoticed, server time.Duration }

func (o takeover) String() string {
	return fmt.Sprintf("mounted %.2f s after the power cut, %.2f s after the network noticed; the web server took %.2f s more",
		o.sinceCut.Seconds(), o.sinceNoticed.Seconds(), o.server.Seconds())
}

// takeOver cuts the power of the node with the disk, and gives it back when another one serves.
func (b *bed) takeOver(ctx context.Context) (o takeover, err error) {
	if err := errors.Join(b.awaitInSync(ctx, len(nodes)), b.Settled(ctx), b.writer.More(ctx, 20)); err != nil {
		return o, err
	}
	old := b.Holder(ctx, disk)
	cut := time.Now()
	if err := b.power(ctx, false, old); err != nil {
		return o, err
	}
	// The guests are not polled meanwhile: a response takes much of an emulated CPU, and up to a second.
	if err := b.writer.More(ctx, 20); err != nil {
		return o, err
	}
	next := b.Holder(ctx, server)
	if next == "" {
		return o, errors.New("records are written, but no node says that it runs the web server")
	}
	ahead, err := b.guests[next].ClockOffset(ctx)
	if err != nil {
		return o, err
	}
	s, err := b.Snapshot(ctx, next)
	if err != nil {
		return o, err
	}
	mounted, serving := b.Instance(ctx, next, disk), b.Instance(ctx, next, server)
	lost := slices.IndexFunc(s.Nodes, func(n api.Node) bool { return n.Name == old && n.State == api.NodeDown })
	if mounted == nil || serving == nil || lost < 0 {
		return o, fmt.Errorf("%s does not say when it lost %s and took over", next, old)
	}
	o.server = serving.Since.Sub(mounted.Since)
	o.sinceCut, o.sinceNoticed = mounted.Since.Sub(cut)-ahead, mounted.Since.Sub(s.Nodes[lost].Since)
	return o, errors.Join(b.power(ctx, true, old), b.awaitInSync(ctx, len(nodes)))
}
