package contexts

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

func write(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "clusters.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestRead(t *testing.T) {
	path := write(t, "clusters:\n  shop:\n    consoles: [n1:8443, '[::1]:8443']\n    ca: /pki/ca.crt\n    cert: shop/anna.pem\n")
	user := filepath.Join(filepath.Dir(path), "shop/anna.pem")
	want := []Cluster{{"shop", []string{"n1:8443", "[::1]:8443"}, Files{CA: "/pki/ca.crt", Cert: user, Key: user}}}
	if got, err := Read(path); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestReadRefuses(t *testing.T) {
	for entry, want := range map[string]string{
		"shop: {console: ['n1:1'], ca: a, cert: b}":    `unknown field "console"`,
		"shop: {consoles: ['n1:1'], ca: a, cret: b}":   `unknown field "cret"`,
		"shop: {consoles: [n1], ca: a, cert: b}":       "missing port",
		"shop: {consoles: ['n1:1/x'], ca: a, cert: b}": "want HOST:PORT",
		"shop: {consoles: ['n1:1'], cert: b}":          "ca is missing",
		"shop: {consoles: ['n1:1'], ca: a}":            "cert is missing",
		"shop: {consoles: ['n1:1'], ca: ~/a, cert: b}": "~ is not expanded",
		"shop:": "consoles needs",
		"a b: {consoles: ['n1:1'], ca: a, cert: b}": "a name has",
		"shop: {}\n  shop: {}":                      "already defined",
	} {
		path := write(t, "clusters:\n  "+entry+"\n")
		if _, err := Read(path); err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), path) {
			t.Errorf("%s: %v, want %q", entry, err, want)
		}
	}
}
