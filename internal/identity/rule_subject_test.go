package identity

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"testing"
)

// TestSubjectRulesOfEarlierReleases: up to 1.2.0, a rule had to give an attribute without a short name in hex.
func TestSubjectRulesOfEarlierReleases(t *testing.T) {
	cn := func(v string) pkix.AttributeTypeAndValue {
		return pkix.AttributeTypeAndValue{Type: asn1.ObjectIdentifier{2, 5, 4, 3}, Value: v}
	}
	dc := pkix.AttributeTypeAndValue{Type: asn1.ObjectIdentifier{0, 9, 2342, 19200300, 100, 1, 25}, Value: "org"}
	mail := pkix.AttributeTypeAndValue{Type: asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 9, 1}, Value: "a@b"}
	for _, c := range []struct {
		subject pkix.RDNSequence
		rule    string
		want    bool
	}{
		{pkix.RDNSequence{{cn("alice")}, {mail}}, "CN=alice,1.2.840.113549.1.9.1=#0c03614062", true},
		{pkix.RDNSequence{{cn("alice")}, {mail}}, "CN=alice,1.2.840.113549.1.9.1=#0c03614063", false},
		{pkix.RDNSequence{{cn("alice")}, {mail}}, "CN=alice", false},
		{pkix.RDNSequence{{dc}, {cn("Users")}, {cn("alice")}}, "CN=alice,CN=Users,0.9.2342.19200300.100.1.25=#13036f7267", true},
		{pkix.RDNSequence{{dc}, {cn("Users")}, {cn("alice")}}, "CN=alice,0.9.2342.19200300.100.1.25=#13036f7267", false},
		{pkix.RDNSequence{{cn("alice")}, {mail}}, "CN=alice,1.2.840.113549.1.9.1=a@b", true}, // as a refusal prints it
	} {
		raw, err := asn1.Marshal(c.subject)
		if err != nil {
			t.Fatal(err)
		}
		cert := &x509.Certificate{RawSubject: raw}
		cert.Subject.FillFromRDNSequence(&c.subject)
		if got := subjectIs(cert, c.rule); got != c.want {
			t.Errorf("%s matches the rule %s: %t, want %t", c.subject, c.rule, got, c.want)
		}
	}
}
