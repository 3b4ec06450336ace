package fenceagent

import (
	"crypto/sha256"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// outlet returns a device of the real fence_dummy that is on.
func outlet(t *testing.T) Device {
	t.Helper()
	dir := t.TempDir()
	state := write(t, filepath.Join(dir, "state"), "on", 0o600)
	return Device{"fence_dummy", write(t, filepath.Join(dir, "options"), "status_file="+state, 0o600)}
}

func TestSetIsOffOnlyIfAllAre(t *testing.T) {
	a, b := outlet(t), outlet(t)
	set := Set{load(t, a), load(t, b)}
	if err := set[1].Switch(t.Context(), Off); err != nil {
		t.Fatal(err)
	}
	if r := set.Status(t.Context()); r.Power() != On || !slices.Equal(r.Off(), []string{b.OptionsFile}) {
		t.Errorf("one is off: %+v", r)
	}
	if err := set.Switch(t.Context(), Off); err != nil {
		t.Fatal(err)
	}
	if r := set.Status(t.Context()); r.Power() != Off {
		t.Errorf("both are off: %+v", r)
	}
}

func TestFailureOfOneDevice(t *testing.T) {
	broken, working := device(t, "agent", "echo no route; exit 1", "ip=a"), outlet(t)
	set := Set{load(t, broken), load(t, working)}
	if err := set.Switch(t.Context(), Off); err == nil || err.Error() != broken.OptionsFile+": agent off: exit code 1: no route" {
		t.Error(err)
	}
	if r := set.Status(t.Context()); r.Power() != "" || r[1].Power != Off {
		t.Errorf("%+v", r)
	}
	if err := os.Remove(broken.OptionsFile); err != nil {
		t.Fatal(err)
	}
	if set, err := LoadSet([]Device{working, broken}, Run); set != nil || err == nil {
		t.Errorf("loaded %d of the devices: %v", len(set), err)
	}
}

// TestDevicesAreSwitchedTogether: each agent succeeds only once the other has started.
func TestDevicesAreSwitchedTogether(t *testing.T) {
	dir := t.TempDir()
	script := strings.ReplaceAll(`touch DIR/$$; for i in $(seq 400); do [ $(ls DIR | wc -l) = 2 ] && exit; sleep 0.05; done; exit 1`, "DIR", dir)
	set := Set{load(t, device(t, "agent", script, "plug=1")), load(t, device(t, "agent", script, "plug=2"))}
	if err := set.Switch(t.Context(), Off); err != nil {
		t.Error(err)
	}
}

func TestSetDigest(t *testing.T) {
	a, b, c := load(t, device(t, "x", "", "plug=1")), load(t, device(t, "x", "", "plug=2")), load(t, device(t, "x", "", "plug=3"))
	if (Set{a}).Digest() != sha256.Sum256([]byte("x\nplug=1\n")) {
		t.Error("the digest of a single device differs from that of 1.0.0")
	}
	both := Set{a, b}.Digest()
	if both != (Set{b, a}).Digest() {
		t.Error("the order changes the digest")
	}
	for _, other := range []Set{{a}, {b}, {a, c}, {a, b, c}} {
		if other.Digest() == both {
			t.Errorf("another set of %d devices has the same digest", len(other))
		}
	}
}
