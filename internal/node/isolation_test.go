package node_test

import (
	"net/netip"
	"slices"
	"testing"

	"srr/internal/service"
)

// A virtual machine keeps its carrier when its hypervisor loses the uplink. That is no reason to mount a
// shared disk a second time.
func TestCarrierStartsNothingThatNeedsAVerifiedStop(t *testing.T) {
	for services, starts := range map[string]bool{
		"service web lan":          true,
		"service web":              false,
		"service web lan verified": false,
		"service web lan group=g critical; service disk resource group=g critical": false,
	} {
		w, out := play("hosts n1 n2; " + services + "; boot n1; run 10s; boot n2; run 10s; carrier-only n2; run 1m; state")
		if got := stateOf(w.hosts["n2"], "web") == service.Started; got != starts {
			t.Errorf("%s: the isolated standby has started it: %v\n%s", services, got, out)
		}
	}
}

// The target of a move waits for the holder's stop, and then loses sight of the holder.
func TestCarrierEndsAClaim(t *testing.T) {
	for _, options := range []string{"verified", "lan verified"} {
		w, out := play("hosts n1 n2; service web pref=n1:200 " + options + "; boot; run 10s; behave n1 web stop hang; " +
			"do n1 move web n2; run 100ms; carrier-only n2; run 20s; state")
		if w.hosts["n2"].procs["web"] {
			t.Errorf("%s: it runs beside the holder:\n%s", options, out)
		}
	}
}

func TestHolderOutlastsAnIsolatedStandby(t *testing.T) {
	const given = "hosts n1 n2; service web lan address-only; boot n1; run 10s; boot n2; run 10s; "
	for name, c := range map[string]struct{ faults, holder string }{
		"the standby was isolated": {"carrier-only n2; run 10s", "n1"},
		"the holder was isolated":  {"carrier-only n1; run 10s", "n2"},
		"the former holder was isolated, after a takeover on the carrier": {
			"power-off n1; carrier-only n2; run 10s; heal; boot n1; run 20s; carrier-only n1; run 10s", "n2",
		},
	} {
		w, out := play(given + c.faults + "; heal; run 20s; state")
		for _, h := range w.hosts {
			if h.routes["web"].Announced != (h.name == c.holder) {
				t.Fatalf("%s: want it on %s only:\n%s", name, c.holder, out)
			}
		}
	}
}

// A node that is cut off keeps its services started. Its return is a failback like any other.
func TestFailbackDelayAfterALostLink(t *testing.T) {
	w, out := play("hosts n1 n2; service web address-only failback=60s pref=n1:200; boot; run 10s; isolate n1; run 10s")
	if dark := darkFor(w, "heal; run 55s"); dark > 0 || !w.hosts["n2"].routes["web"].Announced {
		t.Errorf("it has failed back early; dark for %s:\n%s", dark, out)
	}
	w.command("run 15s")
	if !w.hosts["n1"].routes["web"].Announced {
		t.Errorf("it has not failed back:\n%s", out)
	}
}

// An address stays for the stop of a dependent only where it could have stayed without that stop.
func TestRetainedAddress(t *testing.T) {
	const (
		group = "service web address-only group=g critical on=n1 addresses=10.9.0.1,10.9.0.2; " +
			"service source resource group=g critical on=n1 deps=web; boot n1; run 10s; behave n1 source stop slow; do n1 stop g; run 1s; "
		contested = "10.9.0.2"
	)
	for name, commands := range map[string]string{
		"a host route, and only a carrier is left": group + "carrier-only n1; run 500ms",
		"another service has the address":          "service other on=n2 addresses=" + contested + "; boot n2; run 10s; " + group,
	} {
		w, out := play("hosts n1 n2; " + commands)
		if h := w.hosts["n1"]; stateOf(h, "web") != service.Stopping || slices.Contains(h.announced["web"], netip.MustParseAddr(contested)) {
			t.Errorf("%s: n1 announces %v:\n%s", name, h.announced["web"], out)
		}
	}
}

// The carrier of a LAN says nothing of a host route whose routing session is not known to be up.
func TestCarrierKeepsNoHostRoute(t *testing.T) {
	w, out := play("hosts n1 n2; service web address-only; boot n1; run 10s; boot n2; run 10s; carrier-only n1; run 1s")
	if w.hosts["n1"].routes["web"].Announced {
		t.Errorf("n1 announces web, want it withdrawn:\n%s", out)
	}
}
