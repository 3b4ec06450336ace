package console

import (
	"strings"
	"testing"
	"time"

	"srr/internal/api"
)

// TestTimeLineOfAnotherNode: each node's own journal is queried. A node that does not answer is named, and the others
// are shown.
func TestTimeLineOfAnotherNode(t *testing.T) {
	n1, n2 := pair(t)
	c := n1.as("viewer")
	now := time.Now()
	n1.fake.Append(api.Event{Time: now.Add(-2 * time.Minute), Node: "n1", Service: "web", To: "active/stopped", Reason: "first on n1"})
	n2.fake.Append(api.Event{Time: now.Add(-time.Minute), Node: "who knows", Service: "web", To: "active/started", Reason: "then on n2", Detail: "operator"})
	n2.fake.Append(api.Event{Time: now.Add(-time.Minute), Node: "n2", Service: "dns", Reason: "also on n2"})
	for query, want := range map[string]struct{ has, hasNot []string }{
		"?all":                           {[]string{"latest events of this node"}, []string{"on n2"}},
		"?node=n2":                       {[]string{"latest events of n2", "then on n2", "also on n2", `<small class="faint">n2</small>`}, []string{"first on n1", "who knows"}},
		"?node=10.0.0.2":                 {[]string{"then on n2"}, []string{"first on n1"}},
		"?node=n2&service=web":           {[]string{"then on n2"}, []string{"also on n2"}},
		"?node=n2&hours=1&cause=OPER":    {[]string{"then on n2"}, []string{"also on n2"}},
		"?node=n2&hours=0.001":           {[]string{"No event matches"}, []string{"on n2</"}},
		"?node=*":                        {[]string{"latest events of all nodes", "first on n1", "then on n2", "n3: it cannot be reached now"}, nil},
		"?node=*&hours=1&service=nobody": {[]string{"No event matches"}, []string{"on n2"}},
	} {
		deadline := time.Now().Add(30 * time.Second)
		for {
			body, wrong := n1.get(c, "/events"+query).body, ""
			for _, w := range want.has {
				if !strings.Contains(body, w) {
					wrong = "no " + w
				}
			}
			for _, w := range want.hasNot {
				if strings.Contains(body, w) {
					wrong = w
				}
			}
			if wrong == "" {
				break
			}
			if time.Now().After(deadline) { // events reach the cache asynchronously
				t.Errorf("%s: %s: %s", query, wrong, body)
				break
			}
		}
	}
	body := n1.get(c, "/events?node=*").body
	if strings.Index(body, "then on n2") > strings.Index(body, "first on n1") {
		t.Error("the newest does not come first")
	}
}

// TestLatelyIsOfItsNode: a remote instance's recent events come from its node, not from this node's instance of the
// service.
func TestLatelyIsOfItsNode(t *testing.T) {
	n1, n2 := pair(t)
	c := n1.as("viewer")
	n2.fake.Append(api.Event{Time: time.Now(), Node: "n2", Service: "web", Reason: "this was on n2"})
	if body := n1.get(c, "/services/web/10.0.0.2").body; strings.Contains(body, `id="lately"`) || !strings.Contains(body, `/events?service=web&amp;node=10.0.0.2`) {
		t.Errorf("not asked: %s", body)
	}
	if body := n1.get(c, "/services/web/10.0.0.2?outputs=now").body; !strings.Contains(body, "this was on n2") {
		t.Errorf("asked: %s", body)
	}
	if body := n1.get(c, "/services/web/10.0.0.1").body; !strings.Contains(body, `id="lately"`) || strings.Contains(body, "this was on n2") {
		t.Errorf("this node: %s", body)
	}
}
