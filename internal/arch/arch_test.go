// Package arch enforces the project's import rules as tests: the direction is
// cmd → daemon → shells → pure, drivers never import each other, and a package
// that is not listed fails.
package arch

import (
	"encoding/json"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// pure packages use no socket, file, clock, goroutine, log or randomness, and
// import no packages of this module except pure ones.
var pure = []string{
	"base/timerheap", "tolerance", "compat", "alarm", "node/apply", "base/routerid", "service", "node/selection", "lease", "lease/driver", "cluster/history", "mirror", "mirror/drbd", "node/membership", "node", "discovery", "discovery/signed", "discovery/opaque", "discovery/peers",
	"routing/linkwatch", "discovery/merge",
	"ospf/packet", "ospf/lsdb", "ospf/spf", "watchdog", "watchdog/watchdogtest",
}

// forbiddenInPure are the standard library packages that a pure package must not import.
var forbiddenInPure = []string{
	"os", "os/exec", "net", "net/http", "log", "log/slog", "math/rand", "math/rand/v2",
	"crypto/rand", "sync", "syscall", "io/fs",
}

// allowed lists, for each package that is not pure, the internal packages that it may import
// besides the pure ones. A trailing … allows a whole tree.
var allowed = map[string][]string{
	"platform":                       {"base/cgroup", "base/safepath", "frr/vty", "platform/distro"},
	"platform/distro":                {},
	"platform/platformtest":          {"platform", "platform/distro"},
	"version":                        {},
	"transport":                      {"base/batchio", "base/clock", "base/listener"},
	"base/listener":                  {},
	"base/batchio":                   {},
	"transport/porttest":             {},
	"transport/wiretest":             {},
	"base/clock":                     {},
	"base/memlock":                   {},
	"base/tlsalert":                  {},
	"base/subprocess":                {"base/cgroup"},
	"base/atomicfile":                {},
	"enforcer":                       {"base/cgroup", "base/memlock", "agent/process", "agent/systemd", "base/subprocess", "routing/address", "base/clock", "watchdog/device"},
	"watchdog/device":                {},
	"identity":                       {"base/safepath", "base/atomicfile", "base/clock"},
	"identity/ca":                    {"base/atomicfile", "identity"},
	"identity/enrol":                 {"identity", "identity/ca", "base/clock", "members"},
	"members":                        {"base/clock", "base/tlsalert", "identity", "transport"},
	"identity/identitytest":          {"base/atomicfile", "identity…"},
	"identity/certsync":              {"base/atomicfile", "identity", "identity/ca", "identity/enrol", "base/clock", "members"},
	"cluster/authority":              {"base/atomicfile", "identity", "identity/ca", "members"},
	"identity/login":                 {"identity"},
	"base/redact":                    {},
	"config":                         {"transport", "watchdog/device", "agent", "agent/kinds", "agent/ocf", "agent/systemd", "base/safepath", "config/document", "config/sketch", "dnsupdate", "fenceagent", "base/redact", "base/atomicfile", "identity", "routing", "routing/lan", "routing/subnet", "platform"},
	"config/document":                {},
	"config/sketch":                  {"agent/kinds"},
	"config/wizard":                  {"cluster", "cluster/setup", "config/document", "agent/kinds", "base/atomicfile", "config", "config/sketch", "frr/doctor", "frr/vty", "identity", "identity/ca", "identity/enrol", "routing/subnet"},
	"config/schema":                  {"agent/ocf", "config"},
	"notify/hooks":                   {"base/cgroup", "base/safepath"},
	"keepalived/switchover":          {"agent/process", "base/safepath", "api", "api/client", "config", "base/atomicfile", "routing", "routing/subnet"},
	"checking/weights":               {"checking"},
	"agent/preflight":                {"agent", "agent/process", "base/cgroup", "base/clock", "base/safepath"},
	"journal":                        {"base/atomicfile"},
	"keepalived":                     {"config/sketch", "importing"},
	"importing":                      {"base/atomicfile"},
	"pacemaker":                      {"agent/ocf", "config", "config/sketch", "fenceagent", "importing"},
	"api":                            {},
	"alarm/tracking":                 {"api", "identity"},
	"api/apiserver":                  {"api", "api/command", "base/atomicfile", "base/clock", "identity"},
	"api/command":                    {"api", "api/diagnosis"},
	"api/diagnosis":                  {"api"},
	"api/apitest":                    {"api", "api/apiserver", "api/diagnosis"},
	"api/openapi":                    {"api", "api/apiserver"},
	"api/client":                     {"api", "base/tlsalert"},
	"console":                        {"api", "api/apiserver", "api/client", "contexts", "identity", "identity/enrol", "identity/login", "base/clock", "base/tlsalert"},
	"contexts":                       {"base/safepath", "identity"},
	"console/consoletest":            {"console"},
	"web":                            {"agent/kinds", "api", "api/command", "api/apiserver", "api/diagnosis", "api/client", "config/document", "config/sketch", "console", "base/subprocess", "identity", "identity/enrol", "identity/login", "base/clock", "version"},
	"web/watchertest":                {},
	"daemon/availability":            {"api", "api/diagnosis", "base/atomicfile", "base/clock"},
	"notify":                         {"base/cgroup", "base/safepath", "api", "api/diagnosis", "base/clock"},
	"cli":                            {"cluster", "cluster/setup", "contexts", "api", "api/command", "api/diagnosis", "api/client", "cli/manual", "config/document", "base/clock", "base/textdiff", "base/redact", "base/atomicfile", "identity", "identity/ca", "identity/enrol", "version", "platform"},
	"cli/gen":                        {"cli"},
	"cli/manual":                     {},
	"checking":                       {"agent", "base/clock"},
	"checking/dnscheck":              {"checking"},
	"agent":                          {"base/clock"},
	"agent/agenttest":                {"agent…"},
	"base/cgroup":                    {"base/clock"},
	"base/cgroup/cgrouptest":         {"base/cgroup"},
	"agent/container":                {"agent", "base/cgroup", "agent/process", "base/safepath", "base/clock", "platform/distro"},
	"agent/executable":               {"agent", "agent/process", "base/safepath"},
	"agent/filesystem":               {"agent", "base/cgroup", "agent/process"},
	"agent/foreground":               {"agent", "agent/process", "base/safepath", "base/clock"},
	"agent/kinds":                    {"mirror/server", "agent…"},
	"agent/mirrored":                 {"agent", "agent/process", "base/clock", "mirror/disk", "mirror/server", "mirror/nbd"},
	"agent/makefile":                 {"agent", "base/cgroup", "agent/process", "base/safepath"},
	"agent/none":                     {"agent"},
	"agent/ocf":                      {"agent", "base/cgroup", "agent/filesystem", "agent/ocf/crm", "agent/process", "base/safepath", "base/atomicfile", "base/clock", "platform/distro"},
	"agent/ocf/crm":                  {"agent"},
	"agent/process":                  {"agent", "base/cgroup", "base/clock"},
	"agent/systemd":                  {"agent", "base/cgroup", "agent/process", "base/clock"},
	"base/safepath":                  {"base/clock"},
	"routing":                        {},
	"routing/address":                {"routing", "base/clock"},
	"routing/announcetest":           {"routing", "routing/address", "base/clock"},
	"routing/connections":            {},
	"routing/frr":                    {"frr/doctor", "frr/redistribution", "frr/vty", "routing", "routing/address", "routing/subnet", "base/clock"},
	"routing/hostroute":              {"frr/doctor", "frr/vty", "routing", "base/clock"},
	"routing/lan":                    {"routing", "routing/subnet", "base/clock"},
	"routing/subnet":                 {},
	"frr/vty":                        {},
	"frr/filter":                     {"platform/distro"},
	"frr/redistribution":             {"frr/vty"},
	"frr/ospfapi":                    {},
	"frr/ospfapi/ospfapitest":        {"frr/ospfapi"},
	"frr/frrtest":                    {"frr…"},
	"frr/frrpair":                    {"frr…"},
	"frr/doctor":                     {"frr/filter", "frr/vty", "frr/ospfapi", "routing/subnet"},
	"frr/ecmp":                       {"frr/doctor", "routing"},
	"frr/database":                   {"frr/vty", "ospf/packet"},
	"discovery/signed/signedtest":    {},
	"lease/leasetest":                {},
	"lease/storagewitness":           {"base/memlock", "base/subprocess", "routing/subnet"},
	"lease/votes":                    {"base/clock", "transport"},
	"mirror/nbd":                     {"base/batchio", "base/listener", "platform/distro"},
	"mirror/drbd/drbdtest":           {},
	"mirror/nbd/nbdtest":             {},
	"mirror/disk":                    {"base/batchio"},
	"mirror/blockdev":                {"base/subprocess", "mirror/nbd", "platform/distro"},
	"mirror/server":                  {"base/batchio", "base/atomicfile", "base/memlock", "base/subprocess", "identity", "mirror/blockdev", "mirror/disk", "mirror/nbd", "base/clock", "transport"},
	"base/sdnotify":                  {},
	"lease/witness":                  {"alarm/tracking", "cluster", "api", "api/apiserver", "api/diagnosis", "identity/certsync", "members", "config", "identity", "identity/enrol", "journal", "lease/votes", "base/sdnotify", "base/clock", "transport"},
	"discovery/mediumtest":           {},
	"discovery/direct":               {"identity", "base/clock", "base/listener", "transport"},
	"discovery/ospf":                 {"frr/ospfapi", "base/clock"},
	"daemon":                         {"…"},
	"daemon/subsystem":               {"alarm/tracking", "api", "base/clock", "config", "frr/doctor", "journal"},
	"daemon/subsystem/subsystemtest": {"api", "config", "daemon/subsystem", "journal"},
	"daemon/network":                 {"alarm/tracking", "transport", "api", "base/clock", "checking", "config", "daemon/status", "daemon/subsystem", "discovery/direct", "discovery/ospf", "frr…", "identity…", "journal", "routing…", "platform"},
	"dnsupdate":                      {},
	"fenceagent":                     {"agent/process", "base/cgroup", "base/safepath", "platform/distro"},
	"daemon/fencing":                 {"api", "api/diagnosis", "base…", "config", "daemon/quorum", "daemon/subsystem", "fenceagent", "frr/doctor", "journal"},
	"daemon/notices":                 {"api", "config", "daemon/subsystem", "notify"},
	"daemon/pki":                     {"alarm/tracking", "api", "base/clock", "config", "daemon/subsystem", "discovery/direct", "identity…", "members", "transport"},
	"daemon/quorum":                  {"agent/systemd", "api", "api/diagnosis", "base…", "config", "daemon/subsystem", "enforcer", "frr/doctor", "identity", "journal", "lease/storagewitness", "lease/votes", "lease/witness", "routing/subnet", "watchdog/device"},
	"daemon/services":                {"agent…", "api", "api/diagnosis", "base…", "checking…", "config", "daemon/status", "daemon/subsystem", "dnsupdate", "frr/doctor", "journal", "mirror/server", "notify", "notify/hooks", "routing…", "platform"},
	"daemon/storage":                 {"transport", "agent…", "api", "base…", "config", "config/document", "daemon/quorum", "daemon/status", "daemon/subsystem", "identity", "journal", "mirror/server"},
	"daemon/webconsole":              {"api", "base…", "config", "console", "daemon/pki", "daemon/subsystem", "frr/doctor", "identity…", "members", "web"},
	"base/asynclog":                  {},
	"base/textdiff":                  {},
	"base/sighup":                    {},
	"routing/address/addresstest":    {"routing/address"},
	"cluster":                        {"transport", "api", "base/atomicfile", "base/clock", "cluster/authority", "identity"},
	"cluster/setup":                  {"base/atomicfile", "cluster", "cluster/authority", "identity", "identity/ca", "identity/enrol"},
	"daemon/shared":                  {"api", "api/diagnosis", "routing/subnet", "base/clock", "cluster", "cluster/authority", "cluster/setup", "identity/ca", "config", "config/document", "daemon/subsystem", "identity", "members", "journal"},
	"daemon/demo":                    {"api", "api/apiserver", "api/diagnosis", "base/clock", "console", "daemon/availability", "daemon/network", "daemon/quorum", "daemon/simulation", "daemon/status", "version", "web"},
	"daemon/simulation":              {"api", "api/diagnosis", "daemon/status", "base/subprocess"},
	"daemon/status":                  {"api", "api/diagnosis", "routing"},
}

const module = "srr/internal/"

type pkg struct {
	ImportPath string
	Imports    []string
}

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

func TestImports(t *testing.T) {
	seen := map[string]bool{}
	for _, p := range packages(t) {
		name := strings.TrimPrefix(p.ImportPath, module)
		seen[name] = true
		if name == "arch" {
			continue
		}
		rule, listed := allowed[name]
		isPure := slices.Contains(pure, name)
		if !listed && !isPure {
			t.Errorf("%s is not in the import rules: add it where it belongs", name)
			continue
		}
		for _, imp := range p.Imports {
			own, isOwn := strings.CutPrefix(imp, module)
			switch {
			case name == "lease/leasetest" && imp == "srr/sim/runner": // it is a simulator itself
			case strings.HasPrefix(imp, "srr/sim") && !strings.HasPrefix(name, "daemon"):
				t.Errorf("%s imports %s: only the daemon asks the simulator", name, imp)
			case isPure && slices.Contains(forbiddenInPure, imp):
				t.Errorf("%s is pure and imports %s", name, imp)
			case isOwn && slices.Contains(pure, own):
			case isOwn && !matches(rule, own):
				t.Errorf("%s imports %s", name, own)
			}
		}
	}
	for name := range allowed {
		if !seen[name] {
			t.Errorf("%s has import rules, but does not exist", name)
		}
	}
}

func matches(rule []string, name string) bool {
	return slices.ContainsFunc(rule, func(r string) bool {
		tree, isTree := strings.CutSuffix(r, "…")
		return r == name || isTree && strings.HasPrefix(name, tree)
	})
}

// TestSimulator: sim links only pure packages.
func TestSimulator(t *testing.T) {
	out, err := exec.Command("go", "list", "-deps", "srr/sim/...").Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	for _, dep := range strings.Fields(string(out)) {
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
