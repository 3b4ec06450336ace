package node_test

import (
	"testing"

	"srr/internal/service"
)

// TestHolderReachable: n2 asks for the lease of n1, and tells a silent srrd from a lost host.
func TestHolderReachable(t *testing.T) {
	const (
		running = "hosts n1 n2 n3; service db strict pref=n1:200,n2:100,n3:50; boot; run 5s; lease n1 db held 1; run 9s; "
		named   = "; run 5s; lease n2 db none n1 9s"
	)
	for faults, want := range map[string]bool{
		"kill-srrd n1; run 1s": true,
		"kill-srrd n1" + named: true,
		"kill-srrd n1; kill-srrd n2; run 1s; start-srrd n2; run 70s" + named: true,
		"power-off n1" + named:                            false,
		"kill-srrd n3; power-off n1" + named:              false,
		"kill-srrd n1" + named + "; power-off n1; run 5s": false,
	} {
		t.Run(faults, func(t *testing.T) {
			w, out := play(running + faults)
			got, asks := w.hosts["n2"].core.Output().Leases[service.Unit{Name: "db"}]
			if !asks {
				t.Fatalf("n2 asks for no lease, want that of db:\n%s", out)
			}
			if got.HolderReachable != want {
				t.Errorf("HolderReachable is %t, want %t", got.HolderReachable, want)
			}
		})
	}
}
