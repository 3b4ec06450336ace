package server

import (
	"errors"
	"fmt"
	"testing"

	"srr/internal/mirror"
)

func TestDescribe(t *testing.T) {
	for want, err := range map[mirror.FaultCode]error{
		"":                      nil,
		mirror.FaultOther:       errors.New("input/output error"),
		mirror.FaultLease:       fmt.Errorf("%w; %w", mirror.ErrLease, errors.New("target is busy")),
		mirror.FaultStale:       fmt.Errorf("%w. That starts later", &mirror.StaleError{Header: 3, Recorded: 9}),
		mirror.FaultNoRecordYet: errNoRecordYet,
	} {
		if _, got := describe(err); got != want {
			t.Errorf("%v has the code %q, want %q", err, got, want)
		}
	}
}

// TestCodesOfOlderProcess: the texts are those that version 1.0.0 sends, without a code.
func TestCodesOfOlderProcess(t *testing.T) {
	for want, text := range map[mirror.FaultCode]string{
		"":                      "",
		mirror.FaultOther:       "open /dev/vdb: no such file or directory",
		mirror.FaultLease:       "the lease ends, and no majority of the voters has renewed it; target is busy",
		mirror.FaultStale:       "the replica has generation 3, but had reached generation 9: its device was restored from a snapshot or backup, and needs a full resync",
		mirror.FaultUnrecorded:  "/dev/vdb holds a replica of which the voters have no record: srrctl mirror accept disk n1",
		mirror.FaultNoRecordYet: "the voters have not told of the mirror yet",
		mirror.FaultOccupied:    "/dev/vdb has data on it: if that data is not needed, create the mirror or add the replica with --overwrite",
	} {
		c := NewClient(ClientOptions{Changed: func() {}})
		c.handleStatus(&Status{States: []State{
			{Service: "old", Ended: text, Problem: text},
			{Service: "new", Problem: text, ProblemCode: mirror.FaultDevice},
		}})
		if s := c.State("old"); s.EndedCode != want || s.ProblemCode != want {
			t.Errorf("%q has the codes %q and %q, want %q", text, s.EndedCode, s.ProblemCode, want)
		}
		if got := c.State("new").ProblemCode; got != mirror.FaultDevice {
			t.Errorf("%q overrules the code that was sent: %q", text, got)
		}
	}
}
