//go:build lab

// Package containers tests services that are containers, with the real Podman and Docker.
package containers

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"srr/lab"
	"srr/lab/cluster"
)

func TestMain(m *testing.M) {
	lab.RunHelper()
	os.Exit(m.Run())
}

const (
	image  = "localhost/writer:1"
	secret = "hidden-word"
)

// writer is the program of the image. It writes who it is into a log outside of all nodes, and goes
// on for a second after TERM, as a database does; for ever if there is a file "deaf".
const writer = `#!/bin/sh
me="$SRR_NODE $(cat /proc/sys/kernel/random/uuid)"
echo "$SRR_NODE" >/index.html
httpd -h /
echo "last words on $SRR_NODE"
left=-1
trap '[ -e /log/deaf ] || left=20' TERM
while [ $left != 0 ]; do
	echo "$me" >>/log/$SRR_SERVICE
	usleep 50000
	left=$((left - 1))
done
`

// ownStorage gives a node what engines keep outside of /run. The mounts end with the node.
// The runtime is runc: crun wants to raise its limit of locked memory, which root may not do everywhere.
// The control groups of a node have no controller that could limit processes.
const ownStorage = `set -e
for d in /var/lib /dev/shm /etc/docker /etc/containers; do [ ! -d $d ] || mount -t tmpfs none $d; done
echo '{"default": [{"type": "insecureAcceptAnything"}]}' >/etc/containers/policy.json
printf '[engine]\nruntime = "runc"\n[containers]\npids_limit = 0\n' >/etc/containers/containers.conf
mkdir -p /run/image/bin /run/image/tmp
cp /bin/busybox /run/image/bin/
for p in sh cat httpd usleep test rm; do ln -s busybox /run/image/bin/$p; done
printf %s "$1" >/run/image/bin/writer
chmod 755 /run/image/bin/writer
tar -C /run/image -cf /run/image.tar .`

var address, _ = lab.OnPlain(80)

type bed struct {
	*testing.T
	*cluster.Cluster
	lab    *lab.Lab
	ctx    context.Context
	bin    string
	logs   string // where the containers write
	engine string
}

// newBed gives n1 and n2 an engine and the image, and starts web on n1.
func newBed(t *testing.T, engine string, more ...func(*bed) cluster.Service) *bed {
	if os.Geteuid() != 0 {
		t.Fatal("this test makes network namespaces: run it by `make lab-containers`")
	}
	bin, err := filepath.Abs("../../build")
	b := &bed{T: t, bin: bin, ctx: context.Background(), engine: engine}
	b.must(err)
	b.lab, err = lab.Up(b.ctx, lab.Options{Topology: "lan", Timers: "hello"})
	b.must(err)
	t.Cleanup(func() {
		if t.Failed() {
			_ = b.lab.SaveLogs(filepath.Join(bin, "failed-containers-test", t.Name()))
		}
		b.must(b.lab.Close())
	})
	b.logs = filepath.Join(filepath.Dir(b.lab.LedgerProgram()), "written")
	b.must(os.Mkdir(b.logs, 0o755))
	for _, host := range []string{"n1", "n2"} {
		b.run(host, "sh", "-c", ownStorage, "sh", writer)
		b.startEngine(host)
		b.run(host, engine, "import", "/run/image.tar", image)
	}
	c := b.config()
	for _, service := range more {
		c.Services = append(c.Services, service(b))
	}
	b.Cluster, err = cluster.Start(b.lab, c)
	b.must(err)
	b.settled()
	b.bring("web", "n1")
	return b
}

func (b *bed) config() cluster.Config {
	pki, err := cluster.Certify(b.lab, "n1", "n2", "n3")
	b.must(err)
	var voters []string
	for _, n := range b.lab.Topology().Hosts() {
		voters = append(voters, fmt.Sprintf("%s: %s", n.Name, n.RouterID))
	}
	third, _ := lab.OnPlain(81)
	return cluster.Config{
		Binary: filepath.Join(b.bin, "srrd"), Restart: 100 * time.Millisecond, PKI: pki,
		Quorum: "{lease: 6s, voters: {" + strings.Join(voters, ", ") + "}}",
		Services: []cluster.Service{
			b.service("web", `-p, "{address}:8080:80", --health-cmd, "test ! -e /tmp/sick"`,
				fmt.Sprintf("addresses: [%s]", address), "check: {primitive: true, interval: 2s, timeout: 15s}", "restarts: {max: 10}"),
			{Name: "other", On: cluster.Equal("n3"), Settings: []string{fmt.Sprintf("addresses: [%s]", third)}}, // so that n3 votes
		},
	}
}

// limits are low: Podman would raise them above its own, which root may not do everywhere.
const limits = `"--ulimit=nofile=1024:1024", "--ulimit=nproc=1024:1024"`

func (b *bed) service(name, options string, settings ...string) cluster.Service {
	return cluster.Service{Name: name, On: cluster.Equal("n1", "n2"), Settings: append(settings, "timeouts: {stop: 4s}", fmt.Sprintf(
		`container: {image: %q, engine: %s, command: [/bin/writer], options: [-v, "%s:/log", -e, PASSWORD=%s, %s, %s]}`,
		image, b.engine, b.logs, secret, limits, options))}
}

// startEngine starts the service of the engine on a node, in the namespaces of that node.
func (b *bed) startEngine(host string) {
	argv := []string{"podman", "system", "service", "--time=0"}
	if b.engine == "docker" {
		argv = []string{"dockerd", "--live-restore"}
	}
	_, err := b.lab.Start(host, "engine", argv...)
	b.must(err)
	b.eventually("an engine that answers", func() bool {
		_, err := b.lab.Exec(b.ctx, host, b.engine, "ps")
		return err == nil
	})
}

// killEngine kills the service of the engine on a node, and nothing else.
func (b *bed) killEngine(host string) {
	p, _ := b.lab.Running(host, "engine")
	b.must(p.Signal(syscall.SIGKILL))
	b.eventually("the end of the engine", func() bool { return !p.Alive() })
}

// process is one that the engine names of the container of a service.
func (b *bed) process(host, service, field string) lab.Process {
	b.Helper()
	pid, err := strconv.Atoi(b.run(host, b.engine, "inspect", "--format", "{{.State."+field+"}}", "srr-lab-"+service))
	b.must(err)
	all := b.lab.PIDs(host)
	i := slices.IndexFunc(all, func(p lab.Process) bool { return p.PID == pid })
	if i < 0 {
		b.Fatalf("process %d is none of %s", pid, host)
	}
	return all[i]
}

func (b *bed) must(errs ...error) {
	b.Helper()
	if err := errors.Join(errs...); err != nil {
		b.Fatal(err)
	}
}

func (b *bed) run(host string, argv ...string) string {
	b.Helper()
	out, err := b.lab.Exec(b.ctx, host, argv...)
	b.must(err)
	return strings.TrimSpace(out)
}

// said is what one of our programs prints on a host, whatever its exit code.
func (b *bed) said(host, program string, args ...string) string {
	b.Helper()
	cmd, err := b.lab.Command(b.ctx, host, append([]string{filepath.Join(b.bin, program)}, args...)...)
	b.must(err)
	out, _ := cmd.CombinedOutput()
	return string(out)
}

// says waits until srrctl on a host prints something.
func (b *bed) says(host, command, want string) {
	b.Helper()
	b.eventually(fmt.Sprintf("%q in srrctl %s on %s", want, command, host), func() bool {
		return strings.Contains(b.said(host, "srrctl", strings.Fields(command)...), want)
	})
}

func (b *bed) eventually(what string, holds func() bool) {
	b.Helper()
	for end := time.Now().Add(45 * time.Second); !holds(); <-time.After(250 * time.Millisecond) {
		if time.Now().After(end) {
			b.Fatalf("waited in vain for %s\n%s%s", what, b.said("n1", "srrctl", "events"), b.said("n2", "srrctl", "events"))
		}
	}
}

func (b *bed) settled() {
	b.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, 45*time.Second)
	defer cancel()
	if err := b.Settled(ctx); err != nil {
		b.Fatalf("%v\n%s", err, b.said("n1", "srrctl", "events"))
	}
}

// bring moves a service to a host, unless it is there.
func (b *bed) bring(service, host string) {
	b.Helper()
	if b.Holder(b.ctx, service) != host {
		b.eventually("a move that is taken", func() bool { return b.Move(b.ctx, service, host) == nil })
	}
	b.runsOn(service, host)
}

// runsOn waits until srrd says that a host runs the service, and a container there writes.
func (b *bed) runsOn(service, host string) {
	b.Helper()
	lines := len(b.written(service))
	b.eventually(service+" on "+host, func() bool {
		all := b.written(service)
		return len(all) > lines && strings.HasPrefix(all[len(all)-1], host+" ") && b.Holder(b.ctx, service) == host
	})
}

func (b *bed) written(service string) []string {
	text, _ := os.ReadFile(filepath.Join(b.logs, service))
	return slices.Collect(strings.Lines(string(text)))
}

// containers counts those that have run. It fails if one wrote after another had begun.
func (b *bed) containers(service string) int {
	b.Helper()
	turns := slices.Compact(b.written(service))
	if len(slices.Compact(slices.Sorted(slices.Values(turns)))) != len(turns) {
		b.Fatalf("%s ran twice: %q", service, turns[:min(len(turns), 20)])
	}
	return len(turns)
}

// replaced does something after which n1 must run a new container of web.
func (b *bed) replaced(do func()) {
	b.Helper()
	before := b.containers("web")
	do()
	b.eventually("a new container", func() bool { return b.containers("web") > before })
	b.runsOn("web", "n1")
}

// served waits until the client gets its page from a host.
func (b *bed) served(host string) {
	b.Helper()
	b.eventually("the page of "+host, func() bool {
		page, _ := b.lab.Exec(b.ctx, "cl", "timeout", "2", "busybox", "wget", "-Y", "off", "-qO-", fmt.Sprintf("http://%s:8080/", address.Addr()))
		return page == host+"\n"
	})
}
