package lease

import (
	"strings"
	"testing"
)

// TestWriteFaultOnTheWire: the fault fits the released format, and never appears where a node expects records.
func TestWriteFaultOnTheWire(t *testing.T) {
	var a Response
	a.ReportWriteFault(&Request{Kind: Read}, strings.Repeat("x", 2*MaxData))
	if got, err := DecodeResponse(a.Encode(nil)); err != nil || got.WriteFault() != strings.Repeat("x", maxWriteFault) {
		t.Errorf("%q, %v", got.WriteFault(), err)
	}
	for _, q := range []Request{{Kind: Read, Claim: 7}, {Kind: Seal}, {Kind: Read, Entries: []Entry{{Service: "web"}}}} {
		var a Response
		a.ReportWriteFault(&q, "full")
		if a.Entries != nil {
			t.Errorf("%+v is answered with %+v", q, a.Entries)
		}
	}
	record := Response{Claim: 7, Entries: []Entry{{Service: faultEntry, Record: Record{Data: "a mirror"}}}}
	if record.WriteFault() != "" {
		t.Error("the record of a service is taken for a fault")
	}
}

func TestWriteFaultIsOneLine(t *testing.T) {
	a := Response{Entries: []Entry{{Service: faultEntry, Record: Record{Data: "full\n\x1b[2J" + strings.Repeat("x", maxWriteFault)}}}}
	if got := a.WriteFault(); !strings.HasPrefix(got, "full??[2J") || len(got) != maxWriteFault {
		t.Errorf("%q", got)
	}
}
