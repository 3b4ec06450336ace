package journey

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"srr/internal/api"
	"srr/lab/poll"
)

// The members of the cluster. The primary has the CA and the strict service, the standby the virtual IP.
const (
	primary, standby, witness = "db1", "db2", "witness"
	virtualIP                 = "192.0.2.81/24"
)

var members = []string{primary, standby, witness}

// task is one step of a phase.
type task = func(context.Context) error

// stage is a phase with its title.
type stage struct {
	title string
	tasks []task
}

// certificates takes a running cluster through expiry and the procedures for the CA. It runs on guests and in
// namespaces; the functions are what differs between them.
type certificates struct {
	*site
	procedures
	// restartDaemon restarts srrd on a member, and returns when the old process is gone.
	restartDaemon func(ctx context.Context, name string) error
	// writes waits for further acknowledged writes to the mirror pgdisk.
	writes task
	// undisturbed fails if the strict service or its client was ever interrupted, or it ran on the standby.
	undisturbed func() error
}

// expiry needs a task that lets the certificates expire.
func (c *certificates) expiry(age ...task) []stage {
	return []stage{
		{"Certificates and CRL expire while the CA is away", slices.Concat(age, []task{
			c.dated(allExpired), c.alarmed("certificate", servers...), c.alarmed("renewal", servers...),
			c.restart(members...), c.reconnectMirror, c.alarmed("certificate", servers...), c.dated(allExpired),
		})},
		{"The CA returns", []task{c.on(primary, c.restore), c.dated(allValid), c.quiet}},
	}
}

func (c *certificates) recovery() []stage {
	return []stage{
		{"Replace the CA", []task{c.replaceCA, c.restart(members...), c.reconnectMirror, c.quiet}},
		{"Restore the CA after a revocation", []task{c.restoreOldCA, c.restart(members...), c.revoked(2), c.quiet}},
	}
}

// run checks after each stage that the cluster is complete, and that no service was disturbed.
func (c *certificates) run(ctx context.Context, stages []stage) error {
	for _, s := range stages {
		if err := c.phase(ctx, s.title, append(s.tasks, c.complete, c.unmoved)...); err != nil {
			return err
		}
	}
	return nil
}

// watchAddress records each change of addresses that the kernels of the servers report.
func (c *certificates) watchAddress(ctx context.Context) error {
	const monitor = "setsid ip -o monitor address >/root/addresses 2>&1 </dev/null &"
	return inOrder(ctx, c.prints(standby, "ip -o address", virtualIP), c.on(primary, monitor), c.on(standby, monitor),
		c.prints(standby, "cat /root/addresses", virtualIP)) // srrd refreshes its lifetime, so a monitor that works sees it
}

// unmoved checks that the virtual IP has not moved, without relying on srrd's reports.
func (c *certificates) unmoved(ctx context.Context) error {
	for _, name := range servers {
		events, err := c.hosts[name].RunWith(ctx, nil, "cat", "/root/addresses")
		if err != nil {
			return err
		}
		for event := range strings.Lines(events) {
			if strings.Contains(event, virtualIP) && (name != standby || strings.HasPrefix(event, "Deleted")) {
				return fmt.Errorf("the virtual IP did not stay on %s: on %s: %s", standby, name, event)
			}
		}
	}
	return c.undisturbed()
}

// complete waits until all members talk to each other on all three ports.
func (c *certificates) complete(ctx context.Context) error {
	tasks := []task{c.writes}
	for _, name := range servers {
		tasks = append(tasks, c.prints(name, "srrctl status", "2 of 2 nodes up"), c.prints(name, "srrctl quorum", "3 of 3 voters answer"))
	}
	return inOrder(ctx, append(tasks, c.prints(primary, "srrctl show pgdisk", "[UU]"))...)
}

// restart restarts srrd on one member after the other. That forces new handshakes, with only the files to go by.
func (c *certificates) restart(names ...string) task {
	return func(ctx context.Context) error {
		for _, name := range names {
			fmt.Fprintf(c.transcript, "%s restart of srrd on %s\n", time.Now().Format(time.TimeOnly), name)
			done := c.disturb()
			err := c.restartDaemon(ctx, name)
			done()
			if err != nil {
				return err
			}
			if err := c.complete(ctx); err != nil {
				return fmt.Errorf("after the restart of %s: %w", name, err)
			}
		}
		return nil
	}
}

// reconnectMirror kills the standby's mirror process, whose connection outlives restarts of srrd.
func (c *certificates) reconnectMirror(ctx context.Context) error {
	const kill = `kill -KILL $(ss -Htnp state established 'sport = :8445' | grep -oP 'pid=\K\d+' | sort -u)`
	return inOrder(ctx, c.on(standby, kill), c.prints(standby, "ss -Htn 'sport = :8445'", "ESTAB"), c.complete)
}

// alarmed waits for an alarm on each of these servers.
func (c *certificates) alarmed(code string, names ...string) task {
	return c.each(names, func(ctx context.Context, name string) error {
		alarms, err := c.alarms(ctx, name)
		if err == nil && !slices.ContainsFunc(alarms, func(a api.Alarm) bool { return a.Code == code }) {
			err = fmt.Errorf("no alarm %s, but %v", code, alarms)
		}
		return err
	})
}

// quiet waits until no server has an alarm, and all are green.
func (c *certificates) quiet(ctx context.Context) error {
	return inOrder(ctx, c.prints(primary, "srrctl status", "Nothing is wrong"), c.prints(standby, "srrctl status", "Nothing is wrong"), c.green)
}

func (c *certificates) alarms(ctx context.Context, name string) ([]api.Alarm, error) {
	out, err := c.hosts[name].RunWith(ctx, nil, "srrctl", "status", "--output", "json")
	if err != nil {
		return nil, err
	}
	var status struct{ Snapshot api.Snapshot }
	err = json.Unmarshal([]byte(out), &status)
	return status.Snapshot.Alarms, err
}

func (c *certificates) prints(name, command, text string) task {
	return c.each([]string{name}, func(ctx context.Context, _ string) error {
		out, err := c.query(ctx, name, command+" || true")
		if err == nil && !strings.Contains(out, text) {
			err = fmt.Errorf("%s does not print %q, but:\n%s", command, text, out)
		}
		return err
	})
}

func (c *certificates) copy(from, source, to, target string) task {
	return func(ctx context.Context) error {
		content, err := c.hosts[from].RunWith(ctx, nil, "cat", source)
		if err == nil {
			_, err = c.hosts[to].RunWith(ctx, strings.NewReader(content), "dd", "status=none", "of="+target)
		}
		return err
	}
}

// each repeats a check on one host after the other, until it passes there.
func (c *certificates) each(names []string, check func(ctx context.Context, name string) error) task {
	return func(ctx context.Context) error {
		for _, name := range names {
			if err := poll.Until(ctx, 300*time.Millisecond, func() error { return check(ctx, name) }); err != nil {
				return fmt.Errorf("on %s: %w", name, err)
			}
		}
		return nil
	}
}

func (c *certificates) eachMember(check func(ctx context.Context, name string) error) task {
	return c.each(members, check)
}

func inOrder(ctx context.Context, tasks ...task) error {
	for _, t := range tasks {
		if err := t(ctx); err != nil {
			return err
		}
	}
	return nil
}
