package weights

import (
	"os"
	"path/filepath"
	"testing"

	"srr/internal/health"
	"srr/internal/service"
)

func TestCommand(t *testing.T) {
	for _, c := range []struct {
		weight   int
		reverse  bool
		up, down int
	}{{10, false, 10, 0}, {-10, false, 0, -10}, {10, true, -10, 0}, {-10, true, 0, 10}} {
		p := &Probe{Check: &Command{}, Weight: c.weight, Reverse: c.reverse}
		if _, complete := Sum([]*Probe{p}); complete {
			t.Error("complete without a result")
		}
		for i, step := range []struct {
			verdict, last service.Health
			want          int
		}{
			{service.Unknown, service.Down, c.down}, // the first result counts, whatever fall is
			{service.Unknown, service.Up, c.down},
			{service.Up, service.Up, c.up},
			{service.Up, service.Down, c.up},
			{service.Down, service.Down, c.down},
		} {
			p.Take(health.Report{Health: step.verdict, Last: health.Result{Health: step.last}})
			if got, complete := Sum([]*Probe{p}); got != step.want || !complete {
				t.Errorf("%+v, step %d: %d", c, i, got)
			}
		}
	}
}

func TestFile(t *testing.T) {
	file := &File{filepath.Join(t.TempDir(), "f")}
	for text, want := range map[string]int{"missing": 0, "": 0, "x": 0, "3\n": -60, " -2 why": 40, "0x10": -320, "99999999999999999999": -limit} {
		_ = os.Remove(file.Path)
		if text != "missing" {
			if err := os.WriteFile(file.Path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		p, r := &Probe{Check: file, Weight: -20}, file.Check(t.Context())
		p.Take(health.Report{Health: r.Health, Last: r})
		if got, _ := Sum([]*Probe{p}); got != want {
			t.Errorf("%q: %d, want %d", text, got, want)
		}
	}
}
