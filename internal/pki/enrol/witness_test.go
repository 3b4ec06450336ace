package enrol

import (
	"path/filepath"
	"testing"

	"srr/internal/identity"
	"srr/internal/pki/ca"
)

func TestEnrolWitness(t *testing.T) {
	o := newCAHost(t)
	e, err := Join(t.Context(), o.token(t, ca.Node{Name: "pi"}))
	if err != nil {
		t.Fatal(err)
	}
	if e.Holder != (identity.Holder{Kind: identity.KindWitness, Name: "pi"}) || e.Certificates.Records != nil {
		t.Errorf("%+v", e)
	}
	dir := filepath.Join(t.TempDir(), "pki")
	if err := ca.WriteNode(dir, e.CA, e.List, e.Certificates, &e.Keys); err != nil {
		t.Fatal(err)
	}
	if s, err := identity.Open(identity.StoreOptions{Dir: dir, Cluster: "main", Node: "pi"}); err != nil || !s.HasNodeCertificate() {
		t.Error(err)
	}
}
