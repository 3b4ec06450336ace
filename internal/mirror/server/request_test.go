package server

import (
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestRequest: a node reports in advance why it could not create a replica.
func TestRequest(t *testing.T) {
	x := newServed(t)
	x.until("it is open", func(s *State) bool { return s.Device != "" })
	p := &process{log: slog.New(slog.DiscardHandler), units: map[string]*unit{"open": x.unit}}
	dir, data := t.TempDir(), make([]byte, size+1<<20)
	for _, name := range []string{"blank", "used", "missing"} {
		p.units[name] = &unit{desired: DesiredMirror{Device: filepath.Join(dir, name), Use: Use{Mount: dir}}}
	}
	for i, name := range []string{"blank", "used"} {
		data[1080] = byte(i)
		if err := os.WriteFile(filepath.Join(dir, name), data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = p.newListener(x.identity).Serve(t.Context(), l) }()
	ask := func(q Request) (Response, error) {
		return q.Send(t.Context(), x.c.nodes["n2"].identity, "n1", l.Addr().(*net.TCPAddr).AddrPort())
	}
	for q, want := range map[Request]string{
		{Service: "blank", Primary: true}:                   "is not empty",
		{Service: "blank", Size: size}:                      "",
		{Service: "blank", Size: size + 1, Overwrite: true}: "take a larger device",
		{Service: "used", Size: size}:                       "--overwrite",
		{Service: "used", Size: size, Overwrite: true}:      "",
		{Service: "missing", Size: size, Overwrite: true}:   "no such file",
		{Service: "open", Size: size}:                       "--overwrite",
		{Service: "open", Size: size, Overwrite: true}:      "",
	} {
		if got, err := ask(q); err != nil || !strings.Contains(got.Unfit, want) || want == "" && (got.Unfit != "" || got.Room != size) {
			t.Errorf("%+v: %+v, want %q: %v", q, got, want, err)
		}
	}
	own := Request{Service: "blank"}
	if got, err := own.Send(t.Context(), x.identity, "n1", l.Addr().(*net.TCPAddr).AddrPort()); err != nil || got.Room != size {
		t.Errorf("a node asks its own process: %+v, %v", got, err)
	}
	if _, err := ask(Request{Service: "other"}); err == nil {
		t.Error("a node that has not looked at a device calls it good")
	}
}
