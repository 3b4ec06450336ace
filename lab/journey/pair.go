package journey

import (
	"context"
	"errors"
	"fmt"
	"time"

	"srr/internal/api"
	"srr/lab/poll"
)

// awaitSnapshot waits until a server's status passes a check.
func (s *site) awaitSnapshot(ctx context.Context, name string, check func(*api.Snapshot) error) error {
	return poll.Until(ctx, 250*time.Millisecond, func() error {
		snapshot, err := s.snapshot(ctx, name)
		if err != nil {
			return err
		}
		if snapshot.Quorum == nil {
			return fmt.Errorf("%s has no quorum configured", name)
		}
		if err := check(&snapshot); err != nil {
			return fmt.Errorf("on %s: %w", name, err)
		}
		return nil
	})
}

// alone waits until a server has won the race on the storage witness.
func (s *site) alone(name string) task {
	return func(ctx context.Context) error {
		return s.awaitSnapshot(ctx, name, func(snapshot *api.Snapshot) error {
			if snapshot.Quorum.Alone != name {
				return fmt.Errorf("it does not continue alone: %+v", *snapshot.Quorum)
			}
			return nil
		})
	}
}

// paired waits until both servers vote, and can use the storage witness. Before that, one cannot replace the other.
func (s *site) paired(names []string) task {
	return func(ctx context.Context) error {
		for _, name := range names {
			if err := s.awaitSnapshot(ctx, name, checkPaired); err != nil {
				return err
			}
		}
		return nil
	}
}

func checkPaired(s *api.Snapshot) error {
	if s.Quorum.Alone != "" {
		return fmt.Errorf("%s still continues alone", s.Quorum.Alone)
	}
	if storageVoter(s) == nil {
		return errors.New("no voter is a storage witness")
	}
	for _, v := range s.Quorum.Voters {
		if v.Fault != "" {
			return fmt.Errorf("the voter %s does not count: %s", v.Name, v.Fault)
		}
	}
	return nil
}

// storageVoter returns nil if all voters are hosts.
func storageVoter(s *api.Snapshot) *api.Voter {
	for i := range s.Quorum.Voters {
		if v := &s.Quorum.Voters[i]; v.Device != "" {
			return v
		}
	}
	return nil
}
