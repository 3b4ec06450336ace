package services

import (
	"context"
	"net/netip"
	"os"
	"path/filepath"
	"testing"

	"srr/internal/agent/process"
	"srr/internal/config"
	"srr/internal/daemon/subsystem"
	"srr/internal/daemon/subsystem/subsystemtest"
	"srr/internal/health"
	"srr/internal/node"
	"srr/internal/service"
)

// leftAnnounced is the state of the addresses after a restart of srrd.
type leftAnnounced []netip.Addr

func (leftAnnounced) RouteOf(string) node.Route        { return node.Route{} }
func (leftAnnounced) Arriving(netip.Addr) bool         { return false }
func (a leftAnnounced) Present() ([]netip.Addr, error) { return a, nil }

// newServices returns the subsystem before its first Prepare, for the services of a configuration text.
func newServices(t *testing.T, services string) (*Services, *subsystemtest.Loop) {
	path := filepath.Join(t.TempDir(), "srr.yaml")
	if err := os.WriteFile(path, []byte("cluster: c\nnode: {name: n1, router-id: 10.0.0.1}\nservices:\n"+services), 0o600); err != nil {
		t.Fatal(err)
	}
	c, err := config.Load(t.Context(), path, config.Source{})
	if err != nil {
		t.Fatal(err)
	}
	host, loop := subsystemtest.New(t, c)
	loop.Node = nil
	sv := New(host, Options{Processes: &process.Host{RunDir: t.TempDir()}, Addresses: leftAnnounced{}})
	t.Cleanup(func() { sv.Release(false) })
	return sv, loop
}

// TestSilentNewAddress: a new address at which nothing ever answers does not stop a service that serves the
// others. An alarm lasts until it answers. The next srrd does not stop the service either.
func TestSilentNewAddress(t *testing.T) {
	const web = "  web: {unit: web.service, check: {tcp: \"{address}:80\", fall: 2}, addresses: "
	sv, loop := newServices(t, web+"[10.1.0.1]}\n")
	c := loop.Config().Config
	loop.Node = node.New(sv.host.Now(), node.Options{
		Cluster: "c", Name: "n1", RouterID: 1, Services: subsystem.Specs(c),
		Saved: map[string]node.Saved{"instance/web": {State: service.Started}},
		Found: map[string]node.Found{"web": {Running: true, Announced: c.Services[0].Addresses}},
	})
	added := target{"web", netip.MustParseAddrPort("10.1.0.2:80")}
	restarted, next := newServices(t, web+"[10.1.0.1, 10.1.0.2]}\n")
	restarted.opt.Processes = sv.opt.Processes
	var err error
	sv.checkers, err = sv.prepareCheckers(next.Config().Services, agentSet{})
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []string{"", "web: nothing answers at a new address: 10.1.0.2", ""} {
		check := health.NewAddress{Of: fixedCheck(health.Downf("refused")), History: sv.checkers.added[added]}
		if i == 2 {
			check.Of = fixedCheck(health.Upf("connected"))
		}
		check.Check(t.Context())
		sv.Tick(0)
		got := ""
		for _, a := range sv.Alarms() {
			got += a.Service + ": " + a.Text
		}
		if got != want {
			t.Errorf("after check %d: %q, want %q", i+1, got, want)
		}
		if checks, err := restarted.prepareCheckers(next.Config().Services, agentSet{}); err != nil || (checks.added[added] != nil) != (i < 2) {
			t.Errorf("after check %d: a new srrd waits for %v, %v", i+1, checks.added, err)
		}
	}
	sv.checkers, err = sv.prepareCheckers(c.Services, agentSet{})
	if err != nil || len(sv.checkers.added) > 0 {
		t.Errorf("an address that was removed again is waited for: %v, %v", sv.checkers.added, err)
	}
}

// TestAddressAddedWhileAway: an address may be configured while no srrd runs. The service that was left running is
// not restarted because nothing answers there.
func TestAddressAddedWhileAway(t *testing.T) {
	for _, left := range []bool{true, false} {
		sv, loop := newServices(t, "  web: {unit: web.service, check: {tcp: \"{address}:80\"}, addresses: [192.0.2.1, 192.0.2.2]}\n")
		if left {
			sv.opt.Addresses = leftAnnounced{netip.MustParseAddr("192.0.2.1")}
		}
		checks, err := sv.prepareCheckers(loop.Config().Services, agentSet{})
		if err != nil {
			t.Fatal(err)
		}
		for at, isNew := range map[string]bool{"192.0.2.1:80": false, "192.0.2.2:80": left} {
			if got := checks.added[target{"web", netip.MustParseAddrPort(at)}] != nil; got != isNew {
				t.Errorf("left running %t: %s is new: %t", left, at, got)
			}
		}
	}
}

// fixedCheck is a check with a constant result.
type fixedCheck health.Result

func (s fixedCheck) Check(context.Context) health.Result { return health.Result(s) }
