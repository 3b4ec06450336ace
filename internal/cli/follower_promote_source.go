//go:build linux

package cli

import (
	"context"
	"errors"
	"fmt"
	"time"

	"srr/internal/api"
	"srr/internal/base/clock"
	"srr/internal/mirror/follower"
)

// confirmTime is how long a planned promotion waits for the source to confirm that it is superseded.
const confirmTime = 20 * time.Second

// awaitSource updates the status, and says whether the source is still being asked. The disk starts meanwhile.
func (p *promotion) awaitSource(ctx context.Context, s *follower.Status) {
	ctx, cancel := context.WithTimeout(ctx, confirmTime)
	defer cancel()
	for s.MustStop && !p.force && clock.Pause(ctx, 100*time.Millisecond) {
		if now, err := p.home.Load(); err == nil {
			s.MustStop = now.MustStop
		}
	}
	p.tell(s.MustStop, "the former source is asked to stop until it confirms that; srrctl follow status shows the state")
}

// forgetSource ends the request of a promoted follower in the cluster of this host, whose servers would go on asking.
func (f *followerCommands) forgetSource(ctx context.Context) error {
	s, _ := f.home.Load() // damaged settings have no request
	if !s.MustStop || s.Promoted.IsZero() || s.Supersede == nil {
		return nil
	}
	disk, err := f.findLocalDisk(ctx, s.Device)
	if disk != nil {
		_, err = f.client.ChangeMirror(ctx, api.MirrorChange{Do: api.MirrorForgetSource, Service: disk.Name})
	}
	if failed, is := errors.AsType[*api.Error](err); is && failed.Kind == api.KindInvalid {
		return nil // srrd of 1.1.0 has not taken the request
	}
	if err != nil {
		return fmt.Errorf("the cluster of this host may go on asking %s to stop; repeat the command when it has a quorum: %w", s.Source.Cluster, err)
	}
	return nil
}
