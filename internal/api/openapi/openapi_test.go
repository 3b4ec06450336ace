package main

import (
	"bytes"
	"encoding/json"
	"os"
	"strings"
	"testing"

	"srr/internal/api/apiserver"
)

func TestDocumentIsUpToDate(t *testing.T) {
	t.Chdir("../../..")
	want, err := document()
	if err != nil {
		t.Fatal(err)
	}
	got, err := os.ReadFile(output)
	if err != nil || !bytes.Equal(got, want) {
		t.Errorf("%s is out of date: make generate", output)
	}
}

// TestReferencesLeadSomewhere: every referenced schema is defined and has a description.
func TestReferencesLeadSomewhere(t *testing.T) {
	t.Chdir("../../..")
	b, err := document()
	if err != nil {
		t.Fatal(err)
	}
	var doc struct {
		Components struct {
			Schemas map[string]struct {
				Description string
			}
		}
	}
	if err := json.Unmarshal(b, &doc); err != nil {
		t.Fatal(err)
	}
	for _, part := range strings.Split(string(b), `"#/components/schemas/`)[1:] {
		name, _, _ := strings.Cut(part, `"`)
		if doc.Components.Schemas[name].Description == "" {
			t.Errorf("%s is not described", name)
		}
	}
}

func TestEveryPathIsDescribed(t *testing.T) {
	for pattern, r := range apiserver.Described() {
		if r.Summary == "" || r.Response == nil && r.Stream == nil {
			t.Errorf("%s is not described", pattern)
		}
	}
}
