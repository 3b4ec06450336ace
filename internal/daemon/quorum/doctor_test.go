package quorum

import (
	"net/netip"
	"testing"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/doctor"
)

func TestLeaseFinding(t *testing.T) {
	for _, c := range []struct {
		lease, within time.Duration
		want          doctor.Level
	}{
		{10 * time.Second, time.Second, doctor.OK},
		{10 * time.Second, 0, doctor.OK},
		{3 * time.Second, time.Second, doctor.Warn},
		{10 * time.Second, 40 * time.Second, doctor.Warn},
		{90 * time.Second, 40 * time.Second, doctor.OK},
	} {
		if f := leaseFinding(&config.Quorum{Lease: c.lease}, "eth0", c.within); f.Level != c.want || (f.Want == "") != (c.want == doctor.OK) {
			t.Errorf("%s, %s: %+v", c.lease, c.within, f)
		}
	}
}

func TestStrictFindings(t *testing.T) {
	broken := api.NewAlarm(alarm.Copy, api.Alarm{Service: "disk", Text: "there is none"})
	got := strictFindings([]api.Alarm{api.NewAlarm(alarm.Console, api.Alarm{Text: "it keeps exiting"}), broken})
	if len(got) != 1 || got[0].Level != doctor.Warn || got[0].On != "disk" || got[0].Is != broken.Text || got[0].Want != broken.Advice {
		t.Errorf("%+v", got)
	}
}

func TestVoterFinding(t *testing.T) {
	here, there := netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("10.0.0.2")
	if f := voterFinding(here, []netip.Addr{here}); f.Level != doctor.OK {
		t.Errorf("%+v", f)
	}
	if f := voterFinding(there, []netip.Addr{here}); f.Level != doctor.Warn {
		t.Errorf("%+v", f)
	}
}

func TestDoctorSuggestsRequiredFencing(t *testing.T) {
	c := &config.Config{Services: make([]config.Service, 1)}
	mount := &c.Services[0]
	mount.Name = "files"
	mount.Strict = true
	mount.Agent.Unit = "srv.mount"
	if got := proofFindings(c); got != nil {
		t.Errorf("without a device: %v, want no finding", got)
	}
	c.Fencing = []config.FenceDevice{{Node: "n2"}}
	if got := proofFindings(c); len(got) != 1 {
		t.Errorf("with a device: %v, want one finding", got)
	}
	mount.RequiresFencing = true
	if got := proofFindings(c); got != nil {
		t.Errorf("with the key: %v, want no finding", got)
	}
}
