package routerid

import "testing"

// TestName: a router ID that stands alone is a node, with a port or a mask it is an address.
func TestName(t *testing.T) {
	title := func(id ID) string { return map[ID]string{0x0a000002: "n2"}[id] }
	for text, want := range map[string]string{
		"started on 10.0.0.2":               "started on n2",
		"10.0.0.2, says 10.0.0.3":           "n2, says 10.0.0.3",
		"move to 10.0.0.2.":                 "move to n2.",
		"dial tcp 10.0.0.2:80: refused":     "dial tcp 10.0.0.2:80: refused",
		"10.0.0.2/32 and 110.0.0.2":         "10.0.0.2/32 and 110.0.0.2",
		"version 1.10.0.0.2 is no ID":       "version 1.10.0.0.2 is no ID",
		"nothing.":                          "nothing.",
		"(srrctl confirm-stopped 10.0.0.2)": "(srrctl confirm-stopped n2)",
	} {
		if got := Name(text, title); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}
