package identity

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Rule admits the holder of one certificate. There are no patterns: users are a closed group, which a CA cannot extend
// by issuing more certificates.
type Rule struct {
	Field string // email, dns, uri: a subject alternative name; subject: the whole name, as in RFC 2253
	Value string
	Role  Role
}

var fields = []string{"email", "dns", "uri", "subject"}

// ParseRule reads FIELD:VALUE, for example email:alice@example.org or
// subject:CN=alice,O=Example.
func ParseRule(match string, role Role) (Rule, error) {
	field, value, ok := strings.Cut(match, ":")
	switch {
	case !ok || !slices.Contains(fields, field) || value == "":
		return Rule{}, fmt.Errorf("%.100q: want email:, dns:, uri: or subject: and the value, such as email:alice@example.org", match)
	case field == "uri" && strings.HasPrefix(strings.ToLower(value), scheme+":"):
		return Rule{}, errors.New("names under srr:// are issued only by the cluster's CA: srrctl ca issue user NAME")
	case role == Nobody || role > Administrator:
		return Rule{}, fmt.Errorf("%s is not a role that can be granted", role)
	}
	return Rule{field, value, role}, nil
}

// matches compares exactly, except that email addresses and DNS names are case-insensitive.
func (r Rule) matches(c *x509.Certificate) bool {
	fold := func(s string) bool { return strings.EqualFold(s, r.Value) }
	switch r.Field {
	case "email":
		return slices.ContainsFunc(c.EmailAddresses, fold)
	case "dns":
		return slices.ContainsFunc(c.DNSNames, fold)
	case "uri":
		for _, u := range c.URIs {
			if u.String() == r.Value {
				return true
			}
		}
	case "subject":
		return subjectIs(c, r.Value)
	}
	return false
}

// subjectIs compares the whole subject. Name.String sorts the attributes and keeps only the last of several common
// names or serial numbers, which would allow impersonation if a CA lets applicants choose one of them. Such a subject
// is compared in its raw form.
func subjectIs(c *x509.Certificate, want string) bool {
	single := map[string]int{}
	for _, part := range c.Subject.Names {
		if _, isText := part.Value.(string); !isText {
			return false // pkix.Name omits such an attribute, so the subject would pass for a shorter one
		}
		single[part.Type.String()]++
	}
	if single[oidCommonName] <= 1 && single[oidSerialNumber] <= 1 {
		encoded := c.Subject
		encoded.Names = inHex(encoded.Names)
		return c.Subject.String() == want || encoded.String() == want
	}
	var all pkix.RDNSequence
	if rest, err := asn1.Unmarshal(c.RawSubject, &all); err != nil || len(rest) != 0 {
		return false
	}
	var encoded pkix.RDNSequence
	for _, set := range all {
		encoded = append(encoded, inHex(set))
	}
	return all.String() == want || encoded.String() == want
}

// inHex makes the attributes without a short name print as OID=#hex, the only form that matched up to SRR 1.2.0.
func inHex(parts []pkix.AttributeTypeAndValue) []pkix.AttributeTypeAndValue {
	parts = slices.Clone(parts)
	for k, part := range parts {
		isUnnamed := strings.HasPrefix(pkix.RDNSequence{{part}}.String(), part.Type.String()+"=")
		if der, err := asn1.Marshal(part.Value); err == nil && isUnnamed {
			parts[k].Value = asn1.RawValue{FullBytes: der}
		}
	}
	return parts
}

// Attribute types of which pkix.Name keeps one (X.520).
const (
	oidCommonName   = "2.5.4.3"
	oidSerialNumber = "2.5.4.5"
)
