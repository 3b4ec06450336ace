package console

import (
	"strings"
	"testing"

	"srr/internal/identity"
	"srr/internal/pki/pkitest"
)

// TestConsolesAreCalledByTheirCertificates, not by the address in their records: in the links to
// other nodes, and where a token is good.
func TestConsolesAreCalledByTheirCertificates(t *testing.T) {
	p := pkitest.New(t, "prod")
	n1, n2 := twoMembers(t, p)
	d := entryPoints{site: n1.site, T: t, pki: p}
	admin := d.client(p.User("anna", identity.Administrator))
	name := func(m *member) string {
		return strings.Replace(m.url, "127.0.0.1", m.fake.Snapshot().Node+".localhost", 1)
	}
	if got := n1.get(admin, "/nodes?x=1"); !strings.Contains(got.body, `<a href="`+name(n2)+`/nodes?x=1">`) {
		t.Errorf("%d, no link to %s: %s", got.status, name(n2), got.body)
	}
	made := n1.sendJSON(admin, "/v1/logins", `{"name":"olga","role":"viewer","valid_seconds":60,"session_seconds":60}`)
	if !strings.Contains(made.body, `"`+name(n1)+`/login"`) {
		t.Errorf("%d %s", made.status, made.body)
	}
}
