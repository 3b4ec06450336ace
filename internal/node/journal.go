package node

import (
	"fmt"

	"srr/internal/service"
)

// journal holds the events and alarms for operators.
type journal struct {
	events     []Event
	alarms     []Alarm // reported alarms, except those of configured services
	now        []Alarm // buffer for alarmsOf and ownAlarms
	rejections rejections
}

// EventKind classifies an Event.
type EventKind uint8

// The kinds.
const (
	EventState  EventKind = iota // an instance changed its state
	EventNode                    // this node: gate, cut off, medium, drain, …
	EventPeer                    // another node came or went
	EventAlarm                   // an alarm began or, with an empty Detail, ended
	EventIntent                  // an intent changed
	EventCall                    // a primitive ended
)

// Event is a journal entry. Each state transition produces exactly one.
type Event struct {
	At      Now
	Kind    EventKind
	Subject string // service, node, unit or alarm
	From    service.State
	To      service.State
	Reason  service.Reason
	Detail  string
	Peer    PeerChange // of EventPeer
}

// PeerChange says whether an event changes the reachability of another node.
type PeerChange uint8

// The changes.
const (
	PeerUnchanged PeerChange = iota
	PeerLost
	PeerFound
)

func (n *Node) event(e Event) {
	e.At = n.now
	n.journal.events = append(n.journal.events, e)
}

// emitCall records an event of an instance whose state does not change.
func (n *Node) emitCall(i *instance, reason service.Reason, detail string) {
	n.event(Event{Kind: EventCall, Subject: i.spec.Name, From: i.state, To: i.state, Reason: reason, Detail: detail})
}

// TakeEvents returns the events since the last call.
func (n *Node) TakeEvents() []Event {
	e := n.journal.events
	n.journal.events = nil
	return e
}

// Refusal is the error of a command that a rule forbids. It wraps ErrRefused.
type Refusal struct{ Why string }

func (r *Refusal) Error() string { return "refused: " + r.Why }
func (r *Refusal) Unwrap() error { return ErrRefused }

func refuse(format string, args ...any) error {
	return &Refusal{fmt.Sprintf(format, args...)}
}
