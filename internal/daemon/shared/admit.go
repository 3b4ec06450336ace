package shared

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"srr/internal/api"
	"srr/internal/base/clock"
	"srr/internal/identity"
	"srr/internal/lease"
	"srr/internal/pki/ca"
	"srr/internal/sharedconfig"
	"srr/internal/sharedconfig/history"
	"srr/internal/sharedconfig/setup"
)

// Admit implements enrol.Admit. In a shared cluster it commits the keys of a vacancy, and refuses anything else.
func (s *Shared) Admit(ctx context.Context, n ca.Node, pin identity.Pin) (welcome []byte, err error) {
	if !identity.Shared(s.host.Config().Paths.PKI) && s.view() == nil {
		return nil, nil
	}
	r, err := s.commitAdmission(ctx, &history.Member{Name: pin.Name, RouterID: pin.RouterID, TLSKey: pin.TLSKey, RecordKey: pin.RecordKey, Invitation: n.Invitation})
	if err != nil {
		return nil, errors.New(failureText(err))
	}
	v, t := s.replica.View(), r.Change.Trust
	if r.Revision == nil {
		return nil, errors.New("this server was removed from the cluster meanwhile")
	}
	return json.Marshal(setup.Welcome{
		File: s.mainFile(t, t.Member(pin.Name)), Pins: sharedconfig.Pins(t, v.Revoked()), CAs: sharedconfig.CAs(t),
		Anchor: sharedconfig.Anchor{Root: v.Entries()[0].ID, Head: r.Revision.ID}, Address: t.Member(pin.Name).Address().Addr(),
	})
}

// admitWait is how long an admission waits for a majority. A server that has just joined counts, but may not run yet.
const admitWait = 20 * time.Second

func (s *Shared) commitAdmission(ctx context.Context, joined *history.Member) (*sharedconfig.Result, error) {
	for end := s.host.SinceBoot() + admitWait; ; {
		r, err := s.commitOwn(ctx, func(x *situation) (*plan, error) {
			p, err := x.planAdmit(joined)
			if text := s.reuseWait(ctx, s.replica.View(), joined.Name); err == nil && text != "" {
				err = errors.New(text + "; then use the same token again")
			}
			return p, err
		})
		refusal, ok := errors.AsType[*api.Refusal](err)
		if !ok || refusal.Rule != "majority" {
			return r, err
		}
		if s.host.SinceBoot() >= end || !clock.Pause(ctx, time.Second) {
			refusal.Advice = "start srrd on the other servers, including those that have just joined, and use the same token again"
			return nil, refusal
		}
	}
}

// disconnectTime is how long a connection of a revoked member may stay open, with a margin.
const disconnectTime = 3 * time.Second

// revocations records since when a majority of the voters is known to have a revision.
type revocations struct {
	mu    sync.Mutex
	since map[history.ID]time.Duration
}

// observeRevocations starts the wait of each vacancy that reuses a name.
func (s *Shared) observeRevocations(ctx context.Context, v *sharedconfig.View) {
	for _, m := range v.Trust.Members {
		if m.Vacant() {
			s.reuseWait(ctx, v, m.Name)
		}
	}
}

// reuseWait says why no host may take a name yet; empty if one may. Voters know a lease holder by its name, so the
// leases of the former host must have expired.
func (s *Shared) reuseWait(ctx context.Context, v *sharedconfig.View, name string) string {
	var revocation *history.Entry
	for _, e := range v.Entries() {
		if slices.ContainsFunc(e.Revoked, func(m history.Member) bool { return m.Name == name }) {
			revocation = e
		}
	}
	x := s.situation(ctx, v)
	voters := x.granting()
	if revocation == nil || len(voters) == 0 || !x.needsLeases() {
		return ""
	}
	informed := slices.DeleteFunc(s.statuses(), func(m sharedconfig.Status) bool {
		return !slices.Contains(voters, m.Name) || !v.Descends(m.Head, revocation.ID)
	})
	r, now := &s.revocations, s.host.SinceBoot()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.since[revocation.ID] == 0 {
		if len(informed) <= len(voters)/2 {
			return fmt.Sprintf("waiting until a majority of the voters knows that the former %s is revoked; if they are lost, run %s", name, x.recoverCommand())
		}
		if r.since == nil {
			r.since = map[history.ID]time.Duration{}
		}
		r.since[revocation.ID] = now
	}
	if wait := lease.ReservedFor(s.host.Config().Quorum.Lease) + disconnectTime; now < r.since[revocation.ID]+wait {
		return fmt.Sprintf("waiting %s until the leases of the former %s have expired", wait.Round(time.Second), name)
	}
	return ""
}
