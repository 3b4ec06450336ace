package server

import (
	"net"
	"path/filepath"
	"strings"
	"testing"

	"srr/internal/mirror"
)

// TestPrimaryRequest: any node gets the progress, and only one with a replica changes a verification.
func TestPrimaryRequest(t *testing.T) {
	t.Parallel()
	x := newServed(t)
	x.c.record.Size = size
	x.want.Data = x.c.record.String()
	p := x.unit.process
	p.units = map[string]*unit{"disk": x.unit}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = p.newListener(x.identity).Serve(t.Context(), l) }()
	ask := func(q PrimaryRequest) (Response, error) {
		return Request{OfPrimary: &q}.Send(t.Context(), x.c.nodes["n2"].identity, "n1", l.Addr().(*net.TCPAddr).AddrPort())
	}
	if a, err := ask(PrimaryRequest{Service: "disk"}); err == nil {
		t.Errorf("a standby answers %+v", a)
	}
	x.want.Serve, x.want.Attempt, x.want.Socket = true, 1, filepath.Join(t.TempDir(), "disk.sock")
	x.until("it runs", func(s *State) bool { return s.Serving != 0 })
	defer x.stop()
	if r := p.handlePrimaryRequest(&PrimaryRequest{Service: "disk"}, "witness"); r.Progress == nil || len(r.Progress.Copies) != len(x.c.record.Copies) {
		t.Errorf("the progress: %+v", r)
	}
	if r := p.handlePrimaryRequest(&PrimaryRequest{Service: "disk", Verify: 7}, "witness"); !strings.Contains(r.Error, "witness has no replica") {
		t.Errorf("a node without a replica: %+v", r)
	}
	if _, err := ask(PrimaryRequest{Service: "disk", Verify: 7, Keep: "n9"}); err == nil || !strings.Contains(err.Error(), "n9 has no up-to-date replica") {
		t.Errorf("with an unknown node to keep: %v", err)
	}
	for _, q := range []PrimaryRequest{{Service: "disk", Verify: 7}, {Service: "disk", StopVerify: true}} {
		answered := make(chan error, 1)
		go func() { _, err := ask(q); answered <- err }()
		x.until("it is answered", func(*State) bool { return len(answered) > 0 })
		r, _ := mirror.Parse(x.want.Data)
		if err := <-answered; err != nil || r.Verify.Began != 7 || r.Verify.Running() == q.StopVerify {
			t.Errorf("%+v: the voters have %+v: %v", q, r.Verify, err)
		}
	}
}
