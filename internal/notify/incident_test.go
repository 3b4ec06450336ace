package notify

import (
	"strings"
	"testing"
	"time"

	"srr/internal/api/apitest"
)

func TestMessageBeginsWithTheCause(t *testing.T) {
	var w Watcher
	s := apitest.TwoDown()
	w.Step(0, &s)
	m := Message{Notices: w.Step(time.Minute, &s)}
	const lost = "cannot be reached (non-strict services may run twice)"
	const headline = "failure: nodes n2, n3: " + lost
	if got := m.Summary(); !strings.HasPrefix(got, headline+"; ") {
		t.Errorf("the summary is %q", got)
	}
	text := body(m)
	lines := strings.Split(text, "\n")
	if lines[0] != headline || !strings.HasSuffix(lines[1], "degraded: node n2: "+lost) {
		t.Errorf("the cause is not first:\n%s", text)
	}
	for _, n := range m.Notices {
		if n.Incident == "" || !strings.Contains(text, n.String()) {
			t.Errorf("%s is not beneath its cause:\n%s", &n, text)
		}
	}
}
