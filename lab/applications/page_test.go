package applications

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"srr/internal/config"
)

// TestPage: the journey can follow the page, and the definitions are valid with the mirrors that it replaces.
func TestPage(t *testing.T) {
	const head = `cluster: shop
node: {name: n1, router-id: 192.0.2.1}
quorum: {voters: {n1: 192.0.2.1, n2: 192.0.2.2, witness: 192.0.2.3}}
`
	apps, err := readPage("../../docs/applications.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range apps {
		file := filepath.Join(t.TempDir(), "srr.yaml")
		if err := os.WriteFile(file, []byte(head+a.definition.Text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := config.Load(t.Context(), file, config.Source{}); err != nil {
			t.Errorf("%s: want a valid definition, got %v", a.definition.Place, err)
		}
		if strings.Contains(a.definition.Text, "tcp:") {
			t.Errorf("%s: want a check that notices a hang, got tcp", a.definition.Place)
		}
	}
}
