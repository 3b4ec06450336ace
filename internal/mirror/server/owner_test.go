package server

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"srr/internal/mirror"
	"srr/internal/mirror/disk"
)

// TestDeviceOfAnotherMirror: the devices of a and b have swapped their names.
func TestDeviceOfAnotherMirror(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, external := range []bool{false, true} {
		dir, p := t.TempDir(), &process{units: map[string]*unit{}}
		for _, name := range []string{"a", "b"} {
			w := DesiredMirror{Service: name, Device: filepath.Join(dir, name), State: dir}
			r := mirror.Record{Mirror: "m" + name, Size: size, Copies: []mirror.Replica{{Node: "n1", ID: name}}}
			if external {
				w.Metadata = w.Device + ".meta"
				r.Externalize(size, mirror.SectorSize)
			}
			must(os.WriteFile(w.Device, []byte(strings.Repeat("x", size+1<<20)), 0o600))
			g, err := disk.Plan(size)
			must(err)
			must(w.location().Create(r.NewHead(&r.Copies[0], g), true, disk.MetaDisk{}))
			p.units[name] = &unit{process: p, node: "n1", desired: w, record: r.String()}
		}
		a, b := p.units["a"], p.units["b"]
		ask := func() Response {
			return p.handleRequest(&Request{Service: "a", Size: size, Overwrite: true, External: external}).Response
		}
		if got := ask(); !strings.HasPrefix(got.Erases, "a replica of mirror ma on ") {
			t.Errorf("external is %v: %+v, want it to say what it erases", external, got)
		}
		a.desired.Device, b.desired.Device = b.desired.Device, a.desired.Device
		if got := ask(); !strings.Contains(got.Unfit, "holds the replica of the disk b") {
			t.Errorf("external is %v: %+v, want a refusal", external, got)
		}
		r, err := mirror.Parse(a.record)
		must(err)
		must(r.Add("n1", "new", true))
		a.desired.Data = r.String()
		if err := a.openDevice(&a.desired); err == nil || strings.Contains(err.Error(), "--overwrite") {
			t.Errorf("external is %v: %v, want a refusal that does not suggest --overwrite", external, err)
		}
		b.record = strings.Replace(b.record, "n1", "n2", 1)
		if got := ask(); got.Unfit != "" {
			t.Errorf("external is %v: a removed replica is refused: %s", external, got.Unfit)
		}
	}
}
