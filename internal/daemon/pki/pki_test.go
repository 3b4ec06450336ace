package pki

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"srr/internal/config"
	"srr/internal/daemon/subsystem/subsystemtest"
	"srr/internal/identity"
	"srr/internal/pki/pkitest"
)

// TestLostCertificateIsNamed: srrctl join, the advice for a new host, refuses a host that has keys.
func TestLostCertificateIsNamed(t *testing.T) {
	for _, name := range []string{identity.FileCA, identity.FileNode} {
		pki := pkitest.New(t, "main").Node("n1", 0xc0000201)
		file := filepath.Join(t.TempDir(), "srr.yaml")
		text := "cluster: main\nnode: {name: n1}\npeers: {n1: 192.0.2.1, n2: 192.0.2.2}\npaths: {pki: " + pki + "}\n"
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		c, err := config.Load(t.Context(), file, config.Source{})
		if err != nil {
			t.Fatal(err)
		}
		if err := Check(c); err != nil {
			t.Fatal(err)
		}
		if err := os.Remove(filepath.Join(pki, name)); err != nil {
			t.Fatal(err)
		}
		if err := Check(c); err == nil || !strings.Contains(err.Error(), name+" is missing") {
			t.Errorf("without %s: %v", name, err)
		}
		host, _ := subsystemtest.New(t, &config.Config{Cluster: "main", Name: "n1", RouterID: 0xc0000201, Paths: config.Paths{PKI: pki}})
		if got := New(host, nil).Alarms(); len(got) != 1 || !strings.Contains(got[0].Text, name+" is missing") {
			t.Errorf("alarms after a start without %s: %v", name, got)
		}
	}
}
