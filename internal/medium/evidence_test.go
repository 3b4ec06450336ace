package medium

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
)

func (m maker) nodeEvidence() (e NodeEvidence) {
	if m.IntN(3) == 0 {
		return e
	}
	e = NodeEvidence{Report: m.Uint32(), SoleNeighbor: m.id(), Voters: m.IntN(maxVoters + 1), ActivationFailed: m.IntN(2) == 0}
	for range m.IntN(3) {
		e.Inactive = append(e.Inactive, m.Uint32())
	}
	for range m.IntN(e.Voters + 1) {
		e.Usable = append(e.Usable, m.Uint32())
	}
	for range m.IntN(3) {
		e.Alarms = append(e.Alarms, Alarm{
			Code: m.name(), Severity: AlarmSeverity(m.IntN(256)), Count: 1 + m.IntN(1000), Node: m.id(), OwnAdvice: m.IntN(2) == 0, Text: m.text(20),
		})
	}
	if e.Voters%2 == 1 {
		e.HostID, e.Unfenceable = uint64(e.Report)<<8, slices.Clone(e.Inactive)
	}
	for _, host := range e.Inactive {
		e.Reboots.Clock = e.Report
		e.Reboots.Requests = append(e.Reboots.Requests, RebootRequest{Host: host, Ticket: host / 2, Granted: host%2 == 0})
	}
	return e
}

// instanceEvidence includes results that only a later version knows.
func (m maker) instanceEvidence() InstanceEvidence {
	if m.IntN(3) == 0 {
		return InstanceEvidence{}
	}
	return InstanceEvidence{
		Preflight: Preflight(m.IntN(256)), Fault: m.text(maxFault), Check: CheckAge(m.IntN(256)),
		NeedsNeighbor: m.IntN(2) == 0, Unfit: m.IntN(2) == 0, Unpublished: m.IntN(2) == 0, Stranded: m.IntN(2) == 0, CheckDigest: m.Uint32(),
		RunsJob:      m.IntN(2) == 0,
		Disconnected: m.IntN(2) == 0,
	}
}

func TestEvidenceOfWrongLength(t *testing.T) {
	if _, err := parseNodeEvidence(append(make([]byte, 15), 2, 0, 0, 0, 1)); err == nil {
		t.Error("a truncated list of inactive services is accepted")
	}
	for n := range 32 {
		if _, err := parseNodeEvidence(make([]byte, n)); (err == nil) != (n >= 16 && n%4 == 0) {
			t.Errorf("node evidence of %d bytes: %v", n, err)
		}
		if _, err := parseInstanceEvidence(make([]byte, n)); (err == nil) != (n >= 8) {
			t.Errorf("instance evidence of %d bytes: %v", n, err)
		}
	}
}

// A later version may allow longer texts, or know more characters. Its node record must stay valid.
func TestAlarmsAreTidiedWhenRead(t *testing.T) {
	text := "\x1b" + strings.Repeat("x", 254)
	one := append([]byte{0, 0, 0, 1, 0, 0, 0, 0, 1, 4, byte(len(text))}, "c$(x)"+text...)
	all, err := parseAlarms(slices.Repeat(one, MaxAlarms+1))
	if err != nil || len(all) != MaxAlarms {
		t.Fatalf("%d alarms and the error %v, want %d alarms", len(all), err, MaxAlarms)
	}
	if want := "?" + strings.Repeat("x", MaxAlarmText-1); all[0].Text != want {
		t.Errorf("the text is %q, want %q", all[0].Text, want)
	}
	if all[0].Service != "" {
		t.Errorf("the service is %q, want none, since it becomes a part of an advised command", all[0].Service)
	}
}

func TestEvidenceOfADisruption(t *testing.T) {
	e, err := parseInstanceEvidence([]byte{2, 0, 0, 0xfe, 0, 0, 0, 7})
	want := InstanceEvidence{Preflight: PreflightPassed, CheckDigest: 7, Disrupted: true, MissedChecks: MaxMissedChecks}
	if e != want || err != nil {
		t.Errorf("got %+v, %v, want %+v", e, err, want)
	}
}

// TestEvidenceGivesWay: a record that fits without evidence fits with it. The text is cut first.
func TestEvidenceGivesWay(t *testing.T) {
	full := InstanceEvidence{Preflight: PreflightFailed, Fault: strings.Repeat("€", maxFault/3)}
	cut, dropped := 0, 0
	for addresses := range MaxAddresses + 1 {
		for attributes := 0; attributes <= MaxAttributes; attributes += 4 {
			r := Record{Author: 1, Version: Version{1, 1}, Nonce: 1, Boot: BootID{1}, Instance: &Instance{Service: "web", Attributes: strings.Repeat("a", attributes)}}
			r.Instance.Failure = Failure{Code: 1, Text: strings.Repeat("f", maxFailure), Count: 1}
			for k := range addresses {
				r.Instance.Addresses = append(r.Instance.Addresses, netip.AddrFrom16([16]byte{0x20, 1, byte(k)}))
			}
			for range MaxDepends {
				r.Instance.DependsOn = append(r.Instance.DependsOn, strings.Repeat("n", maxName))
			}
			if b, err := Encode(cluster, r); err != nil || len(b) < MaxSize-140 {
				continue
			}
			r.Instance.Evidence = full
			got, err := Decode(cluster, 1, mustEncode(t, r))
			if err != nil {
				t.Fatal(err)
			}
			switch e := got.Instance.Evidence; {
			case e == InstanceEvidence{}:
				dropped++
			case e.Preflight != PreflightFailed:
				t.Fatalf("got %+v", e)
			case e != full:
				cut++
			}
		}
	}
	if cut == 0 || dropped == 0 {
		t.Errorf("%d texts were cut, and evidence was dropped %d times: the limit was not reached", cut, dropped)
	}
}

func TestQuorumWithout(t *testing.T) {
	for _, c := range []struct {
		voters       int
		usable, lost string
		want         bool
	}{
		{3, "a b c", "a", true},
		{3, "a b", "a", false},
		{3, "b c", "a", true},
		{3, "b", "d", false},
		{4, "a b c", "a", false},
		{5, "a b c d", "a", true},
		{0, "", "a", false},
	} {
		e := NodeEvidence{Voters: c.voters}
		for name := range strings.FieldsSeq(c.usable) {
			e.Usable = append(e.Usable, NameHash(name))
		}
		if got := e.QuorumWithout(c.lost); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
