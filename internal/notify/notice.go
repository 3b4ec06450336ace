package notify

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
)

// Event is the kind of a notice.
type Event string

// The events: a critical problem began; a unit moved to another node without an operator's command; a service is less
// protected than it should be; the subject has recovered.
const (
	Failure  Event = "failure"
	Failover Event = "failover"
	Degraded Event = "degraded"
	Return   Event = "return"
	// Test is sent by an operator to check delivery. Sinks do not subscribe to it.
	Test Event = "test"
)

// Events returns the events that a sink may subscribe to, worst first.
func Events() []Event { return []Event{Failure, Failover, Degraded, Return} }

// Notice is one notification. Its texts hold no control characters, but may come from a service's output or from
// another node.
type Notice struct {
	Event   Event     `json:"event"`
	Subject string    `json:"subject"` // "web", "group shop", "node n2"
	At      time.Time `json:"at"`      // when it began, as seen by the reporting node
	Text    string    `json:"text"`
	Advice  string    `json:"advice,omitempty"` // what to do, often a command
	// Subjects lists the individual subjects if identical notices were merged.
	Subjects []string `json:"subjects,omitempty"`
	// Incident names the cause, such as "nodes n2, n3: cannot be reached", in all notices that belong together.
	Incident string `json:"incident,omitempty"`
	// Consequence: the notice reports what follows from the incident's cause, not the cause itself.
	Consequence bool `json:"consequence,omitempty"`
	// Of a failover: the names of the nodes, and what made it necessary.
	From string `json:"from,omitempty"`
	To   string `json:"to,omitempty"`
	Why  string `json:"why,omitempty"`
}

// String is the notice in one line.
func (n *Notice) String() string { return fmt.Sprintf("%s: %s: %s", n.Event, n.Subject, n.Text) }

// messageVersion is the version of the JSON form. It increases with incompatible changes, but not with new fields.
const messageVersion = 1

// Message is a batch of notices that a sink sends at once.
type Message struct {
	Version int       `json:"version"`
	Cluster string    `json:"cluster"`
	Node    string    `json:"node"`      // the reporting node
	ID      string    `json:"router_id"` // of that node
	At      time.Time `json:"at"`
	Notices []Notice  `json:"notices"`        // 1 to 100, oldest first
	Lost    int       `json:"lost,omitempty"` // older notices dropped from the full queue
}

// identity is stable across retries, so that a receiver can detect duplicates.
func (m *Message) identity() string {
	text, _ := json.Marshal(m) // strings and numbers
	return fmt.Sprintf("%x", sha256.Sum224(text))
}

// TestMessage returns a message that only checks delivery.
func TestMessage(cluster, node, id string, at time.Time) Message {
	n := Notice{Event: Test, Subject: "node " + node, At: at, Text: "this is a test of the notifications; nothing has happened"}
	return Message{Version: messageVersion, Cluster: cluster, Node: node, ID: id, At: at, Notices: []Notice{n}}
}

// Worst returns the most severe event of the message.
func (m *Message) Worst() Event {
	for _, e := range Events() {
		if slices.ContainsFunc(m.Notices, func(n Notice) bool { return n.Event == e }) {
			return e
		}
	}
	return Test
}

// Summary is the message in one line: its worst notice after the cause of that, and how many more.
func (m *Message) Summary() string {
	worst := m.Worst()
	i := slices.IndexFunc(m.Notices, func(n Notice) bool { return n.Event == worst })
	if i < 0 {
		return string(worst)
	}
	n := &m.Notices[i]
	s := n.String()
	if n.Consequence {
		s = fmt.Sprintf("%s: %s; %s: %s", worst, cut(n.Incident, 70), n.Subject, n.Text)
	}
	if more := len(m.Notices) - 1; more > 0 {
		s = fmt.Sprintf("%s (and %d more)", cut(s, 150), more)
	}
	return cut(s, 180)
}

// maxText bounds each text of a notice, in characters.
const maxText = 300

// clean turns untrusted text into one bounded line.
func clean(s string) string {
	s = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || unicode.In(r, unicode.Zl, unicode.Zp, unicode.Cf) {
			return ' '
		}
		return r
	}, strings.ToValidUTF8(s, "?"))
	return cut(strings.TrimSpace(s), maxText)
}

func cut(s string, n int) string {
	if r := []rune(s); len(r) > n {
		return string(r[:n-1]) + "…"
	}
	return s
}

func cleaned(n Notice) Notice {
	for _, s := range []*string{&n.Subject, &n.Text, &n.Advice, &n.Incident, &n.From, &n.To, &n.Why} {
		*s = clean(*s)
	}
	return n
}
