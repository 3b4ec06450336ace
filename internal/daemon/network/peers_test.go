package network

import (
	"errors"
	"net/netip"
	"testing"

	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/doctor"
	"srr/internal/routing"
)

// TestDoctorWithoutCarrier: the alarms of such a node refer the operator to srrctl doctor, which must report the fault.
func TestDoctorWithoutCarrier(t *testing.T) {
	c := &config.Config{Name: "n1"}
	for name, at := range map[string]string{"n1": "192.0.2.1:8446", "n2": "192.0.2.2:8446", "n3": "192.0.2.3:8446"} {
		c.Peers = append(c.Peers, config.Peer{Name: name, Address: netip.MustParseAddrPort(at)})
	}
	states := map[netip.Addr]routing.State{netip.MustParseAddr("192.0.2.80"): {By: routing.ARP, Unable: errors.New("eth0 has no carrier")}}
	all := append(peerFindings(&api.Snapshot{}, c), lanFindings(states)...)
	for _, f := range all {
		if f.Level == doctor.OK {
			t.Errorf("%+v", f)
		}
	}
	if last := all[len(all)-1]; last.Is != "eth0 has no carrier" {
		t.Errorf("%+v", last)
	}
}
