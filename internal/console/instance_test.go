package console

import (
	"strings"
	"testing"
)

// TestInstanceShowsObjections: all of them, in their order.
func TestInstanceShowsObjections(t *testing.T) {
	s := newSite(t)
	s.fake.Answer.Objections = []string{"dns does not start here: this node is drained", "dns does not start here: this node is in maintenance"}
	want := "the deciding one first</h3><ul><li>" + strings.Join(s.fake.Answer.Objections, "</li><li>") + "</li></ul>"
	if body := s.get(s.as("viewer"), "/services/dns/10.0.0.1").body; !strings.Contains(body, want) {
		t.Errorf("no %q in %s", want, body)
	}
}
