package fencing

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"srr/internal/config"
	"srr/internal/fencing/fenceagent"
	"srr/internal/lease"
)

// dummies returns a verified device of n2, with one real fence_dummy for each string of further options. All are on.
func dummies(t *testing.T, options ...string) *device {
	t.Helper()
	var configured []config.FenceDevice
	for i, text := range options {
		path := filepath.Join(t.TempDir(), "outlet")
		must(t, os.WriteFile(path+".state", []byte("on"), 0o600))
		must(t, os.WriteFile(path, []byte("status_file="+path+".state\n"+text), 0o600))
		part := fenceagent.Device{Agent: "fence_dummy", OptionsFile: path}
		configured = append(configured, config.FenceDevice{Node: "n2", Device: part, Timeout: time.Minute / time.Duration(i+1)})
	}
	d := &device{wiring: wirings(configured)[0]}
	if d.timeout != time.Minute || len(d.parts) != len(options) {
		t.Fatalf("%+v", d.wiring)
	}
	var err error
	d.agents, err = fenceagent.LoadSet(d.parts, fenceagent.Run)
	must(t, err)
	d.status.Verification, d.status.Window = lease.Verified, 5*time.Second
	return d
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestTwoPowerSupplies(t *testing.T) {
	d := dummies(t, "", "")
	expect := func(action lease.AgentAction, want int) {
		t.Helper()
		code, err := runAgent(t.Context(), 0, d.agents, lease.AgentRun{Action: action, Deadline: time.Minute})
		if code != want || err != nil {
			t.Errorf("%s: %d, %v; want %d", action, code, err, want)
		}
	}
	must(t, d.agents[1].Switch(t.Context(), fenceagent.Off))
	expect(lease.ActionStatus, lease.ExitPartlyOff)

	d.offWhileUp = 2
	d.noteReadings(1, d.agents.Status(t.Context()))
	if v := d.view(wallTime); v.Ready() || !v.PartlyOff() || v.Parts[0].Power != "on" || !strings.HasPrefix(v.Fault, d.parts[1].OptionsFile+` reports "off"`) {
		t.Errorf("%+v", v)
	}

	expect(lease.ActionOff, lease.ExitSuccess)
	expect(lease.ActionStatus, lease.ExitOff)
	must(t, switchOn(t.Context(), &d.wiring, d.agents))
	expect(lease.ActionStatus, lease.ExitSuccess)
}

// TestSlowDevice: it is not ready, but still powers off a node that asks for it.
func TestSlowDevice(t *testing.T) {
	for _, c := range []struct {
		options string
		took    time.Duration
		want    string
	}{
		{took: 0},
		{took: 5 * time.Second},
		{took: 6 * time.Second, want: "it needs 6.0s to switch off, and a failover leaves it 5.0s; raise quorum.stop-time or quorum.lease"},
		{options: "delay=15", want: "remove the option delay"},
	} {
		d := dummies(t, "", c.options)
		d.status.Took, d.requested = c.took, true
		d.notePower(1, fenceagent.On)
		if v := d.view(wallTime); v.Ready() != (c.want == "") || !strings.Contains(d.problem(), c.want) {
			t.Errorf("%+v: it is %s, and its problem is %q", c, v.State(), d.problem())
		}
		if f := (&Fencing{devices: []*device{d}}); f.requester(time.Minute) != d {
			t.Errorf("%+v: a request is not served", c)
		}
	}
}

func wallTime(sinceBoot time.Duration) time.Time { return time.Time{}.Add(sinceBoot) }
