//go:build lab

package systemd

import (
	"bytes"
	"context"
	"fmt"
	"os"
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

func TestRecoveryEndsWhatTheUnitsStopLeaves(t *testing.T) {
	for _, endsFormer := range []bool{false, true} {
		b := newBench(t)
		name := fmt.Sprintf("script-%t", endsFormer)
		pidFile := "/run/" + name + ".pid"
		a := b.unit(name+".service", "Type=forking", "KillMode=process", "GuessMainPID=no", "ExecStop=true",
			"ExecStart=start-stop-daemon --start --oknodo --background --make-pidfile --pidfile "+pidFile+" --exec /bin/sleep -- 1000")
		b.unit(name+"-client.service", sleeps, "[Unit]", "Requires="+a.unit)
		b.call(a, service.Start, service.OK, false, "")
		systemctl(t, "start", name+"-client.service")
		before, _ := os.ReadFile(pidFile)
		req := agent.Request{Primitive: service.Restart, Timeout: b.timeout, StopTimeout: time.Second, EndsFormer: endsFormer}
		if res := a.Call(t.Context(), req); res.Outcome != service.OK {
			t.Fatalf("the restart: %+v, want it to succeed", res)
		}
		after, _ := os.ReadFile(pidFile)
		if isReplaced := !bytes.Equal(before, after); isReplaced != endsFormer {
			t.Errorf("the process is replaced: %t, want %t", isReplaced, endsFormer)
		}
		if s, err := a.bus.state(t.Context(), name+"-client.service"); err != nil || s.idle() {
			t.Errorf("the unit that requires it is %s (%v), want it back", s.why(), err)
		}
	}
}

func TestRecoveryReportsTheKillOfAHungProgram(t *testing.T) {
	b := newBench(t)
	a := b.unit("stubborn.service", "ExecStart=sh -c 'trap \"\" TERM; exec sleep 1000'")
	b.call(a, service.Start, service.OK, false, "")
	const betweenPolls = time.Second + stoppedPoll/2
	req := agent.Request{Primitive: service.Restart, Timeout: b.timeout, StopTimeout: betweenPolls, EndsFormer: true}
	if res := a.Call(t.Context(), req); res.Text != killedText {
		t.Errorf("the restart: %+v, want the text %q", res, killedText)
	}
}

func TestFailedRecoveryDoesNotWaitForABystander(t *testing.T) {
	b := newBench(t)
	a := b.unit("session.service", "KillMode=process", "ExecStartPre=mkdir /run/session-once",
		"ExecStart=sh -c 'sleep 30 & exec sleep 1000'")
	b.call(a, service.Start, service.OK, false, "")
	req := agent.Request{Primitive: service.Restart, Timeout: b.timeout, StopTimeout: time.Hour, EndsFormer: true}
	if res := a.Call(t.Context(), req); res.Outcome != service.Failure {
		t.Errorf("the restart: %+v, want the failure of its start", res)
	}
}
