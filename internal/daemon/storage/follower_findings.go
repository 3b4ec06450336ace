package storage

import (
	"srr/internal/api"
	"srr/internal/journal"
	"srr/internal/mirror/server"
)

// noteFollowerFindings records an event when a verification has compared the follower's copy and found corruption.
func (st *Storage) noteFollowerFindings(service string, s *server.State) {
	p := st.polledOf(service)
	if s.Feed.Corrected == 0 || s.Feed.Unverified > 0 || p.findingsOf == s.Verify.Began {
		return
	}
	p.findingsOf = s.Verify.Began
	result := (&api.Follower{CorrectedBytes: s.Feed.Corrected}).Findings()
	st.host.Record(journal.Event{Service: service, Reason: "verification", Detail: result})
	st.host.Log.Warn("a verification has found differences at the follower", "service", service, "why", result)
	st.host.Changed()
}
