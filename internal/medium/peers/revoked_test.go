package peers_test

import (
	"strings"
	"testing"
	"time"

	"srr/internal/identity"
	"srr/internal/medium/mediumtest"
	"srr/internal/pki/pkitest"
)

// TestRevokedRelay: the open streams from and through a revoked peer end, and the peer behind the relay is not
// taken for revoked.
func TestRevokedRelay(t *testing.T) {
	t.Parallel()
	n, pki := newNetwork(t), pkitest.New(t, "main")
	var dirs []string
	for i, p := range n.peers {
		dirs = append(dirs, pki.Node(p.Name, p.ID))
		store, err := identity.Open(identity.StoreOptions{Dir: dirs[i], Cluster: "main", Node: p.Name, RouterID: p.ID})
		if err != nil {
			t.Fatal(err)
		}
		n.certs[i], n.blocked[[2]int{0, i}] = store, i != 2
	}
	o, behind := observeAll(t, n)[0], record(1)
	o.Wait("the record through n2", patience, func(v *mediumtest.View) bool { return v.Has(behind.Key(), behind.Version) })
	pki.Revoke("node/n2", dirs[0])
	if err := n.certs[0].Reload(); err != nil {
		t.Fatal(err)
	}
	for end := time.Now().Add(patience); !strings.Contains(n.fault("n0 n2"), "revoked"); <-time.After(10 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("the fault about n2 is %q", n.fault("n0 n2"))
		}
	}
	o.Wait("the loss of n1", patience, func(v *mediumtest.View) bool { return !v.Reaches(behind.Author) })
	if fault := n.fault("n0 n1"); fault != "" {
		t.Errorf("n1 is blamed: %s", fault)
	}
}
