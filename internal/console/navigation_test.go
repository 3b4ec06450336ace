package console

import (
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"srr/internal/api"
	"srr/internal/api/apitest"
	"srr/internal/identity"
)

// TestNavigation: the menu omits pages that the user may not open, or that are empty without OSPF.
func TestNavigation(t *testing.T) {
	for _, c := range []struct {
		path, medium string
		role         identity.Role
		want         string
	}{
		{"/", "ospf", identity.Viewer, "[Overview] Services Machines Network Timeline Help |"},
		{"/services/web/n1", api.MediumPeers, identity.Viewer, "Overview [Services] Machines Timeline Help | [Status] Availability Configuration"},
		{"/members", api.MediumPeers, identity.Viewer, "Overview Services [Machines] Timeline Help |"},
		{"/what-if", api.MediumPeers, identity.Operator, "Overview Services [Machines] Timeline Help | Status [What if]"},
	} {
		v := &visit{snap: apitest.Shop(), user: identity.User{Role: c.role}, r: httptest.NewRequest("GET", c.path, nil)}
		v.snap.Medium.Kind = c.medium
		sections, tabs := navigation(v)
		var got []string
		for _, item := range slices.Concat(sections, []navItem{{Title: "|"}}, tabs) {
			if item.Here {
				item.Title = "[" + item.Title + "]"
			}
			got = append(got, item.Title)
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: %v, want %s", c.path, got, c.want)
		}
	}
}
