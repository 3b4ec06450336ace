package connections

import (
	"maps"
	"net/netip"
	"testing"
)

func TestVirtualServersOfBothFamiliesAreFound(t *testing.T) {
	got := parseLVS(`Prot LocalAddress:Port Scheduler Flags
TCP  C0000250:0050 rr
  -> C0000201:0050      Route   1      0          0
UDP  C0000250:0035 rr
TCP  [2001:0db8:0000:0000:0000:0000:0000:0080]:01BB rr
FWM  00000001 rr
  -> C0000202:0000      Route   1      0          0
`)
	want := map[netip.AddrPort]bool{
		netip.MustParseAddrPort("192.0.2.80:80"):      true,
		netip.MustParseAddrPort("[2001:db8::80]:443"): true,
	}
	if !maps.Equal(got.byPort, want) {
		t.Errorf("%v, want %v", got.byPort, want)
	}
	for host, want := range map[string]bool{"192.0.2.1": false, "192.0.2.2": true} {
		if is := got.marksFor(map[netip.Addr]bool{netip.MustParseAddr(host): true}); is != want {
			t.Errorf("%s is a real server of a mark: %v, want %v", host, is, want)
		}
	}
}
