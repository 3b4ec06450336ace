package service

import (
	"cmp"
	"strings"
)

// The states and reasons keep their values in JSON, in the journal and in the environment of agents, where scripts
// compare them. This file has the words that operators read instead.

// StateWords returns a state, as State.String writes it, in the words of the manual.
func StateWords(state string) string {
	if state == Injected.String() {
		return "activating/stopped"
	}
	return state
}

// ShortState is StateWords without the usual first half, "active", which readers mistake for the active node.
func ShortState(state string) string { return strings.TrimPrefix(StateWords(state), "active/") }

var reasonWords = map[Reason]string{
	OwnEcho:         "it is offered to the cluster",
	PrimitiveOK:     "the action succeeded",
	PrimitiveFailed: "the action failed",
}

// ReasonWords returns a Reason in the words of the manual.
func ReasonWords(reason string) string { return cmp.Or(reasonWords[Reason(reason)], reason) }
