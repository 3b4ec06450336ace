package cli

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
)

// TestExplainObjections: both text and JSON list all objections in order.
func TestExplainObjections(t *testing.T) {
	s := newShell(t)
	want := []string{"group shop does not start here: an operator stopped it (anna)", "group shop does not start here: this node is drained"}
	s.fake.Answer.Objections = want
	code, out, _ := s.run(t.Context(), "explain", "web")
	if code != exitOK || !strings.Contains(out, "Rules against running it on n1, the deciding one first\n  - "+strings.Join(want, "\n  - ")+"\n") {
		t.Errorf("exit code %d:\n%s", code, out)
	}
	_, out, _ = s.run(t.Context(), "explain", "web", "-o", "json")
	var got struct {
		Objections []string `json:"objections"`
	}
	if err := json.Unmarshal([]byte(out), &got); err != nil || !slices.Equal(got.Objections, want) {
		t.Errorf("%v:\n%s", err, out)
	}
}
