package daemon

import (
	"context"

	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/daemon/shared"
)

// sharedDaemon implements shared.Daemon.
type sharedDaemon struct{ *apiBackend }

func (s sharedDaemon) Reconfigure(ctx context.Context, edit func(*config.Config) (*config.Config, error)) error {
	d := s.d
	d.reloading.Lock()
	defer d.reloading.Unlock()
	var current *config.Config
	if err := d.inLoop(ctx, func() { current = d.lastRead() }); err != nil {
		return err
	}
	next, err := edit(current)
	if err != nil || next == nil {
		return err
	}
	_, err = d.adopt(ctx, next, sharedOnly)
	return err
}

func (s sharedDaemon) Plan(ctx context.Context, next *config.Config) (config.Plan, error) {
	return s.d.preview(ctx, next)
}

func (s sharedDaemon) CheckSupport(ctx context.Context, next *config.Config) error {
	return s.d.checkSupport(ctx, next)
}

func (s sharedDaemon) AwaitedChanged() { s.d.reconfigure() }

// sharedQuorumAdmin passes the quorum commands through the history of a shared cluster.
type sharedQuorumAdmin struct {
	admin
	shared *shared.Shared
}

func (a sharedQuorumAdmin) ChangeVoters(ctx context.Context, c api.VoterChange) (api.Reply, error) {
	return a.shared.ChangeVoters(ctx, c)
}
