package witness

import (
	"net/netip"
	"testing"
	"time"
)

// askedToProbe returns a prober with the list of one server. It does not run, so it sends nothing.
func askedToProbe(targets []netip.AddrPort, now time.Time) *prober {
	p := newProber(nil)
	p.report("n1", &ReportRequest{Digest: DigestOf(targets), Targets: targets}, now)
	return p
}

func TestSpecialAddressesAreNotProbed(t *testing.T) {
	now := time.Unix(1e9, 0)
	targets := []netip.AddrPort{{}}
	for _, text := range []string{
		"127.0.0.1:22", "[::1]:22", "[::ffff:127.0.0.1]:22", "0.0.0.0:22", "169.254.0.1:80", "[fe80::1]:22", "[2001:db8::1%eth0]:22", "224.0.0.1:0", "255.255.255.255:0",
	} {
		targets = append(targets, netip.MustParseAddrPort(text))
	}
	if due := askedToProbe(targets, now).due(now); len(due) > 0 {
		t.Errorf("%v are probed, want none", due)
	}
}

func TestProbesAreLimited(t *testing.T) {
	now := time.Unix(1e9, 0)
	var targets []netip.AddrPort
	for port := range uint16(1000) {
		targets = append(targets, netip.AddrPortFrom(netip.MustParseAddr("192.0.2.1"), port))
	}
	p := askedToProbe(targets, now)
	if due := p.due(now); len(due) != probesAtOnce {
		t.Errorf("%d probes in a second, want %d", len(due), probesAtOnce)
	}
	if due := p.due(now.Add(askedFor + time.Second)); len(due) > 0 {
		t.Errorf("%d probes after the server has stopped asking, want none", len(due))
	}
}
