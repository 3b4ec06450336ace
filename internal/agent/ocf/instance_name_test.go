package ocf

import (
	"strings"
	"testing"
)

func TestValidInstance(t *testing.T) {
	for name, want := range map[string]bool{
		"db_1.a:0": true, strings.Repeat("ü", 255): true,
		"": false, "-a": false, "a/b": false, "a\n": false, strings.Repeat("a", 256): false,
	} {
		if got := ValidInstance(name); got != want {
			t.Errorf("%q is valid: %t, want %t", name, got, want)
		}
	}
}
