package storage

import (
	"net/netip"
	"testing"

	"srr/internal/config"
)

// TestReplicaThatDoesNotVote: the mirror process has the addresses of all members, and knows a disk by its ID.
func TestReplicaThatDoesNotVote(t *testing.T) {
	at := netip.MustParseAddrPort
	disk := config.Service{ID: "disk"}
	disk.Name, disk.Agent.Mirror.Device = "store", "/dev/vdb"
	d := desired(&config.Config{
		Name: "n4", Services: []config.Service{disk},
		Quorum: config.Quorum{Voters: []config.Voter{{Name: "n1", Address: at("192.0.2.1:8444")}}},
		Shared: &config.Shared{Members: []config.Member{{Name: "n4", Vote: at("192.0.2.4:8444")}, {Name: "n5", Vote: at("192.0.2.5:9000")}}},
	})
	m := d.Mirrors[0]
	if d.Listen != at("192.0.2.4:8445") || m.Peers["n1"] != at("192.0.2.1:8445") || m.Peers["n5"] != at("192.0.2.5:9001") || m.Service != "disk" || m.Name != "store" {
		t.Errorf("%+v", d)
	}
}
