package config

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	"srr/internal/agent/kinds"
)

// TestDeviceChanges: a new device costs the node its replica, so the change waits until the service is inactive.
// Devices differ between nodes, so the digest stays.
func TestDeviceChanges(t *testing.T) {
	const text = head + `quorum: {voters: {n1: 10.0.0.1, n2: 10.0.0.2, n3: 10.0.0.3}}
services:
  disk: {mirror: {device: /dev/a}}
`
	inDir(t, text)
	old := mustLoad(t)
	write(t, "srr.yaml", strings.Replace(text, "/dev/a", "/dev/b", 1))
	next := mustLoad(t)
	const change = `service disk: mirror.device "/dev/a" → "/dev/b"`
	for inactive, want := range map[bool][2]string{true: {change, ""}, false: {"", change + " (" + whileInactive.explain() + ")"}} {
		live, blocked := Diff(old, next, Running{Inactive: func(string) bool { return inactive }})
		if got := [2]string{lines(live), lines(blocked)}; got != want {
			t.Errorf("inactive %v: %q, want %q", inactive, got, want)
		}
	}
	if digest(&old.Services[0]) != digest(&next.Services[0]) {
		t.Error("the device is in the digest")
	}
}

// TestMissingDevice: it is a warning, and srrd starts.
func TestMissingDevice(t *testing.T) {
	device := filepath.Join(t.TempDir(), "missing")
	inDir(t, head+`quorum: {voters: {n1: 10.0.0.1, n2: 10.0.0.2, n3: 10.0.0.3}}
services:
  disk: {mirror: {device: `+device+`, socket: /run/disk}}
`)
	c, err := Load(t.Context(), "srr.yaml", Source{Prober: prober(func(ctx context.Context, s kinds.Spec) error { return s.Validate(ctx) })})
	if err != nil {
		t.Fatal(err)
	}
	if got := c.Warnings.Error(); !strings.Contains(got, "cannot hold a replica of the disk: stat "+device) {
		t.Errorf("the warnings are: %s", got)
	}
}

// TestMirrorSettings: a reload applies them to a running disk, and nodes with other values agree about the service.
func TestMirrorSettings(t *testing.T) {
	const text = `cluster: shop
node: {name: n1, router-id: 10.0.0.1}
quorum: {voters: {n1: 10.0.0.1, n2: 10.0.0.2, n3: 10.0.0.3}}
services:
  disk: {mirror: {device: /dev/a}}
`
	inDir(t, text)
	old := mustLoad(t)
	write(t, "srr.yaml", strings.NewReplacer("/dev/a", "/dev/a, timeout: 5s, verify-every: 0", "name: n1", "name: n1, resync-rate: 400Mbit/s").Replace(text))
	next := mustLoad(t)
	live, blocked := Diff(old, next, Running{Inactive: func(string) bool { return false }})
	const want = `node: node.resync-rate "no limit" → "50MB/s"|service disk: mirror.timeout "2s" → "5s"|` +
		`service disk: mirror.verify-every "30d" → "0s"`
	if lines(live) != want || blocked != nil {
		t.Errorf("live:\n%s\nblocked:\n%s", lines(live), lines(blocked))
	}
	if s := &next.Services[0]; digest(&old.Services[0]) != digest(s) || s.Agent.String() != "mirror as a device" {
		t.Errorf("the settings are in the digest; the agent is %q", s.Agent.String())
	}
}

func TestResyncRate(t *testing.T) {
	for text, want := range map[string]Rate{
		"50MiB/s": 50 << 20, "50 MB/s": 50e6, "1.5Gbit/s": 187_500_000, "800kbit/s": 100_000, "512KiB/s": 512 << 10,
		"50": 0, "50MiB": 0, "50Mb/s": 0, "0MiB/s": 0, "-1MiB/s": 0, "1kB/s": 0, "[1]": 0, strings.Repeat("9", 400) + "GB/s": 0,
	} {
		inDir(t, "cluster: shop\nnode: {name: n1, router-id: 10.0.0.1, resync-rate: "+text+"}\n")
		c, err := Load(t.Context(), "srr.yaml", Source{Prober: prober(func(context.Context, kinds.Spec) error { return nil })})
		if (err != nil) != (want == 0) || err == nil && c.ResyncRate != want {
			t.Errorf("%s: want %d: %v", text, want, err)
		}
	}
}

// TestMountOptions: a change of the mount waits until the service is inactive, and one of mkfs does not.
func TestMountOptions(t *testing.T) {
	text := func(more string) string {
		return head + "quorum: {voters: {n1: 10.0.0.1, n2: 10.0.0.2, n3: 10.0.0.3}}\nservices:\n  disk: {mirror: {device: /dev/a" + more + "}}\n"
	}
	inDir(t, text(", mount: /srv"))
	old := mustLoad(t)
	write(t, "srr.yaml", text(`, mount: /srv, mount-options: "noatime,nodev", mkfs-options: [-m, "0"]`))
	live, blocked := Diff(old, mustLoad(t), Running{Inactive: func(string) bool { return false }})
	if !strings.Contains(lines(live), "mirror.mkfs-options") || !strings.Contains(lines(blocked), "noatime,nodev") {
		t.Errorf("live: %s; blocked: %s", lines(live), lines(blocked))
	}
	for more, want := range map[string]string{
		", mount-options: noatime":                    "without mount",
		`, mount: /srv, mount-options: "ro,offset=1"`: "the option offset",
		", socket: /run/disk, mkfs-options: [-q]":     "behind a socket",
	} {
		write(t, "srr.yaml", text(more))
		if _, err := Load(t.Context(), "srr.yaml", Source{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", more, err)
		}
	}
}

func TestMetadataNeedsItsOwnPlace(t *testing.T) {
	for services, want := range map[string]string{
		`disk: {mirror: {device: /dev/a, metadata: /dev/a}}`:                                       "would overwrite /dev/a",
		`disk: {mirror: {device: /dev/a, metadata: /dev/b, drbd-metadata: "/dev/b[1]"}}`:           "would overwrite /dev/b",
		`disk: {mirror: {device: /dev/a, metadata: /m, drbd-metadata: "/dev/b[x]"}}`:               "PATH[INDEX]",
		`disk: {mirror: {device: /dev/a, metadata: /srv/m, mount: /srv}}`:                          "is below /srv",
		`a: {mirror: {device: /dev/a, metadata: /m}}, b: {mirror: {device: /dev/b, metadata: /m}}`: "already used",
		`a: {mirror: {device: /dev/a}}, b: {mirror: {device: /dev/b, metadata: /dev/a}}`:           "already used",
	} {
		inDir(t, head+"quorum: {voters: {n1: 10.0.0.1, n2: 10.0.0.2, n3: 10.0.0.3}}\nservices: {"+services+"}\n")
		if _, err := Load(t.Context(), "srr.yaml", Source{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", services, err)
		}
	}
}
