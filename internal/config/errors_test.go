package config

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"srr/internal/agent/kinds"
)

func wantDoubt(t *testing.T, c *Config, want string) {
	t.Helper()
	if want == "" && len(c.Warnings) > 0 || want != "" && (len(c.Warnings) == 0 || !strings.Contains(c.Warnings.Error(), want)) {
		t.Errorf("%v, want %q", c.Warnings, want)
	}
}

// TestMemberAddresses: these are warnings, since such files have always started.
func TestMemberAddresses(t *testing.T) {
	for _, c := range []struct{ peers, voters, want string }{
		{"n1: 10.0.0.1, n2: 10.0.0.2", "n1: 10.0.0.2, n2: 10.0.0.1, pi: 10.0.0.3", "voter n1 is at 10.0.0.2, which is the address of peer n2"},
		{"n1: 10.0.0.1, n2: 10.0.0.2", "n1: 10.9.0.1, n2: 10.9.0.2, pi: 10.9.0.3", ""},
		{"n1: 127.0.1.1, n2: 10.0.0.2", "n1: 10.0.0.1, n2: 10.0.0.2, pi: 10.0.0.3", "peer n1 is at the loopback address 127.0.1.1"},
		{"n1: 10.0.0.1, n2: 10.0.0.2", "n1: 127.0.1.1, n2: 10.0.0.2, pi: 10.0.0.3", "voter n1 is at the loopback address 127.0.1.1"},
		{"n1: 127.0.0.1, n2: 127.0.0.2", "n1: 127.0.0.1, n2: 127.0.0.2, pi: 127.0.0.3", ""},
		{`n1: "10.0.0.1:8444", n2: 10.0.0.2`, "n1: 10.0.0.1, n2: 10.0.0.2, pi: 10.0.0.3", "both use port 8444"},
	} {
		inDir(t, head+fmt.Sprintf("peers: {%s}\nquorum: {voters: {%s}}\n", c.peers, c.voters))
		wantDoubt(t, mustLoad(t), c.want)
	}
}

func TestMirrorDevices(t *testing.T) {
	dir := t.TempDir()
	at := func(name string) string { return filepath.Join(dir, name) }
	if err := errors.Join(os.WriteFile(at("a"), nil, 0o600), os.WriteFile(at("b"), nil, 0o600), os.Symlink("a", at("link"))); err != nil {
		t.Fatal(err)
	}
	for second, want := range map[string]string{"b": "", "link": "is the same device as " + at("a") + " of the mirror one", ".": "is a directory"} {
		inDir(t, head+fmt.Sprintf("quorum: {voters: {n1: 10.0.0.1, n2: 10.0.0.2, n3: 10.0.0.3}}\nservices:\n  one: {mirror: {device: %s}}\n  two: {mirror: {device: %s}}\n", at("a"), at(second)))
		c, err := Load(t.Context(), "srr.yaml", Source{Prober: prober(func(context.Context, kinds.Spec) error { return nil })})
		if err != nil {
			t.Fatal(err)
		}
		wantDoubt(t, c, want)
	}
}

// TestHintsAmongPeersTypedBack: a hint depends on the medium, and on the range of the key.
func TestHintsAmongPeersTypedBack(t *testing.T) {
	const peers = "cluster: shop\npeers: {n1: 192.0.2.1, n2: 192.0.2.2}\n"
	for _, c := range []struct{ file, wrong, want string }{
		{"node: {name: n1}\nservices: {web: {addresses: [%s]}}\n", "192.0.2.80/32", "192.0.2.80@eth0"},
		{"node: {name: n1}\nservices: {web: {addresses: [%s]}}\nrouting: {frr: {protocol: bgp}}\n", "192.0.2.80/32", "192.0.2.80"},
		{"node: {name: n1, heartbeat: %s}\n", "250", "250ms"},
		{"node: {name: n1, heartbeat: %s}\n", "2", "2s"},
	} {
		inDir(t, peers+fmt.Sprintf(c.file, c.wrong))
		_, err := Load(t.Context(), "srr.yaml", Source{})
		ps, _ := errors.AsType[Problems](err)
		if len(ps) == 0 {
			t.Fatalf("%s: %v", c.wrong, err)
		}
		if m := proposal.FindStringSubmatch(ps[0].Hint); m == nil || m[1] != c.want {
			t.Errorf("%s: the hint is %q, want %s", c.wrong, ps[0].Hint, c.want)
		}
		inDir(t, peers+fmt.Sprintf(c.file, c.want))
		mustLoad(t)
	}
}
