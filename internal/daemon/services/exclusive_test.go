package services

import (
	"context"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"srr/internal/agent"
	"srr/internal/agent/executable"
	"srr/internal/agent/kinds"
	"srr/internal/agent/process"
	"srr/internal/config"
	"srr/internal/health"
	"srr/internal/service"
)

// engineScript is the script of a resource whose work is delegated, here represented by a file. Its stop fails silently
// while the file "away" exists.
const engineScript = `#!/bin/sh
cd DIR
case $1 in
start) touch work ;;
stop) [ -e away ] || rm -f work; true ;;
check) CHECK ;;
esac
`

// A stop that ends in "|| true" does not release an exclusive service while its own check reports up.
func TestStopIsNotVerifiedAgainstTheCheck(t *testing.T) {
	network := service.Spec{Name: "engine", Addresses: []netip.Addr{netip.MustParseAddr("10.71.100.1")}}
	database := network
	database.Release = service.ReleaseVerified
	for _, c := range []struct {
		spec           service.Spec
		check          string
		away, verified bool
	}{
		{service.Spec{Name: "engine"}, "[ -e work ]", false, true},
		{service.Spec{Name: "engine"}, "[ -e work ]", true, false},
		{service.Spec{Name: "engine"}, "true", true, true},                             // the check always reports up
		{service.Spec{Name: "engine"}, "[ ! -e work ] && exit 1; exit 75", true, true}, // the result is unknown
		{database, "[ -e work ]", false, true},
		{database, "[ -e work ]", true, false},
		{network, "[ -e work ]", true, true}, // it may run twice for a while
	} {
		dir := t.TempDir()
		path := filepath.Join(dir, "run")
		text := strings.NewReplacer("DIR", dir, "CHECK", c.check).Replace(engineScript)
		if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
		a, err := executable.New(&process.Host{RunDir: dir}, "engine", executable.Options{Path: path})
		if err != nil {
			t.Fatal(err)
		}
		services := []config.Service{{Spec: c.spec, Agent: kinds.Spec{Kind: "exec"}}}
		services[0].Check = config.CheckSpec{Kind: config.CheckPrimitive, Timeout: 20 * time.Second}
		check := &health.Primitive{Caller: a, Request: func() agent.Request { return agent.Request{Service: "engine"} }}
		called := agentsToCall(services, agentSet{byName: map[string]agent.Agent{"engine": a}},
			checkerSet{byName: map[string]health.Check{"engine": check}}, dir)["engine"]
		call := func(p service.Primitive) service.Result {
			return called.Call(context.Background(), agent.Request{Service: "engine", Primitive: p, Timeout: 20 * time.Second})
		}
		call(service.Start)
		if c.away {
			if err := os.WriteFile(filepath.Join(dir, "away"), nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if res := call(service.Stop); res.Verified != c.verified {
			t.Errorf("%v, check %s, the keeper away %t: %+v", c.spec.Addresses, c.check, c.away, res)
		}
		os.Remove(filepath.Join(dir, "away"))
		if res := call(service.Stop); !res.Verified {
			t.Errorf("%v, check %s, the keeper is back: %+v", c.spec.Addresses, c.check, res)
		}
	}
}

// TestOtherCheckProvesNothing: the calibration of one check does not apply to another that a reload has introduced.
func TestOtherCheckProvesNothing(t *testing.T) {
	dir := t.TempDir()
	const name = "engine"
	text := strings.NewReplacer("DIR", dir, "CHECK", "[ -e work ]").Replace(engineScript)
	path := filepath.Join(dir, "run")
	if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}
	a, err := executable.New(&process.Host{RunDir: dir}, name, executable.Options{Path: path})
	if err != nil {
		t.Fatal(err)
	}
	call := func(checked config.CheckSpec, c health.Check, p service.Primitive) service.Result {
		checked.Timeout = 20 * time.Second
		services := []config.Service{{Spec: service.Spec{Name: name}, Agent: kinds.Spec{Kind: "exec"}, Check: checked}}
		return agentsToCall(services, agentSet{byName: map[string]agent.Agent{name: a}}, checkerSet{byName: map[string]health.Check{name: c}}, dir)[name].
			Call(context.Background(), agent.Request{Service: name, Primitive: p, Timeout: 20 * time.Second})
	}
	own := &health.Primitive{Caller: a, Request: func() agent.Request { return agent.Request{Service: name} }}
	call(config.CheckSpec{Kind: config.CheckPrimitive}, own, service.Start)
	if res := call(config.CheckSpec{Kind: config.CheckCommand, Command: []string{"/bin/true"}}, fixedCheck(health.Upf("as ever")), service.Stop); !res.Verified {
		t.Errorf("%+v", res)
	}
}
