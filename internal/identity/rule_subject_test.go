package identity

import (
	"crypto/ed25519"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"math/big"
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

func TestSubjectRuleOverlooksNoAttribute(t *testing.T) {
	const tagUniversalString = 28
	subject, err := asn1.Marshal(pkix.RDNSequence{
		{{Type: asn1.ObjectIdentifier{2, 5, 4, 11}, Value: asn1.RawValue{Tag: tagUniversalString, Bytes: []byte("\x00\x00\x00X")}}},
		{{Type: asn1.ObjectIdentifier{2, 5, 4, 3}, Value: "alice"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	template := &x509.Certificate{SerialNumber: big.NewInt(1), RawSubject: subject}
	der, err := x509.CreateCertificate(nil, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	if subjectIs(cert, "CN=alice") {
		t.Error("the subject CN=alice,OU=X matches the rule CN=alice, want no match")
	}
}
