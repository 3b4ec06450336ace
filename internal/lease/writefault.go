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

// ReportWriteFault adds the voter's write error, if there is one and the request is a heartbeat.
func (a *Response) ReportWriteFault(q *Request, fault string) {
	if fault != "" && q.Kind == Read && q.Claim == 0 && len(q.Entries) == 0 {
		a.Entries = []Entry{{Service: faultEntry, Record: Record{Data: oneLine(fault)}}}
	}
}

// WriteFault returns the write error in a response to a heartbeat; empty: the voter can write, or its version does not
// test that.
func (a *Response) WriteFault() string {
	if a.Claim == 0 && len(a.Entries) == 1 && a.Entries[0].Service == faultEntry {
		return oneLine(a.Entries[0].Record.Data)
	}
	return ""
}

// oneLine makes a fault fit for logs and terminals.
func oneLine(fault string) string {
	return strings.Map(func(c rune) rune {
		if !unicode.IsPrint(c) {
			return '?'
		}
		return c
	}, strings.ToValidUTF8(fault[:min(len(fault), maxWriteFault)], ""))
}
