package witness

import (
	"encoding/json"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"srr/internal/config"
	"srr/internal/journal"
	"srr/internal/lease/votes"
	"srr/internal/platform"
)

// TestLaterFormat: after a downgrade the voter refuses to vote, and leaves its file as it is.
func TestLaterFormat(t *testing.T) {
	log := slog.New(slog.DiscardHandler)
	for key, value := range map[string]string{"lease/": `"AwE="`, "lease/disk": `"AwE="`, "lease2/": `{}`} {
		c := &config.Config{Name: "n1"}
		c.Paths.State = t.TempDir()
		dir := filepath.Join(c.Paths.State, "votes")
		store, _, err := journal.Open(dir, log, journal.OSDisk{})
		if err != nil {
			t.Fatal(err)
		}
		<-store.Put(map[string]json.RawMessage{key: []byte(value)})
		if err := store.Close(t.Context()); err != nil {
			t.Fatal(err)
		}
		before, _ := os.ReadFile(filepath.Join(dir, "state.jsonl"))
		_, err = OpenVoter(c, platform.Linux(), nil, nil, log)
		after, _ := os.ReadFile(filepath.Join(dir, "state.jsonl"))
		if !errors.Is(err, votes.ErrLaterFormat) || len(before) == 0 || string(before) != string(after) {
			t.Errorf("%s: %v\nbefore: %s\nafter: %s", key, err, before, after)
		}
	}
}
