package server

import (
	"context"
	"testing"
)

// TestReloadKeepsUse: without its attempt, the successor of a process that was killed would not serve
// the disk.
func TestReloadKeepsUse(t *testing.T) {
	c := NewClient(ClientOptions{})
	c.Set(Desired{Mirrors: []DesiredMirror{{Service: "disk"}}})
	c.editMirror("disk", func(w *DesiredMirror) { w.Attempt, w.Force = 7, true })
	c.Set(Desired{Mirrors: []DesiredMirror{{Service: "disk", Device: "other"}}})
	if w := c.desired.of("disk"); w.Attempt != 7 || !w.Force || w.Device != "other" {
		t.Errorf("%+v", w)
	}
}

// TestReleaseIsVerified: a disk does not count as released while it is starting, nor on the status of a new process
// that has not examined it yet.
func TestReleaseIsVerified(t *testing.T) {
	c := NewClient(ClientOptions{Changed: func() {}})
	c.Set(Desired{Mirrors: []DesiredMirror{{Service: "disk"}}})
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for _, x := range []struct {
		service  string
		states   []State
		released bool
	}{
		{"disk", nil, false},
		{"disk", []State{{Service: "disk", Busy: true}}, false},
		{"disk", []State{{Service: "disk"}}, true},
		{"removed", nil, true},
	} {
		c.handleStatus(&Status{States: x.states})
		if err := c.Release(ctx, x.service, false); (err == nil) != x.released {
			t.Errorf("%+v: %v", x, err)
		}
	}
}

// TestOldRecordIsNotRecorded: a process proposes a replica as up to date again, and is killed. If its successor took
// the old record for recorded, it would acknowledge writes without a replica that the voters list as up to date.
func TestOldRecordIsNotRecorded(t *testing.T) {
	c := NewClient(ClientOptions{Changed: func() {}})
	c.Set(Desired{Mirrors: []DesiredMirror{{Service: "disk"}}})
	c.handleStatus(&Status{States: []State{{Service: "disk", Used: 5, Asked: "new"}}})
	for _, x := range []struct {
		data     string
		epoch    uint64
		proposed string
	}{{"old", 5, "new"}, {"new", 5, ""}, {"old", 6, ""}} {
		proposed := c.SetRecord("disk", x.data, Lease{Epoch: x.epoch, Recorded: true})
		if w := c.desired.of("disk"); proposed != x.proposed || w.Data != x.data || w.Lease.Recorded != (x.proposed == "") {
			t.Errorf("%+v: %q is asked, and the next process hears %+v", x, proposed, w)
		}
	}
}
