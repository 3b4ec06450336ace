package cli

import (
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/api/apitest"
)

// TestShowFollower compares the parts of show and status that concern a follower or a recovery site.
func TestShowFollower(t *testing.T) {
	s := newShell(t)
	var all strings.Builder
	for _, c := range []struct {
		name    string
		arrange func(*api.Mirror)
	}{
		{"late", func(m *api.Mirror) { m.Follower = apitest.LateFollower() }},
		{"on a standby", func(m *api.Mirror) {
			m.Holder = false
			m.Follower = &api.Follower{Host: "dr1", State: api.FollowerConnected, LastPoint: apitest.Now.Add(-8 * time.Second), EverySeconds: 10, MaxAgeSeconds: 300}
		}},
		{"first copy", func(m *api.Mirror) {
			m.Follower = &api.Follower{Host: "dr1", State: api.FollowerFirstCopy, UnsentBytes: 1 << 20, UncomparedBytes: 6 << 30, EverySeconds: 60, MaxAgeSeconds: 900}
		}},
		{"corrupt copy", func(m *api.Mirror) {
			m.Follower = &api.Follower{Host: "dr1", State: api.FollowerConnected, CorrectedBytes: 8192, EverySeconds: 10, MaxAgeSeconds: 300}
		}},
		{"token", func(m *api.Mirror) {
			m.Follower = &api.Follower{State: api.FollowerTokenUnused, TokenExpires: apitest.Now.Add(time.Hour), EverySeconds: 10, MaxAgeSeconds: 300}
		}},
		{"recovery site", func(m *api.Mirror) { *m = api.Mirror{FollowingNode: "n2"} }},
	} {
		snap := apitest.Healthy()
		c.arrange(snap.Services[0].Mirror)
		s.fake.SetSnapshot(snap)
		_, show, _ := s.run(t.Context(), "show", "disk")
		_, status, _ := s.run(t.Context(), "status")
		all.WriteString("# " + c.name + "\n")
		for section := range strings.SplitSeq(show, "\n\n") {
			if strings.HasPrefix(section, "Follower") || strings.HasPrefix(section, "Replicas\n") {
				all.WriteString(strings.TrimSpace(section) + "\n")
			}
		}
		for line := range strings.Lines(status) {
			if strings.Contains(line, " of disk: ") {
				all.WriteString(line)
			}
		}
	}
	golden(t, "testdata/show-follower.txt", all.String())
}
