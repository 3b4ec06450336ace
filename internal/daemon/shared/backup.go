package shared

import (
	"context"

	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/sharedconfig"
	"srr/internal/sharedconfig/history"
	"srr/internal/sharedconfig/setup"
)

// Backup implements apiserver.SharedAdmin.
func (s *Shared) Backup(ctx context.Context) ([]byte, error) {
	s.replica.Sync(ctx)
	v := s.view()
	if v == nil {
		return nil, sharedconfig.ErrNotShared
	}
	if _, err := v.DocumentsAt(v.Head()); err != nil {
		return nil, refuse("behind", "give the command on another server; if there is none, see srrctl status", "%v", err)
	}
	b := setup.Backup{Node: s.host.Config().Name, Head: v.Head().ID, History: v.Archive(), Files: map[string]string{}}
	for _, m := range v.Trust.Members {
		b.Files[m.Name] = s.mainFile(v.Trust, &m)
	}
	if snapshot := s.host.Snapshot(); snapshot != nil {
		b.Stopped = stopped(snapshot)
	}
	return b.Encode(v.Trust)
}

// stopped returns the arguments of srrctl stop for all that an operator has stopped.
func stopped(s *api.Snapshot) (words []string) {
	for i := range s.Units {
		if u := &s.Units[i]; u.Stopped() {
			words = append(words, u.Word())
		}
	}
	for i := range s.Services {
		if svc := &s.Services[i]; svc.StoppedMember == svc.Name {
			words = append(words, svc.Name+" --member")
		}
	}
	return words
}

// mainFile returns a srr.yaml for a member.
func (s *Shared) mainFile(t *history.Trust, m *history.Member) string {
	shared := configOf("", t, nil)
	self, _ := shared.Member(m.Name)
	return config.JoinFile(s.host.Config().Config, self, m.RouterID, shared)
}
