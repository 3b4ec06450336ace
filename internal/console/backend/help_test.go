package backend

import (
	"crypto/x509"
	"testing"
)

func mustParse(t *testing.T, all [][]byte) (out []*x509.Certificate) {
	t.Helper()
	for _, der := range all {
		c, err := x509.ParseCertificate(der)
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, c)
	}
	return out
}
