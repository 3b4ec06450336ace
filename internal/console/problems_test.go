package console

import (
	"slices"
	"testing"

	"srr/internal/api"
	"srr/internal/api/apitest"
	"srr/internal/identity"
	"srr/internal/status/diagnosis"
)

func TestRemediesAreButtonsAndLinks(t *testing.T) {
	down, empty := apitest.TwoDown(), apitest.Healthy()
	down.Shared = &api.Shared{Members: []api.SharedMember{{Name: "n2", State: api.MemberUnreachable}}}
	empty.Shared, empty.Services, empty.Units, empty.Nodes[0].NoServices = &api.Shared{}, nil, nil, true
	s := &Server{}
	s.opt.Settings.Edit = true
	remedies := func(snap api.Snapshot, role identity.Role) (all []string) {
		v := &visit{snap: snap, user: identity.User{Role: role}}
		for _, p := range diagnosis.Problems(&snap) {
			for _, st := range s.steps(v, &p) {
				for _, link := range []*verbLink{st.Do, st.See} {
					if link != nil {
						all = append(all, st.Command+" "+link.Path)
					}
				}
			}
		}
		return all
	}
	for _, c := range []struct {
		snap api.Snapshot
		role identity.Role
		want string
	}{
		{down, identity.Administrator, "srrctl node replace n2 /change?do=replace-node&subject=n2"},
		{down, identity.Administrator, "srrctl node remove n2 /change?do=remove-node&subject=n2"},
		{down, identity.Administrator, "srrctl quorum recover /admin?command=quorum-recover"},
		{down, identity.Viewer, "srrctl show web /services/web/10.0.0.2"},
		{empty, identity.Administrator, "srrctl config apply FILE /configure"},
	} {
		if got := remedies(c.snap, c.role); !slices.Contains(got, c.want) {
			t.Errorf("%q is not among %q", c.want, got)
		}
		if c.role > identity.Viewer && slices.Contains(remedies(c.snap, c.role-1), c.want) {
			t.Errorf("%q is offered to %s", c.want, c.role-1)
		}
	}
}

func TestTwoDeadServersAreOneProblem(t *testing.T) {
	s := apitest.TwoDown()
	if b := bannerOf(&s); b.Critical != 1 || b.Warning != 0 {
		t.Errorf("%+v", b)
	}
}
