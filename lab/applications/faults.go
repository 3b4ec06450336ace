package applications

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// fault is a column of the table.
type fault struct {
	name   string
	inject func(context.Context) error
}

func (j *journey) faults() []fault {
	return []fault{
		{"edit standby", j.changeStandby},
		{"move", j.move},
		{"power cut", j.cutPower},
		{"kill -9", j.crash},
		{"reinstall standby", j.reinstallStandby},
		{"reinstall active", j.reinstallActive},
		{"SIGSTOP", j.hang}, // last, since it may leave the applications on different nodes
	}
}

func (j *journey) swapRoles() { j.active, j.standby = j.standby, j.active }

func (j *journey) move(ctx context.Context) error {
	j.swapRoles()
	j.each(func(a *application) error { return j.active.run(ctx, "srrctl move "+a.service+" "+j.active.name) })
	return nil
}

// cutPower keeps the active node off until the other one serves the clients.
func (j *journey) cutPower(ctx context.Context) error {
	victim := j.active
	j.swapRoles()
	// The link goes first, or the kernel would close the connections of the dying processes.
	if err := errors.Join(victim.run(ctx, "ip link set eth0 down"), victim.powerOff()); err != nil {
		return err
	}
	off := time.Now()
	j.await(ctx, func(a *application) error { return a.client.steady(off) })
	return victim.powerOn(ctx)
}

func (j *journey) crash(ctx context.Context) error {
	j.signal(ctx, "KILL")
	return nil
}

func (j *journey) hang(ctx context.Context) error {
	began := time.Now()
	j.signal(ctx, "STOP")
	j.await(ctx, func(a *application) error {
		if a.client.outage(began) == 0 {
			return errors.New("the client has not noticed the hang")
		}
		return j.active.run(ctx, a.endHang)
	})
	j.await(ctx, func(a *application) error { return a.client.steady(began) })
	j.each(func(a *application) error {
		// A service that is released by its address does not wait for a stop that hangs.
		a.failedOver = a.disk == "" && j.standby.runs(ctx, a) == nil
		return nil
	})
	j.await(ctx, func(a *application) error {
		if !a.failedOver {
			return nil
		}
		return j.active.run(ctx, "srrctl status | grep '"+a.service+" .*\\[failed]'; srrctl clear "+a.service)
	})
	return nil
}

// signal sends a signal to all processes of each application. It waits for a scheduled job to have some.
func (j *journey) signal(ctx context.Context, name string) {
	j.await(ctx, func(a *application) error {
		return j.active.run(ctx, findProcesses(a)+`test -n "$pids"; kill -`+name+" $pids || true") // some are short-lived
	})
}

// findProcesses returns shell commands that set $pids.
func findProcesses(a *application) string {
	return fmt.Sprintf(`group=$(systemctl show -P ControlGroup %s)
		pids=${group:+$(cat "/sys/fs/cgroup$group/cgroup.procs")}
		`, a.unit)
}

// reinstallStandby requires that the programs on the active node keep running.
func (j *journey) reinstallStandby(ctx context.Context) error {
	j.each(func(a *application) error {
		if a.deb == "" {
			return nil
		}
		invocation := "systemctl show -P InvocationID " + a.unit
		return inOrder(ctx,
			command{j.active, invocation + " >/run/invocation"},
			command{j.standby, reinstall(a)},
			command{j.active, invocation + " | cmp - /run/invocation"})
	})
	return nil
}

func (j *journey) reinstallActive(ctx context.Context) error {
	j.each(func(a *application) error { return j.active.run(ctx, reinstall(a)) })
	return nil
}

// reinstall returns the command that installs the application's package again, if it has one.
func reinstall(a *application) string {
	if a.deb == "" {
		return ""
	}
	return "dpkg --install /debs/" + a.deb + "_*.deb"
}
