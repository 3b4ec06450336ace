package config

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"srr/internal/agent/kinds"
)

const fencedCluster = "cluster: c\nnode: {name: n1}\npeers: {n1: 192.0.2.1, n2: 192.0.2.2, n3: 192.0.2.3}\nquorum: {voters: [n1, n2, n3]}\nfencing:\n"

func TestFencingErrors(t *testing.T) {
	const n2 = "  - {node: n2, agent: fence_x, options-file: /f/2}\n"
	for section, want := range map[string]string{
		"  - {node: n9, agent: fence_x, options-file: /f/9}":      "srr.yaml:6:12: n9 is not a server of this cluster; the servers are n1, n2, n3",
		"  - {node: n2, agent: fence_x -p y, options-file: /f/2}": "neither a name nor an absolute path",
		"  - {node: n2, agent: fence_x}":                          `"options-file" is missing`,
		n2 + n2:                                                   "n2 has two fence devices with the same options file",
		n2 + "  - {node: n3, agent: fence_x, options-file: /f/2}": "n3 has the options file of n2",
	} {
		inDir(t, fencedCluster+section)
		if _, err := Load(t.Context(), "srr.yaml", Source{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", section, err, want)
		}
	}
}

// TestFenceFilesDoNotPreventStart: faults of the host are refused, but srrd starts. A node's own device is not checked.
func TestFenceFilesDoNotPreventStart(t *testing.T) {
	options := filepath.Join(t.TempDir(), "n2")
	write(t, options, "ip=192.0.2.102\n")
	if err := os.Chmod(options, 0o644); err != nil {
		t.Fatal(err)
	}
	inDir(t, "cluster: c\nnode: {name: n1, router-id: 10.0.0.1}\nquorum: {voters: {n1: 10.0.0.1, n2: 10.0.0.2, n3: 10.0.0.3}}\nfencing:\n"+
		"  - {node: n1, agent: fence_absent, options-file: /absent}\n  - {node: n2, agent: fence_absent, options-file: "+options+"}\n")
	host := prober(func(context.Context, kinds.Spec) error { return nil })
	_, err := Load(t.Context(), "srr.yaml", Source{Prober: host})
	for _, want := range []string{"srr.yaml:6:23: the fence agent /usr/sbin/fence_absent does not exist", "chmod 600 " + options} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
	if c, err := Load(t.Context(), "srr.yaml", Source{Prober: host, AtStart: true}); err != nil || len(c.Unvalidated) != 2 || len(c.Fencing) != 2 {
		t.Errorf("at the start: %v", err)
	}
}

func TestFencingIsShareable(t *testing.T) {
	const section = "fencing:\n  - {node: n2, agent: fence_x, options-file: /f/2}\n"
	docs, _, err := Split("in.yaml", section)
	if err != nil {
		t.Fatal(err)
	}
	inDir(t, "shared: true\n"+strings.TrimSuffix(fencedCluster, "fencing:\n"))
	shared := &Shared{Documents: docs, Members: []Member{{Name: "n1", Peer: mustLoad(t).Peers[0].Address}}}
	// n2 has been removed from the cluster, which must not invalidate the settings. Its device is neither used nor checked.
	host := prober(func(context.Context, kinds.Spec) error { return nil })
	if c, err := mustLoad(t).WithShared(t.Context(), shared, nil, host); err != nil {
		t.Errorf("%q: %v", docs, err)
	} else if len(c.Fencing) != 0 || strings.Contains(c.Unvalidated.Error(), "/f/2") || !strings.Contains(c.Warnings.Error(), "remove the entry") {
		t.Errorf("devices %v, faults %v, warnings %v", c.Fencing, c.Unvalidated, c.Warnings)
	}
	shared.Members = append(shared.Members, Member{Name: "n2", Peer: mustLoad(t).Peers[1].Address})
	if c, err := mustLoad(t).WithShared(t.Context(), shared, nil, nil); err != nil || len(c.Fencing) != 1 {
		t.Errorf("with n2 as a member: %v", err)
	}
}

func TestSeveralFenceDevices(t *testing.T) {
	inDir(t, fencedCluster+"  - {node: n3, agent: fence_x, options-file: /f/3a, timeout: 2m}\n"+
		"  - {node: n2, agent: fence_x, options-file: /f/2}\n  - {node: n3, agent: fence_y, options-file: /f/3b}\n")
	c := mustLoad(t)
	if got := formatFencing(c.Fencing); got != "n2 fence_x /f/2; n3 fence_x /f/3a timeout 2m0s; n3 fence_y /f/3b" || c.Fencing[0].Timeout != 20*time.Second {
		t.Error(got)
	}
}

// TestFenceOptionsAreReviewed: objections are warnings, since such options have always been accepted.
func TestFenceOptionsAreReviewed(t *testing.T) {
	const cluster = "cluster: c\nnode: {name: n1, router-id: 10.0.0.1}\nquorum: {voters: {n1: 10.0.0.1, n2: 10.0.0.2, n3: 10.0.0.3}}\nfencing:\n"
	dir := t.TempDir()
	for name, text := range map[string]string{"a": "delay=15\nstatusfile=/x\n", "b": "plug=1\n", "agent": "#!/bin/sh\nexit 1\n"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	inDir(t, cluster+strings.ReplaceAll("  - {node: n2, agent: fence_dummy, options-file: DIR/a}\n  - {node: n2, agent: DIR/agent, options-file: DIR/b}\n", "DIR", dir))
	c, err := Load(t.Context(), "srr.yaml", Source{Prober: prober(func(context.Context, kinds.Spec) error { return nil })})
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"/a, line 1: delay slows", "/a, line 2: fence_dummy has no such option", "the options are not checked: agent metadata: exit code 1"} {
		if !strings.Contains(c.Warnings.Error(), want) {
			t.Errorf("%v, want %q", c.Warnings, want)
		}
	}
}

func TestRequiredFencingIsRefused(t *testing.T) {
	const fast = "disk: {group: g, mirror: {device: /dev/vdb, mount: /srv, takeover: fast}}"
	for services, want := range map[string]string{
		"db: {group: g, exec: /bin/true, fencing: required}":          "needs a strict service",
		"db: {group: g, exec: /bin/true, fencing: required}, " + fast: "contradicts takeover: fast of disk",
	} {
		inDir(t, strings.TrimSuffix(fencedCluster, "fencing:\n")+"groups: {g: {}}\nservices: {"+services+"}\n")
		if _, err := Load(t.Context(), "srr.yaml", Source{}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v, want %q", services, err, want)
		}
	}
}
