// Package arch has the tests that enforce the structure of the code: which packages are pure, the direction of imports,
// and a few rules of style.
package arch

import (
	"encoding/json"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// pure packages use no socket, file, clock, goroutine, log or randomness, and import no packages of this module except
// pure ones.
var pure = []string{
	"alarm",
	"base/compat", "base/routerid", "base/timerheap", "base/tolerance",
	"doctor",
	"drift",
	"fencing/watchdog", "fencing/watchdog/watchdogtest",
	"lease", "lease/driver",
	"medium", "medium/merge", "medium/ospf/opaque", "medium/peers/protocol", "medium/signed",
	"mirror", "mirror/drbd", "mirror/history", "mirror/history/historytest", "mirror/restore",
	"node", "node/apply", "node/membership", "node/selection",
	"ospf/lsdb", "ospf/packet", "ospf/spf",
	"routing/linkwatch", "routing/tickle", "routing/uplink",
	"service",
	"sharedconfig/history",
}

// forbiddenInPure are the standard library packages that a pure package must not import.
var forbiddenInPure = []string{
	"os", "os/exec", "net", "net/http", "log", "log/slog", "math/rand", "math/rand/v2",
	"crypto/rand", "sync", "syscall", "io/fs",
}

// sharedTypes declare the types and interfaces of their folder, and import only pure packages.
var sharedTypes = []string{"api", "routing"}

// folderLayers orders the folders of internal/. Besides pure packages and shared types, a package may import only from its own
// folder and from earlier layers. So the folders of one layer are independent of each other.
var folderLayers = [][]string{
	{"alarm", "arch", "base", "drift", "ospf", "service"},
	{"node"},
	{"frr", "identity", "journal"},
	{"doctor", "status", "transport"},
	{"api", "lease", "medium", "mirror", "notify", "pki", "routing"},
	{"agent", "sharedconfig"},
	{"fencing", "health"},
	{"config", "platform"},
	{"cli", "console", "migrate", "witness"},
	{"daemon"},
	{"demo"},
}

// denied lists the trees that a package must not import, although the layers would allow it.
var denied = map[string][]string{
	// The console faces untrusted clients, and holds no key or state of srrd.
	"console": {"agent/process", "fencing", "journal", "lease", "mirror", "pki/ca", "sharedconfig"},
	// The enforcer is locked in memory, and must not depend on the network.
	"fencing/enforcer": {"api", "identity", "lease/votes", "mirror", "transport"},
}

// simulating packages may import the simulator.
var simulating = []string{"daemon", "daemon/quorum", "daemon/services", "demo", "status/simulation"}

const module = "srr/internal/"

type pkg struct {
	ImportPath string
	Imports    []string
}

func (p pkg) name() string { return strings.TrimPrefix(p.ImportPath, module) }

func packages(t *testing.T) []pkg {
	t.Helper()
	cmd := exec.Command("go", "list", "-tags", "lab", "-json=ImportPath,Imports", "srr/internal/...")
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go list: %v: %s", err, stderr.String())
	}
	var ps []pkg
	for d := json.NewDecoder(strings.NewReader(string(out))); d.More(); {
		var p pkg
		if err := d.Decode(&p); err != nil {
			t.Fatal(err)
		}
		ps = append(ps, p)
	}
	return ps
}

func folderOf(name string) string {
	folder, _, _ := strings.Cut(name, "/")
	return folder
}

// layerOf returns the index of a package's layer, or -1.
func layerOf(name string) int {
	return slices.IndexFunc(folderLayers, func(folders []string) bool { return slices.Contains(folders, folderOf(name)) })
}

func TestImportDirection(t *testing.T) {
	for _, p := range packages(t) {
		name := p.name()
		if layerOf(name) < 0 {
			t.Errorf("the folder of %s is in no layer, want it in folderLayers and in docs/internals/architecture.md", name)
			continue
		}
		for _, path := range p.Imports {
			if strings.HasPrefix(path, "srr/sim") && !slices.Contains(simulating, name) {
				t.Errorf("%s imports %s, want the simulator only in %q", name, path, simulating)
			}
			imported, isInternal := strings.CutPrefix(path, module)
			isUnrestricted := slices.Contains(pure, imported) || slices.Contains(sharedTypes, imported)
			if !isInternal || isUnrestricted || folderOf(imported) == folderOf(name) {
				continue
			}
			if layerOf(imported) >= layerOf(name) {
				t.Errorf("%s imports %s, want only imports from earlier layers", name, imported)
			}
		}
	}
}

func isBelow(name, tree string) bool { return name == tree || strings.HasPrefix(name, tree+"/") }

func isTestHelper(name string) bool { return strings.HasSuffix(name, "test") || name == "frr/frrpair" }

func TestDeniedImports(t *testing.T) {
	for _, p := range packages(t) {
		name := p.name()
		for _, path := range p.Imports {
			imported, isInternal := strings.CutPrefix(path, module)
			if !isInternal {
				continue
			}
			if isTestHelper(imported) && !isTestHelper(name) {
				t.Errorf("%s imports %s, want test helpers only in tests", name, imported)
			}
			if slices.ContainsFunc(denied[name], func(tree string) bool { return isBelow(imported, tree) }) {
				t.Errorf("%s imports %s, want none of %q", name, imported, denied[name])
			}
		}
	}
}

func TestPurePackages(t *testing.T) {
	imports := map[string][]string{}
	for _, p := range packages(t) {
		imports[p.name()] = p.Imports
	}
	for _, name := range slices.Concat(pure, sharedTypes) {
		paths, exists := imports[name]
		if !exists {
			t.Errorf("%s is listed, want it to exist", name)
		}
		for _, path := range paths {
			imported, isInternal := strings.CutPrefix(path, module)
			if isInternal && !slices.Contains(pure, imported) {
				t.Errorf("%s imports %s, want only pure packages", name, imported)
			}
			if slices.Contains(pure, name) && slices.Contains(forbiddenInPure, path) {
				t.Errorf("%s imports %s, want no I/O, locks or randomness in a pure package", name, path)
			}
		}
	}
}

// TestSimulator: sim links only pure packages.
func TestSimulator(t *testing.T) {
	out, err := exec.Command("go", "list", "-deps", "srr/sim/...").Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	for dep := range strings.FieldsSeq(string(out)) {
		if own, isOwn := strings.CutPrefix(dep, module); isOwn && !slices.Contains(pure, own) {
			t.Errorf("sim links %s, which is not pure", own)
		}
	}
}

// TestCommands: srrctl knows the daemon only through the API.
func TestCommands(t *testing.T) {
	out, err := exec.Command("go", "list", "-deps", "srr/cmd/srrctl").Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	for _, bad := range []string{"api/apiserver", "daemon", "node", "config", "agent", "routing", "journal"} {
		if slices.Contains(strings.Fields(string(out)), module+bad) {
			t.Errorf("srrctl links %s%s: it talks to the daemon through the API only", module, bad)
		}
	}
}
