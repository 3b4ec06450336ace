package server

import (
	"path/filepath"
	"strings"
	"testing"

	"srr/internal/mirror"
)

// TestAdoption: the voters lose their state under a running process. It points to accept, reports its
// header, and serves the adopted replica under a lease with a lower epoch.
func TestAdoption(t *testing.T) {
	t.Parallel()
	x := newServed(t)
	w := &x.want
	w.Socket, w.Serve, w.Attempt = filepath.Join(t.TempDir(), "disk.sock"), true, 1
	x.until("it is served", func(s *State) bool { return s.Serving == 5 })
	x.stop()
	p := &process{units: map[string]*unit{"disk": x.unit}}
	if in := p.handleRequest(&Request{Service: "renamed", Inspect: true}).Inspection; in.Head != nil || in.Others[x.c.record.Mirror] != "disk" {
		t.Errorf("under another name: %+v", in)
	}

	w.Data, w.Lease = "", Lease{Recorded: true}
	x.until("it points to accept", func(s *State) bool { return s.Faulty() && strings.HasSuffix(s.Problem, "srrctl mirror accept disk n1") })
	if got := p.handleRequest(&Request{Service: "disk"}).Unfit; !strings.Contains(got, "mirror accept disk n1") || strings.Contains(got, "--overwrite") {
		t.Errorf("create is refused with %q", got)
	}
	h := p.handleRequest(&Request{Service: "disk", Inspect: true}).Inspection.Head
	if h == nil || h.Epoch != 5 {
		t.Fatalf("the header is %+v", h)
	}
	r, err := mirror.Rebuild("n1", map[string]mirror.Head{"n1": *h}, "0123456789abcdef")
	if err != nil {
		t.Fatal(err)
	}
	w.Data, w.Serve, w.Attempt = r.String(), true, 2
	w.Lease = Lease{Epoch: 2, Until: 1 << 62, Recorded: true}
	x.until("it is served again", func(s *State) bool { return s.Serving == 2 })
	x.stop()
}
