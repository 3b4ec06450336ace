package api

import "testing"

func TestTruncate(t *testing.T) {
	for in, want := range map[string]string{"": "", "abc": "abc", "abcd": "abcd", "abcde": "abcd", "abcä": "abc", "ääh": "ää"} {
		if got := Truncate(in, 4); got != want {
			t.Errorf("cut %q to 4: %q, want %q", in, got, want)
		}
	}
}
