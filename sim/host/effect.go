package host

import (
	"fmt"
	"time"

	"srr/internal/node"
	"srr/internal/service"
)

// Kind is the type of an Effect.
type Kind uint8

// The kinds: changes of a host's true state, and the input and output of its daemon.
const (
	ProcessBegan     Kind = iota // the first process of a service exists: `start` was called
	ProcessEnded                 // no process is left
	AddressOwned                 // the host accepts packets for the address
	AddressDisowned              //
	AddressAnnounced             // the kernel has the address, so it is advertised
	AddressWithdrawn             // the kernel no longer has it
	CallBegan                    // a primitive was called
	CallEnded                    // the primitive returned
	DaemonBegan                  // srrd runs
	DaemonEnded                  // it ended; Text says how
	Said                         // the core emitted Event
	Operator                     // an operator gave a command; Text is the reply
	StrayBegan                   // another program has started the service
	Broken                       // a panic of the code under test; Text is its value
)

var kindNames = [...]string{
	"process began", "process ended", "owns", "disowns", "announces", "withdraws", "calls", "answered",
	"srrd began", "srrd ended", "says", "operator", "stray began", "broken",
}

func (k Kind) String() string { return kindNames[k] }

// Effect is one observable event on a host.
type Effect struct {
	At      time.Duration
	Host    *Host
	Kind    Kind
	Service string
	Call    node.Call      // of CallBegan and CallEnded
	Result  service.Result // of CallEnded
	Event   *node.Event    // of Said
	Text    string
}

// String is one dense line.
func (e *Effect) String() string {
	s := fmt.Sprintf("%11.6f %-4s %s", e.At.Seconds(), e.Host.Name, e.Kind)
	if e.Service != "" {
		s += " " + e.Service
	}
	switch e.Kind {
	case CallBegan:
		s += fmt.Sprintf(" %s #%d", callName(&e.Call), e.Call.ID)
	case CallEnded:
		s += fmt.Sprintf(" %s #%d: %s", callName(&e.Call), e.Call.ID, e.Result.Outcome)
		if e.Result.Verified {
			s += ", verified"
		}
	case Said:
		s += " " + describe(e.Event)
	}
	if e.Text != "" {
		s += ": " + e.Text
	}
	return s
}

func callName(c *node.Call) string {
	if c.Kill {
		return "kill"
	}
	if c.Peer != "" {
		return c.Primitive.String() + " " + c.Peer
	}
	return c.Primitive.String()
}

func describe(e *node.Event) string {
	switch e.Kind {
	case node.EventState:
		return fmt.Sprintf("%s %s -> %s (%s: %s)", e.Subject, e.From, e.To, e.Reason, e.Detail)
	case node.EventAlarm:
		if e.Detail == "" {
			return "alarm over: " + e.Subject
		}
		return "alarm " + e.Subject + ": " + e.Detail
	}
	return fmt.Sprintf("%s: %s %s", e.Subject, e.Reason, e.Detail)
}
