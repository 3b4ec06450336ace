package config

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/parser"
	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/txtar"
)

// TestChunks: parsing in chunks yields the same file and the same errors as parsing at once.
func TestChunks(t *testing.T) {
	texts := []string{
		"", "# nothing\n", "services:\n", "a: 1\n", "services:\n- a: 1\n- b: 2\n",
		"a:\n  # of b\n  b: 1\n  c: {d: 1,\n   e: 2}\n\n  f: |\n    x: 1\n    y: 2\n  # the end\ng:\n    h: 1\n    i: [1,\n  2]\n    \"j\": 1\n",
		"---\na:\n  b: 1\n  c: 2\n---\nd:\n  e: 1\n  f: 1\n", "a:\n  b: 1\n  c: 2\n d: 3\n", "a:\n  b: 1\n  c\n  d: 2\n", "a:\n  b: &x 1\n  c: *x\n  ? d\n  : 1\n  e: 1\n",
	}
	files, err := filepath.Glob("testdata/load/*.txtar")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	for _, name := range files {
		archive, err := txtar.ParseFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range archive.Files {
			texts = append(texts, string(f.Data))
		}
	}
	for _, text := range texts {
		for _, size := range []int{1, 2, 3} {
			want, wantErr := parser.Parse(lexer.Tokenize(text), 0, parser.AllowDuplicateMapKey())
			got, err := parseTokens(lexer.Tokenize(text), size)
			if fmt.Sprint(err) != fmt.Sprint(wantErr) {
				t.Errorf("%d at once: %v\nwant: %v\n%s", size, err, wantErr, text)
			} else if err == nil {
				if diff := cmp.Diff(want.String(), got.String()); diff != "" {
					t.Errorf("%d at once: %s", size, diff)
				}
			}
		}
	}
}

// BenchmarkServices shows that time grows with the file.
func BenchmarkServices(b *testing.B) {
	for _, n := range []int{1000, 4000, 40000} {
		var text strings.Builder
		text.WriteString("cluster: shop\nnode: {name: n1, router-id: 10.0.0.1}\nservices:\n")
		for i := range n {
			fmt.Fprintf(&text, "  s%d:\n    addresses: [10.%d.%d.%d]\n    unit: s%d.service\n    preference: 100\n", i, 100+i/62500, i/250%250, 1+i%250, i)
		}
		file := filepath.Join(b.TempDir(), "srr.yaml")
		if err := os.WriteFile(file, []byte(text.String()), 0o644); err != nil {
			b.Fatal(err)
		}
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			for b.Loop() {
				if _, err := Load(b.Context(), file, Source{}); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
