package lease

import (
	"strings"
	"unicode"
)

// A voter whose disk takes no writes still renews leases, since a renewal writes nothing. It reports the fault in its
// responses to heartbeats, so that operators learn of it before a failover needs the write.
//
// Messages have no room for a new field, so the fault travels as the data of an unrequested entry. A heartbeat belongs
// to no claim, so no version of srrd takes a record from its response.
const (
	faultEntry    = "write-fault"
	maxWriteFault = 200 // bytes
)

// StuckWrite is the fault of a voter that has been unable to store a vote for some seconds. Unlike a failed test write
// it proves that the voter grants nothing, so the voter does not count for HasQuorum. The text is on the wire.
const StuckWrite = "it cannot store its votes: its disk hangs or is full"

// ReportWriteFault adds the voter's write error, if there is one and the request is a heartbeat.
func (resp *Response) ReportWriteFault(req *Request, fault string) {
	if fault != "" && req.Kind == Read && req.Claim == 0 && len(req.Entries) == 0 {
		resp.Entries = []Entry{{Service: faultEntry, Record: Record{Data: oneLine(fault, maxWriteFault)}}}
	}
}

// WriteFault returns the write error in a response to a heartbeat; empty: the voter can write, or its version does not
// test that.
func (resp *Response) WriteFault() string {
	if resp.Claim == 0 && len(resp.Entries) == 1 && resp.Entries[0].Service == faultEntry {
		return oneLine(resp.Entries[0].Record.Data, maxWriteFault)
	}
	return ""
}

// oneLine makes a fault fit for logs and terminals.
func oneLine(fault string, most int) string {
	return strings.Map(func(c rune) rune {
		if !unicode.IsPrint(c) {
			return '?'
		}
		return c
	}, strings.ToValidUTF8(fault[:min(len(fault), most)], ""))
}
