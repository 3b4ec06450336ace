//go:build lab

package strict

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/lab/labtest"
)

// outlets are the options files of fence_dummy devices. The first server runs while one of them is on.
type outlets []string

func newOutlets(t *testing.T) outlets {
	dir := t.TempDir()
	all := outlets{filepath.Join(dir, "a"), filepath.Join(dir, "b")}
	for _, path := range all {
		labtest.Must(t, os.WriteFile(path+".state", []byte("on"), 0o600))
		labtest.Must(t, os.WriteFile(path, []byte("status_file="+path+".state\n"), 0o600))
	}
	return all
}

// section is the value of the key fencing.
func (o outlets) section() string {
	var entries []string
	for _, path := range o {
		entries = append(entries, fmt.Sprintf("{node: %s, agent: fence_dummy, options-file: %q}", first, path))
	}
	return "[" + strings.Join(entries, ", ") + "]"
}

// all reports whether all outlets are in a state. The file of one that is being switched may be empty.
func (o outlets) all(state string) bool {
	return !slices.ContainsFunc(o, func(path string) bool {
		text, _ := os.ReadFile(path + ".state")
		return string(text) != state
	})
}

func (o outlets) wire(f *fixture) {
	done := make(chan struct{})
	f.Cleanup(func() { <-done })
	go func() {
		defer close(done)
		for ; f.Ctx.Err() == nil; time.Sleep(5 * time.Millisecond) {
			var err error
			switch off := f.Lab.Off(first); {
			case !off && o.all("off"):
				err = f.powerOff(first)
			case off && o.all("on"):
				err = f.powerOn(first)
			}
			if err != nil {
				f.Error(err)
			}
		}
	}()
}

// TestOneOfTwoPowerSupplies: the device is not verified, and the operator learns why, and how to restore the power.
func TestOneOfTwoPowerSupplies(t *testing.T) {
	o := newOutlets(t)
	f := newFixture(t, Options{Lease: fencingLease, Fencing: o[:1].section()})
	o.wire(f)
	f.Must(f.Gather(f.Ctx, first))
	f.AwaitSrrctl(second, "is not verified", "status")
	f.ExpectSrrctl(second, 1, "several power supplies; restore the power with srrctl fence n1 --on", "fence", first, "--yes")
}

func TestTwoPowerSupplies(t *testing.T) {
	o := newOutlets(t)
	f := newFixture(t, Options{Lease: fencingLease, Fencing: o.section()})
	o.wire(f)
	f.Must(f.Gather(f.Ctx, first))
	f.AwaitSrrctl(second, "is not verified", "status")
	f.ExpectSrrctl(second, 0, "is verified; switching off took", "fence", first, "--yes")
	f.ExpectSrrctl(second, 0, "is powered on", "fence", first, "--on")
	f.Must(f.Gather(f.Ctx, first))
	f.awaitProtection("")
	if cut, started := f.isolateHolder(); started-cut >= earliestExpiry || !f.Lab.Off(first) {
		f.Errorf("it started after %v, and the holder is off: %t", started-cut, f.Lab.Off(first))
	}
}
