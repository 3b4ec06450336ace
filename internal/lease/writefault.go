package lease

import (
	"strings"
	"unicode"
)

// A voter whose disk takes no writes still renews leases, since a renewal writes nothing. It reports the fault
// in its responses to greetings, so that people hear of it before a failover needs the write.
//
// Messages have no room for a new field. The fault travels as the data of an entry that nobody asked for:
// a greeting belongs to no claim, so that nodes of every version take no record from its response.
const (
	faultEntry    = "write-fault"
	maxWriteFault = 200 // bytes
)

// ReportWriteFault adds why the voter cannot write, if the request is a greeting and the fault is not empty.
func (a *Response) ReportWriteFault(q *Request, fault string) {
	if fault != "" && q.Kind == Read && q.Claim == 0 && len(q.Entries) == 0 {
		a.Entries = []Entry{{Service: faultEntry, Record: Record{Data: oneLine(fault)}}}
	}
}

// WriteFault is what the response to a greeting reports; empty: the voter can write, or its version does not test that.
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
