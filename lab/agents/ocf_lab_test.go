//go:build lab

package agents

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"srr/internal/agent/ocf"
	"srr/internal/api"
	"srr/internal/service"
	"srr/lab"
	"srr/lab/cluster"
	"srr/lab/labtest"
	"srr/lab/poll"
)

func TestMain(m *testing.M) { labtest.Main(m) }

// password is a parameter that must appear in no output.
const password = "hidden-from-all"

// TestMetadata: every agent of the package returns its metadata, as user nobody.
func TestMetadata(t *testing.T) {
	files, _ := filepath.Glob(ocf.Root + "/resource.d/heartbeat/[A-Za-z]*")
	if len(files) < 100 {
		t.Fatalf("%d agents: run `make lab-agents`", len(files))
	}
	for _, file := range files {
		m, err := ocf.Describe(t.Context(), ocf.Name("ocf:heartbeat:"+filepath.Base(file)))
		if _, ok := m.Action("start"); !ok {
			t.Errorf("%s advertises no start: %v", file, err)
		}
	}
}

// TestAgents takes each agent through its life cycle, all in one cluster.
func TestAgents(t *testing.T) {
	all := upAgents(t)
	all = each("started", all, (*instance).started)
	all = each("broken", all, (*instance).broken)
	if len(all) == 0 {
		return
	}
	p, _ := all[0].Lab.DaemonProcess("n1")
	all[0].Must(p.Signal(syscall.SIGKILL))
	all = each("adopted", all, (*instance).adopted)
	all = each("moved", all, (*instance).moved)
	all = each("stopped", all, (*instance).stopped)
	each("ocf-tester", all, (*instance).tested)
}

// instance is a resource in the cluster.
type instance struct {
	labtest.Fixture
	resource
	*cluster.Cluster
	name   string
	expand func(string) string // $D and $IP
}

// each runs a step for all instances at once, which t.Parallel would not: most of it is waiting. It returns those that
// passed.
func each(step string, all []instance, f func(*instance)) (passed []instance) {
	var wg sync.WaitGroup
	var mu sync.Mutex
	for _, i := range all {
		wg.Go(func() {
			if labtest.Run(&i, step+"/"+i.agent, f) {
				mu.Lock()
				defer mu.Unlock()
				passed = append(passed, i)
			}
		})
	}
	wg.Wait()
	return passed
}

func upLAN(t *testing.T) labtest.Fixture {
	return labtest.Up(t, labtest.Options{Topology: "lan", Timers: "hello", Poll: poll.Policy{Timeout: time.Minute, Interval: time.Second}})
}

// upAgents starts a cluster in which n1 runs everything and n2 could. n3 is the third voter.
func upAgents(t *testing.T) (all []instance) {
	f := upLAN(t)
	l := f.Lab
	c := cluster.Config{
		Binary: labtest.Built("srrd"), Restart: 100 * time.Millisecond,
		Heartbeat: 2 * time.Second, Quorum: "{voters: [n1, n2, n3], lease: 30s}", // twenty agents keep the CPUs busy
		Services: []cluster.Service{{Name: "spare", On: cluster.Equal("n3"), Settings: []string{"addresses: [10.71.1.99/24]"}}},
	}
	for _, host := range []string{"n1", "n2"} { // agents look for interfaces in /sys, which is still the machine's
		f.Exec(host, "sh", "-ec", "mount -t sysfs none /sys; mount -t cgroup2 none /sys/fs/cgroup")
	}
	for k, r := range resources {
		ip, _ := lab.OnPlain(byte(100 + k))
		i := instance{Fixture: f, resource: r, name: strings.ToLower(r.agent)}
		i.expand = strings.NewReplacer("$D", "/run/"+l.Prefix()+"-"+i.name, "$IP", ip.Addr().String()).Replace
		i.install("n1")
		i.install("n2")
		all, c.Services = append(all, i), append(c.Services, i.service())
	}
	var err error
	c.PKI, err = cluster.Certify(l, "n1", "n2", "n3")
	all[0].Must(err)
	k, err := cluster.Start(l, c)
	all[0].Must(err)
	for i := range all {
		all[i].Cluster = k
	}
	return all
}

func (i *instance) install(host string) {
	i.run(host, "mkdir -m 755 $D")
	for name, text := range i.files {
		i.Must(os.WriteFile(i.Lab.Path(host, i.expand("$D"), name), []byte(i.expand(text)+"\n"), 0o644))
	}
	i.run(host, "cd $D; "+i.prepare)
}

func (i *instance) service() cluster.Service {
	// Checks run only on request: the death of a daemon must be detected without one.
	keys := append([]string{"ocf: ocf:heartbeat:" + i.agent, "check: {interval: 1h, fall: 1}", "parameters:"}, i.keys...)
	for name, value := range i.parameters {
		keys = slices.Insert(keys, 3, fmt.Sprintf("  %s: %q", name, i.expand(value)))
	}
	if i.ask != "" {
		keys = append(keys, i.expand("addresses: [$IP/24]"), "release: verified")
	}
	return cluster.Service{Name: i.name, On: cluster.Preferences{"n1": 200, "n2": 100}, Settings: keys}
}

func (i *instance) started() {
	i.serves("n1")
	i.isGone("n2")
	i.expectSuccess("n1", service.Start)
}

func (i *instance) broken() {
	i.serves("n1")
	want := "monitor says OCF_NOT_RUNNING"
	if i.ask != "" {
		want = "no process of it is left, and monitor says" // 7, or 1 because of its pid file
		signal := syscall.SIGKILL
		if i.gently {
			signal = syscall.SIGTERM
		}
		for _, p := range i.processes("n1") {
			i.Must(p.Signal(signal))
		}
	} else {
		i.run("n1", i.breaks)
		i.do("n1", api.Request{Verb: api.CheckNow, Service: i.name})
	}
	i.journal("n1", service.Restarting, want)
	i.journal("n1", service.Restarted, "")
	i.serves("n1")
}

// adopted: the next srrd finds it, with processes or without.
func (i *instance) adopted() {
	i.journal("n1", service.Adopted, "")
	i.serves("n1")
}

func (i *instance) moved() {
	i.Must(i.Move(i.Context(), i.name, "n2"))
	i.serves("n2")
	i.isGone("n1")
	i.expectSuccess("n1", service.Stop)
}

func (i *instance) stopped() {
	i.do("n2", api.Request{Verb: api.Stop, Unit: i.name})
	i.isGone("n2")
	i.expectSuccess("n2", service.Stop)
}

// tested: ocf-tester requires the exit codes that srrd has seen in the earlier steps: 0 from start and stop, and from
// monitor 0 while the resource runs and 7 afterwards. It calls the agent with the same parameters.
func (i *instance) tested() {
	// Without -v it reads what start prints to the end, and MariaDB keeps that open.
	argv := []string{"env", "-i", "PATH=/usr/sbin:/usr/bin", "ocf-tester", "-v", "-n", i.name}
	for _, pair := range ocf.Parameters(i.parameters).Pairs() {
		argv = append(argv, "-o", i.expand(pair))
	}
	ctx, cancel := context.WithTimeout(i.Context(), 2*time.Minute)
	defer cancel()
	cmd, err := i.Lab.Command(ctx, "n2", append(argv, i.withoutRoles())...)
	i.Must(err)
	cmd.Dir, cmd.WaitDelay = "/", time.Second
	out, _ := cmd.CombinedOutput()
	if !strings.Contains(string(out), "passed all tests") {
		i.Errorf("%s", out)
	}
}

// withoutRoles is the agent without the actions of a promotable resource. ocf-tester tries them on any agent that does
// not exit with 3; srrd calls none of them here.
func (i *instance) withoutRoles() string {
	dir := i.TempDir()
	i.Must(os.Chmod(filepath.Dir(dir), 0o755)) // for user nobody
	path := filepath.Join(dir, i.agent)
	script := "#!/bin/sh\ncase $1 in promote|demote|notify) exit 3;; esac\nexec " + ocf.Root + "/resource.d/heartbeat/" + i.agent + " \"$1\"\n"
	i.Must(os.WriteFile(path, []byte(script), 0o755))
	return path
}

// serves waits until srrd reports the resource as up, and an independent check agrees.
func (i *instance) serves(host string) {
	i.Helper()
	i.Retry(i.agent, func() error {
		if is := i.Instance(i.Context(), host, i.name); is == nil || is.State != "active/started" || is.Health != "up" {
			return fmt.Errorf("on %s: %+v", host, is)
		}
		if i.ask != "" {
			return i.shell("cl", i.ask)
		}
		return i.shell(host, i.works)
	})
}

// isGone waits until a host has released the service: by then no trace of it may remain there.
func (i *instance) isGone(host string) {
	i.Helper()
	i.Retry(i.agent, func() error {
		if is := i.Instance(i.Context(), host, i.name); is == nil || is.State != "active/stopped" || is.Hold != api.Released {
			return fmt.Errorf("on %s: %+v", host, is)
		}
		return nil
	})
	if left := i.processes(host); len(left) > 0 || i.ask == "" && i.shell(host, i.works) == nil {
		i.Errorf("%s has it, with the processes %v", host, left)
	}
}

// processes are those in the control group of the service.
func (i *instance) processes(host string) []lab.Process {
	return slices.DeleteFunc(i.Lab.PIDs(host), func(p lab.Process) bool {
		groups, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", p.PID))
		return !strings.Contains(string(groups), "/srr/"+i.name+"/service\n")
	})
}

// expectSuccess: the last call of the primitive was ok, and no output has the password.
func (i *instance) expectSuccess(host string, p service.Primitive) {
	i.Helper()
	c := i.Client(host)
	defer c.Close()
	var outputs []api.Output
	i.Retry(i.agent, func() (err error) { // srrd limits concurrent requests
		outputs, err = c.Outputs(i.Context(), i.name, "")
		return err
	})
	ok := func(o api.Output) bool { return o.Primitive == p.String() && o.Outcome == service.OK.String() }
	if !slices.ContainsFunc(outputs, ok) || strings.Contains(fmt.Sprint(outputs), password) {
		i.Errorf("%s on %s: %+v", p, host, outputs)
	}
}

// journal waits for an event of a host.
func (i *instance) journal(host string, reason service.Reason, detail string) {
	i.Helper()
	c := i.Client(host)
	defer c.Close()
	i.Retry(i.agent, func() error {
		var seen []string
		for e, err := range c.Events(i.Context(), api.EventQuery{Service: i.name}) {
			if err != nil || e.Node == host && e.Reason == string(reason) && strings.Contains(e.Detail, detail) {
				return err
			}
			seen = append(seen, e.Node+": "+e.Reason+": "+e.Detail)
		}
		return fmt.Errorf("no %q with %q among %q", reason, detail, seen)
	})
}

func (i *instance) do(host string, r api.Request) {
	i.Helper()
	c := i.Client(host)
	defer c.Close()
	_, err := c.Do(i.Context(), r)
	i.Must(err)
}

func (i *instance) shell(host, script string) error {
	ctx, cancel := context.WithTimeout(i.Context(), time.Minute)
	defer cancel()
	_, err := i.Lab.Exec(ctx, host, "sh", "-ec", i.expand(script))
	return err
}

func (i *instance) run(host, script string) {
	i.Helper()
	i.Must(i.shell(host, script))
}
