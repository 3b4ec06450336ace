package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"srr/internal/identity"
	"srr/internal/pki/ca"
)

func TestCAInSharedCluster(t *testing.T) {
	f := newFiles(t)
	f.do("ca init --cluster shop", "")
	f.do("ca issue node n1 --router-id 10.0.0.1 --here", "")
	f.do("ca issue user alice --role viewer --pem alice.pem", "")
	store := f.store(f.dir, "n1", 1)
	pin, _ := store.OwnPin()
	own, _ := store.Certificates()
	if err := identity.WritePins(f.dir, identity.Pins{Members: []identity.Pin{pin}}); err != nil {
		t.Fatal(err)
	}
	f.do("ca revoke node/n1", "srrctl node remove")
	f.do("ca revoke "+own.SerialNumber.Text(16), "srrctl node remove")
	f.do("ca issue node n2 --router-id 10.0.0.2", "srrctl node add")
	f.do("ca issue witness pi", "srrctl node add")
	f.do("token pi --server 127.0.0.1:1", "srrctl node add")
	f.do("ca replace prepare", "srrctl ca rotate")
	f.do("ca replace finish", "srrctl ca rotate")
	f.do("ca renew node/n1 --here", "")

	dir := filepath.Join(f.dir, identity.DirCA)
	former := ca.CertificateIn(dir)
	if err := ca.Move(dir, ca.OtherDir(f.dir, former)); err != nil {
		t.Fatal(err)
	}
	next, err := ca.Create(dir, "shop", own.NotBefore)
	if err != nil {
		t.Fatal(err)
	}
	next.Close()
	if err := writeSecret(filepath.Join(f.dir, identity.FileCA), identity.EncodeCertificates(next.Certificate, former)); err != nil {
		t.Fatal(err)
	}
	f.do("ca revoke user/alice", "")
	if out := f.do("ca list", ""); !strings.Contains(out, "alice") || !strings.Contains(out, "revoked") {
		t.Errorf("a user of the former CA:\n%s", out)
	}
}
