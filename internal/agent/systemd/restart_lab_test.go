//go:build lab

package systemd

import (
	"context"
	"testing"
	"time"

	"srr/internal/agent"
	"srr/internal/service"
)

func TestStopTimeoutEndsAHangInARestart(t *testing.T) {
	b := newBench(t)
	b.write("deadlock.service", deafUnit)
	a := b.agent("deadlock.service")
	b.call(a, service.Start, service.OK, false, "")
	ctx, cancel := context.WithTimeout(t.Context(), b.timeout)
	defer cancel()
	req := agent.Request{Primitive: service.Restart, Timeout: b.timeout, OwnTimeout: true, StopTimeout: time.Millisecond}
	res := a.Call(ctx, req)
	if res.Outcome != service.OK {
		t.Errorf("the restart: %+v, want it to kill the program and succeed", res)
	}
	if res.Text != killedText {
		t.Errorf("the restart says %q, want it to report the kill", res.Text)
	}
}

func TestStopByOthersDoesNotFailARestart(t *testing.T) {
	b := newBench(t)
	a := b.unit("upgraded.service", sleeps,
		"ExecStartPre=sh -c 'mkdir /run/upgraded || exit 0; systemctl stop --no-block upgraded; sleep 1000'")
	b.call(a, service.Restart, service.OK, false, "")
}

func TestRestartKeepsTheUnitsStopTimeout(t *testing.T) {
	b := newBench(t)
	a := b.unit("saving.service", sleeps, "WorkingDirectory="+t.TempDir(),
		"ExecStartPre=mkdir unsaved", "ExecStop=sh -c 'sleep 1 && rmdir unsaved'")
	b.call(a, service.Start, service.OK, false, "")
	req := agent.Request{Primitive: service.Restart, Timeout: b.timeout, OwnTimeout: true}
	if res := a.Call(t.Context(), req); res.Outcome != service.OK {
		t.Errorf("the restart: %+v, want it to let the program save its data", res)
	}
}
