package witness

import (
	"context"
	"net/http"
	"net/netip"
	"slices"

	"srr/internal/config"
	"srr/internal/lease"
	"srr/internal/sharedconfig"
	"srr/internal/sharedconfig/history"
)

// openHistory lets the servers of a shared cluster send their revisions, so that the witness follows their keys and
// CAs. A server that it does not know yet proves its admission as a guest.
func (w *witness) openHistory() {
	w.revised = make(chan struct{}, 1)
	w.history = sharedconfig.Open(sharedconfig.Options{
		Network: w.platform.Sockets, SinceBoot: w.platform.SinceBoot,
		PKI: w.config.Paths.PKI, Name: w.config.Name, Witness: true, Identity: w.identity, Log: w.log,
		State: func() sharedconfig.State { return sharedconfig.State{OptedIn: true} },
		Changed: func() {
			select {
			case w.revised <- struct{}{}:
			default:
			}
		},
	})
}

// withOwnAddress returns the configuration with the address that the history has given this witness.
func (w *witness) withOwnAddress() *config.Config {
	c := *w.config
	if m := w.member(c.Name); m != nil && m.Renumbered {
		c.Quorum.Voters = slices.Clone(c.Quorum.Voters)
		own := slices.IndexFunc(c.Quorum.Voters, func(v config.Voter) bool { return v.Name == c.Name }) // a witness lists itself
		c.Quorum.Voters[own].Address = m.Vote
	}
	return &c
}

// member returns nil without a history.
func (w *witness) member(name string) *history.Member {
	if w.history == nil || w.history.View().Trust == nil {
		return nil
	}
	return w.history.View().Trust.Member(name)
}

// followHistory keeps the configured voters current until ctx ends. The quorum forms only if all have the same list.
func (w *witness) followHistory(ctx context.Context) {
	for {
		select {
		case <-w.revised:
		case <-ctx.Done():
			return
		}
		t := w.history.View().Trust
		if t != nil && t.Dissolved {
			w.voter.Dissolve()
		}
		if t == nil || len(t.Voters) == 0 {
			continue
		}
		var voters []lease.Member
		for _, name := range t.Voters {
			if m := t.Member(name); m != nil {
				voters = append(voters, lease.Member{Node: name, Address: m.Vote})
			}
		}
		w.voter.SetConfigured(voters)
	}
}

// links implements transport.Links, from the history if there is one.
func (w *witness) links(member string) []netip.Addr {
	m := w.member(member)
	switch {
	case m == nil:
		return w.config.Links[member]
	case m.Renumbered && m.Links == nil: // Its own listener may still have the former address.
		return []netip.Addr{m.Vote.Addr()}
	}
	return m.Addresses()
}

// forMembers hides a handler from guests.
func forMembers(isMember func(*http.Request) bool, h http.Handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if !isMember(r) {
			http.Error(w, "only for members", http.StatusForbidden)
			return
		}
		h.ServeHTTP(w, r)
	}
}
