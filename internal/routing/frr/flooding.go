package frr

import (
	"bytes"
	"context"
	"regexp"
	"time"

	"srr/internal/frr/vty"
)

// floodingIn matches the counters of received acknowledgments. A designated router acknowledges by an update.
var floodingIn = regexp.MustCompile(`"ls(Ack|Upd)In":\s*\d+`)

// WatchFlooding polls ospfd until ctx ends, and calls received whenever updates or acknowledgments have arrived.
func WatchFlooding(ctx context.Context, v *vty.Client, every time.Duration, received func()) {
	var last []byte
	compare := func(_ time.Time, out []byte) time.Duration {
		counters := bytes.Join(floodingIn.FindAll(out, -1), nil)
		if last != nil && !bytes.Equal(counters, last) {
			received()
		}
		last = counters
		return every
	}
	for ctx.Err() == nil {
		_ = v.Repeat(ctx, vty.OSPFd, "show ip ospf interface traffic json", compare) // a failure is no evidence
		select {
		case <-time.After(every):
		case <-ctx.Done():
		}
	}
}
