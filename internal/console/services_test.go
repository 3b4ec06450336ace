package console

import (
	"strings"
	"testing"

	"srr/internal/api"
	"srr/internal/api/apitest"
)

// TestDependenciesAreDrawn: a service is drawn below its dependency, indented.
func TestDependenciesAreDrawn(t *testing.T) {
	depths := map[string]int{}
	for _, c := range []struct {
		name  string
		needs []string
		want  int
	}{{"disk", nil, 0}, {"base", []string{"disk"}, 1}, {"web", []string{"disk", "base"}, 2}, {"alone", []string{"elsewhere"}, 0}} {
		if got := depthOf(&api.Service{Name: c.name, DependsOn: c.needs}, depths); got != c.want {
			t.Errorf("%s is drawn at depth %d, want %d", c.name, got, c.want)
		}
	}
	s := newSite(t)
	body := s.get(s.as("viewer"), "/services").body
	disk, web := strings.Index(body, `<th scope="row"><a href="/services/disk">`), strings.Index(body, `<th scope="row" class="tree d1"><a href="/services/web">`)
	if disk < 0 || web < disk || !strings.Contains(body[web:], "depends on disk") {
		t.Errorf("disk at %d, web at %d of %s", disk, web, body)
	}
}

// TestCopiesAreShown: the page of a mirrored disk shows the state of each replica.
func TestCopiesAreShown(t *testing.T) {
	s := newSite(t)
	snap := apitest.Shop()
	snap.Services[0].Mirror.Copies[1] = api.MirrorCopy{Node: "n2", State: api.CopyCatchingUp, ToCopyBytes: 100, CopiedBytes: 42, LeftSeconds: 50}
	s.fake.SetSnapshot(snap)
	c := s.as("viewer")
	if body := s.get(c, "/services").body; !strings.Contains(body, "1 of 3 replicas up to date") {
		t.Error("the list does not show which copies are good")
	}
	body := s.get(c, "/services/disk/n1").body
	for _, want := range []string{"1 of 3 replicas up to date", `<progress max="100" value="42"`, "50 s left", "last up to date <time", "no answer: boom"} {
		if !strings.Contains(body, want) {
			t.Errorf("the page of the disk has no %q", want)
		}
	}
	snap = apitest.Shop()
	snap.Services[0].Mirror.Copies[1].Unconfirmed = true
	s.fake.SetSnapshot(snap)
	if text := plain(s.get(c, "/").body); !strings.Contains(text, "n2 unknown: its node is unreachable") {
		t.Errorf("the replica of an unreachable node: %s", text)
	}
}
