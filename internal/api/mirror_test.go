package api

import "testing"

// TestMirrorChangeInWords: the journal shows whether a command permitted data loss.
func TestMirrorChangeInWords(t *testing.T) {
	for want, c := range map[string]MirrorChange{
		"mirror create disk":             {Do: MirrorCreate, Service: "disk"},
		"mirror create disk --overwrite": {Do: MirrorCreate, Service: "disk", Overwrite: true},
		"mirror accept disk n2 --yes":    {Do: MirrorAccept, Service: "disk", Node: "n2", Accepted: true},
	} {
		if got := c.CommandLine(); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
