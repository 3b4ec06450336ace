package witnesses

import (
	"encoding/json"
	"net/netip"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/daemon/subsystem"
	"srr/internal/platform"
)

type stubLoop struct{ subsystem.Loop }

func (stubLoop) Changed() {}

type stubProbes struct{ Probes }

func (stubProbes) SetWitnessed(map[netip.AddrPort]bool, string) {}

func TestReportOfHostileWitness(t *testing.T) {
	// The time can be decoded, but not encoded.
	one := `{"code": "c", "severity": "x", "since": "2027-01-01T00:00:00+24:00", "service": "web", "advice": "reboot", "text": "\u001b` + strings.Repeat("x", 5000) + `"}`
	text := `{"alarms": [` + strings.Repeat(one+",", 100) + one + `]}`
	w := New(subsystem.Host{Loop: stubLoop{}, Platform: &platform.Platform{SinceBoot: func() time.Duration { return 0 }}}, Options{Probes: stubProbes{}})
	began := time.Unix(1e9, 0)
	for _, now := range []time.Time{began, began.Add(askEvery)} {
		r := &report{}
		if err := json.Unmarshal([]byte(text), &r.Report); err != nil {
			t.Fatal(err)
		}
		w.store("w", r, now)
	}
	shown := w.View()
	if _, err := json.Marshal(shown); err != nil {
		t.Errorf("the snapshot cannot be encoded: %v", err)
	}
	if len(shown) != maxAlarms {
		t.Fatalf("%d alarms are shown, want %d", len(shown), maxAlarms)
	}
	got := shown[0].Alarm
	if !api.Printable(got.Text) || len(got.Text) > 2*maxText {
		t.Errorf("the text is %q, want it short and printable", got.Text)
	}
	if want := (api.Alarm{Code: "c", Severity: api.Warning, Since: began, Text: got.Text, Advice: "srrctl quorum"}); got != want {
		t.Errorf("the alarm is %+v, want %+v", got, want)
	}
}
