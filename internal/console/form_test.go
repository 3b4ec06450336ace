package console

import (
	"context"
	"html"
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"srr/internal/api"
	"srr/internal/api/apitest"
	"srr/internal/api/command"
)

// TestEveryFormOpens from its link, without a change.
func TestEveryFormOpens(t *testing.T) {
	s := newSharedSite(t)
	subjects := map[command.Kind]string{
		command.Unit: "dns", command.Service: "dns", command.Disk: "disk", command.Node: "n2",
		command.Member: "n2", command.Document: "service/dns", command.Revision: "1",
	}
	for f := range command.Forms() {
		v := command.Values{}
		for _, p := range f.Params {
			if p.Subject {
				v.Set(p.Name, subjects[p.Kind])
			}
		}
		path := formLink(f, v, 0).Path
		got := s.get(s.admin, path)
		for _, want := range []string{"<h1>" + f.Title, f.Effect, `<form method="post" action="` + pageOfForm(f).Path} {
			if got.status != http.StatusOK || !strings.Contains(html.UnescapeString(got.body), want) {
				t.Errorf("%s: %d, without %q", path, got.status, want)
			}
		}
	}
	if len(s.fake.Commands()) > 0 || len(s.commits()) > 0 {
		t.Errorf("changed: %v, %v", s.fake.Commands(), s.commits())
	}
}

// TestReloadFormPromisesNoAtomicity: a reload applies the changes that are possible.
func TestReloadFormPromisesNoAtomicity(t *testing.T) {
	s := newSite(t)
	if text := plain(s.get(s.as("operator"), "/act?verb=reload-config").body); !strings.Contains(text, "that are possible now are applied") {
		t.Error(text)
	}
}

// TestFormBelongsToOnePath, whose role is that of its command.
func TestFormBelongsToOnePath(t *testing.T) {
	s := newSite(t)
	for _, path := range []string{"/act?verb=fence&node=n2", "/act?verb=mirror-grow&service=disk", "/admin?command=drain"} {
		if got := s.get(s.as("administrator"), path); got.status != http.StatusBadRequest {
			t.Errorf("%s: %d", path, got.status)
		}
	}
}

func (f *fakeQuorumAdmin) Fence(_ context.Context, r api.FenceRequest) (api.Reply, error) {
	if !r.On && !r.Confirmed {
		return api.Reply{}, &api.Refusal{Rule: "fencing", NeedsYes: true, Text: "this cuts the power", List: []string{"mail stops"}}
	}
	return f.accept(r)
}

func TestFenceFormAsksFirst(t *testing.T) {
	s := newAdminSite(t)
	snap := apitest.Shop()
	snap.Quorum.Fencing = []api.FenceDevice{{Node: "n3", Agent: "fence_ipmilan"}}
	s.fake.SetSnapshot(snap)
	const off, on = "/admin?command=fence&node=n3", "/admin?command=fence&node=n3&on=true"
	node := html.UnescapeString(s.get(s.client, "/nodes/n3").body)
	if !strings.Contains(node, off+`"`) || !strings.Contains(node, on) {
		t.Errorf("the node's page: %s", node)
	}
	if strings.Contains(s.get(s.as("operator"), "/nodes/n3").body+s.get(s.client, "/nodes/n2").body, "command=fence") {
		t.Error("fence is offered to an operator, or for a node without a device")
	}
	warned := s.submit(s.get(s.client, off+"&confirmed=true"), "")
	if done := s.council.take(); done != nil || !strings.Contains(warned.body, "mail stops") {
		t.Fatalf("before the confirmation: %v\n%s", done, warned.body)
	}
	s.submit(warned, "confirmed=true")
	s.submit(s.get(s.client, on), "")
	want := []any{api.FenceRequest{Node: "n3", Confirmed: true}, api.FenceRequest{Node: "n3", On: true}}
	if diff := cmp.Diff(want, s.council.take()); diff != "" {
		t.Error(diff)
	}
}
