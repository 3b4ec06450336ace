package service

import (
	"fmt"
	"time"
)

// Primitive is one operation of a service's interface (thesis, table I, and
// the three that it lists in its text).
type Primitive uint8

// The eleven primitives that an agent answers, and one that is a program of its own.
const (
	Activate Primitive = iota
	Deactivate
	Start
	Stop
	Reload
	Restart
	Join
	Leave
	Failed
	Status
	Check
	// Publish tells the world outside of the nodes that the service runs here.
	Publish
	NumPrimitives
)

// NumOfAgent is how many of them an agent answers: the first ones.
const NumOfAgent = Publish

var primitiveNames = [NumPrimitives]string{
	"activate", "deactivate", "start", "stop", "reload", "restart",
	"join", "leave", "failed", "status", "check", "publish",
}

// Informs reports whether the primitive only tells somebody something, and changes nothing of
// the service.
func (p Primitive) Informs() bool { return p == Join || p == Leave || p == Failed || p == Publish }

// String returns the name of the Makefile target.
func (p Primitive) String() string {
	if p >= NumPrimitives {
		return fmt.Sprintf("primitive(%d)", uint8(p))
	}
	return primitiveNames[p]
}

// ParsePrimitive finds a primitive by its name.
func ParsePrimitive(s string) (Primitive, error) {
	for i, n := range primitiveNames {
		if n == s {
			return Primitive(i), nil
		}
	}
	return 0, fmt.Errorf("parse primitive %q: unknown", s)
}

// Outcome is what a primitive answered.
type Outcome uint8

// The outcomes.
const (
	OK          Outcome = iota // done
	NotFinished                // call me again after Result.Recall
	Failure                    // failed with Result.Code and Result.Text
	TimedOut                   // killed after its time-out
	CannotRun                  // could not be executed at all: says nothing about the service
	Declined                   // "standby": it is not this node's turn, which is no failure
)

var outcomeNames = [...]string{"ok", "not finished", "failed", "timed out", "cannot run", "standby"}

func (o Outcome) String() string {
	if int(o) >= len(outcomeNames) {
		return fmt.Sprintf("outcome(%d)", uint8(o))
	}
	return outcomeNames[o]
}

// Result is the answer of one call of a primitive.
type Result struct {
	Outcome Outcome
	Code    int           // of a Failure: the primitive's own code, 1–255
	Text    string        // one line for the operator, at most 200 bytes
	Recall  time.Duration // of NotFinished: when to call again, > 0
	// Verified is set by Stop: nothing of the service is left (its cgroup is
	// empty or its unit inactive; for a resource `stop` answered ok, too).
	Verified bool
}

// Health is what a check found.
type Health uint8

// A check that could not run is Unknown, never Up and never silently Down.
const (
	Unknown Health = iota
	Up
	Down
	// Standby: it is not this node's turn. Records say that by a flag, and know the first three only.
	Standby
)

func (h Health) String() string { return [...]string{"unknown", "up", "down", "standby"}[h%4] }
