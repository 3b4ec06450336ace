//go:build lab

// Package packages installs the result of `make packages` on fresh Debian systems, and upgrades, restarts and removes
// it while a client probes the services.
package packages

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/config/sketch"
	"srr/internal/mirror/nbd/nbdtest"
	"srr/lab/labtest"
	"srr/lab/machine"
	"srr/lab/poll"
	"srr/lab/probe"
)

var (
	suite    = flag.String("suite", "bookworm", "release of Debian whose system is in build/system-SUITE")
	packages = flag.String("packages", "packages-1", "directory in build with the deb for the commands of the manual")
)

// addresses is the number of services. The client probes each continuously.
const addresses = 100

// released is the version that users have installed from a checkout.
const released = "4c35378"

// network is some nodes and a router, which is the client as well, on one LAN.
type network struct {
	labtest.Fixture
	router *machine.Machine
	nodes  []*machine.Machine
}

func (n *network) run(m *machine.Machine, argv ...string) string {
	n.Helper()
	ctx, cancel := context.WithTimeout(n.Context(), 3*time.Minute)
	defer cancel()
	out, err := m.Run(ctx, argv...)
	if err != nil {
		n.Fatalf("%v\n%s", err, out)
	}
	return strings.TrimSpace(out)
}

// sh runs a line of shell on a machine.
func (n *network) sh(m *machine.Machine, line string, args ...any) string {
	n.Helper()
	return n.run(m, "sh", "-c", fmt.Sprintf(line, args...))
}

// all does something with every node at the same time.
func (n *network) all(do func(m *machine.Machine)) {
	var running sync.WaitGroup
	for _, m := range n.nodes {
		running.Go(func() { do(m) })
	}
	running.Wait()
	if n.Failed() {
		n.FailNow()
	}
}

func (n *network) write(m *machine.Machine, path, text string) {
	n.Helper()
	path = m.Path(path)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		n.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		n.Fatal(err)
	}
}

// start boots a router and the given number of nodes, all with an ospfd with fast timers.
func start(t *testing.T, nodes int) *network {
	t.Helper()
	n := boot(t, nodes)
	n.routing(n.router, "10.0.0.251", quick...)
	for i, m := range n.nodes {
		n.routing(m, fmt.Sprintf("10.0.0.%d", i+1), quick...)
	}
	return n
}

var quick = []string{"ip ospf hello-interval 1", "ip ospf dead-interval 4"}

// boot leaves the systems as they are installed, but for the LAN. Each test has machines of its own, and
// mostly waits, so they run at the same time.
func boot(t *testing.T, nodes int) *network {
	t.Helper()
	t.Parallel()
	n := &network{Fixture: labtest.New(t, labtest.Options{})}
	for i := range 1 + nodes {
		m, err := machine.BootFrom(t.Context(), labtest.Built("system-"+*suite), labtest.Built())
		n.Must(err)
		n.CleanupMachine(fmt.Sprint("machine ", i), m)
		if i == 0 {
			n.router = m
			n.sh(m, "ip link add eth0 type bridge && ip addr add 10.71.1.251/24 dev eth0 && ip link set eth0 up")
			continue
		}
		// The cable is made in the router, and its other end given to the node.
		n.nodes = append(n.nodes, m)
		n.sh(m, "ip link add eth0 type veth peer name port%d", i)
		n.plug(m, fmt.Sprintf("port%d", i))
		n.sh(m, "ip addr add 10.71.1.%d/24 dev eth0 && ip link set eth0 up", i)
	}
	return n
}

// plug gives an interface of a node to the router, and joins it to the LAN there.
func (n *network) plug(m *machine.Machine, port string) {
	n.Helper()
	pid := filepath.Base(filepath.Dir(filepath.Dir(n.router.Namespace())))
	out, err := exec.Command("nsenter", "--net="+m.Namespace(), "ip", "link", "set", port, "netns", pid).CombinedOutput()
	if err != nil {
		n.Fatalf("%v: %s", err, out)
	}
	n.sh(n.router, "ip link set %s master eth0 up", port)
}

// routing sets up FRR by hand, with more lines for the interface.
func (n *network) routing(m *machine.Machine, id string, more ...string) {
	n.Helper()
	n.sh(m, `sed -i 's/^\(ospfd\|bfdd\)=no/\1=yes/; s/^ospfd_options=.*/ospfd_options="-A 127.0.0.1 -a"/' /etc/frr/daemons && systemctl restart frr`)
	lines := append([]string{"configure terminal", "router ospf", "ospf router-id " + id, "capability opaque", "interface eth0", "ip ospf area 0"}, more...)
	command := "vtysh"
	for _, line := range append(lines, "end", "write memory") {
		command += " -c " + sketch.ShellQuote(line)
	}
	// The mgmtd of FRR 10 may still lock its datastore when the unit has started.
	n.until(m, "FRR accepts its configuration", command)
}

// until repeats a shell command until it succeeds.
func (n *network) until(m *machine.Machine, what, line string) {
	n.Helper()
	n.await(m, poll.Policy{Timeout: 3 * time.Minute, Interval: 500 * time.Millisecond}, what, func() string {
		if out, err := m.Run(n.Context(), "sh", "-c", line); err != nil {
			return fmt.Sprintf("%v\n%s", err, out)
		}
		return ""
	})
}

// await waits until problem returns "". On a timeout it shows the status of a machine.
func (n *network) await(m *machine.Machine, p poll.Policy, what string, problem func() string) {
	n.Helper()
	if err := p.WaitClear(n.Ctx, what, problem); err != nil {
		n.Fatalf("%v\n%s", err, n.sh(m, "srrctl status | head -n 40"))
	}
}

// events are those of a service on a node.
func (n *network) events(m *machine.Machine, service string) (all []api.Event) {
	n.Helper()
	for line := range strings.Lines(n.sh(m, "srrctl events --since 1h -o json")) {
		var e api.Event
		if err := json.Unmarshal([]byte(line), &e); err != nil {
			n.Fatalf("%v: %s", err, line)
		}
		if e.Service == service {
			all = append(all, e)
		}
	}
	return all
}

// programs are services with a process, which only the first node has. An operator stops two of them.
const programs = `  program: {addresses: [10.71.101.1], run: [/usr/bin/sleep, "10001"]}
  stopped: {addresses: [10.71.101.2], run: [/usr/bin/sleep, "10002"]}
  disabled: {addresses: [10.71.101.3], run: [/usr/bin/sleep, "10003"]}
  web: {addresses: [10.71.101.4], unit: nginx.service}
`

// kept prints the state that no upgrade may change: the processes of those services, and the certificates.
const kept = `pgrep -a -f '^/usr/bin/sleep 1000|^nginx: master'; find /etc/srr/pki -name '*.crt' -o -name '*.key' | sort | xargs sha256sum`

// configure writes the same file on all nodes, except for the router ID and the preferences.
func (n *network) configure() {
	n.Helper()
	for i, m := range n.nodes {
		var b strings.Builder
		fmt.Fprintf(&b, "cluster: shop\nnode: {name: n%d, router-id: 10.0.0.%[1]d}\nmedium: {ospf-api: \"127.0.0.1:2607\", opaque-type: 222, signatures: require}\nservices:\n", i+1)
		for k := range addresses {
			preference := 100
			if k%len(n.nodes) == i {
				preference = 200
			}
			fmt.Fprintf(&b, "  vip%d: {addresses: [%s], preference: %d}\n", k, address(k), preference)
		}
		if i == 0 {
			b.WriteString(programs)
		}
		n.write(m, "/etc/srr/srr.yaml", b.String())
	}
}

func address(k int) netip.Addr { return netip.AddrFrom4([4]byte{10, 71, 100, byte(k + 1)}) }

// settled waits until each address runs on the node that is preferred, and the client reaches it. The router can get
// the routes seconds after the nodes have the addresses.
func (n *network) settled(version string) {
	n.Helper()
	for i, m := range n.nodes {
		want := (addresses + len(n.nodes) - 1 - i) / len(n.nodes)
		what := fmt.Sprintf("%d addresses and version %q on n%d", want, version, i+1)
		n.await(m, poll.Policy{Timeout: 2 * time.Minute, Interval: 100 * time.Millisecond}, what, func() string {
			out, _ := m.Run(n.Context(), "sh", "-c", "srrctl version; ip -o addr show to 10.71.100.0/24 | wc -l")
			lines := strings.Fields(out)
			if len(lines) > 0 && lines[len(lines)-1] == fmt.Sprint(want) && strings.Contains(out, version) {
				return ""
			}
			return "got " + out
		})
	}
	for k := range addresses {
		n.until(n.router, fmt.Sprint("a response from ", address(k)), fmt.Sprint("ping -c 1 -W 1 ", address(k)))
	}
}

// watch runs do while the client probes all addresses. None may have an outage.
func (n *network) watch(what string, do func()) {
	n.Helper()
	targets := make([]netip.Addr, addresses)
	for k := range targets {
		targets[k] = address(k)
	}
	p, err := probe.Start(probe.Config{Namespace: n.router.Namespace(), Targets: targets, Interval: 20 * time.Millisecond, Grace: 500 * time.Millisecond})
	if err != nil {
		n.Fatal(err)
	}
	began := time.Now()
	do()
	time.Sleep(8 * time.Second) // longer than the lifetime of an address that is not renewed
	results, err := p.Stop()
	if err != nil {
		n.Fatal(err)
	}
	lost, sent := 0, 0
	var longest probe.Gap
	for i := range results {
		lost, sent = lost+results[i].Lost, sent+results[i].Sent
		if g := results[i].Longest(); g.Took > longest.Took {
			longest = g
		}
	}
	n.Logf("%-40s %5.1f s, %d of %d probes lost", what, time.Since(began).Seconds(), lost, sent)
	if lost > 0 {
		n.Errorf("%s: %d of %d probes were lost, the longest gap was %v, %v after the beginning", what, lost, sent, longest.Took, longest.Start.Sub(began))
	}
}

// old lists the processes whose executable has been deleted.
const old = `for p in /proc/[0-9]*; do case $(readlink $p/exe) in *srr*deleted*) tr '\0' ' ' <$p/cmdline; echo;; esac; done`

// TestUpgrade: from an installation of a checkout to the package, to the next one, and through routine operations. No
// address has an outage; processes, certificates and the operator's directives are kept; and nothing of an old version
// is left.
func TestUpgrade(t *testing.T) {
	n := start(t, 3)
	n.configure()
	from := labtest.Built("released-" + released)
	n.all(func(m *machine.Machine) {
		n.sh(m, "make -s -C %s -f contrib/systemd/install.mk install >/dev/null && systemctl daemon-reload && systemctl disable --now nginx", from)
	})
	n.certify()
	n.all(func(m *machine.Machine) { n.run(m, "systemctl", "start", "srrd") })
	n.settled("")
	first := n.nodes[0]
	n.until(first, "all programs run", "test $(ip -o addr show to 10.71.101.0/24 | wc -l) = 4")
	n.sh(first, "srrctl stop stopped --reason 'for the audit' && srrctl disable disabled")
	n.until(first, "two programs have ended", "! pgrep -f '^/usr/bin/sleep 1000[23]'")
	// The old release stores a disable only when the deactivation has finished, as an entry without "state".
	n.until(first, "the disable is stored", `grep -F '"instance/disabled":{"boot"' /var/lib/srr/state.jsonl`)
	before := n.sh(first, kept)
	for _, want := range []string{"sleep 10001", "nginx: master", "node.crt", "node.key"} {
		if !strings.Contains(before, want) {
			t.Fatalf("%s is missing:\n%s", want, before)
		}
	}
	install := func(version string) func(m *machine.Machine) {
		return func(m *machine.Machine) { n.sh(m, "dpkg -i %s/packages-%s/srr_*_amd64.deb", labtest.Built(), version) }
	}
	n.watch("from the checkout to the package, one node", func() { install("1")(n.nodes[0]) })
	n.watch("the other nodes at once", func() {
		n.all(func(m *machine.Machine) {
			if m != first {
				install("1")(m)
			}
		})
	})
	n.settled("1.0")
	n.watch("the next package, all nodes at once", func() { n.all(install("2")) })
	n.settled("2.0")
	n.watch("systemctl restart srrd, all at once", func() {
		n.all(func(m *machine.Machine) { n.run(m, "systemctl", "restart", "srrd") })
	})
	n.watch("systemctl reload srrd", func() { n.run(n.nodes[0], "systemctl", "reload", "srrd") })
	n.watch("systemctl daemon-reexec", func() { n.run(n.nodes[0], "systemctl", "daemon-reexec") })
	n.watch("needrestart", func() { n.sh(n.nodes[0], "needrestart -r a -q") })
	n.watch("back to the last package", func() { install("1")(n.nodes[0]) })
	if now := n.sh(first, kept); now != before {
		t.Errorf("processes and certificates are\n%s\nand were\n%s", now, before)
	}
	n.until(first, "the operator's stop is remembered", "srrctl explain stopped | grep 'for the audit'")
	for i, m := range n.nodes {
		if left := n.sh(m, old); left != "" {
			t.Errorf("of old versions there is left on n%d:\n%s", i+1, left)
		}
	}
}

// certify makes certificates for all nodes as the manual says it.
func (n *network) certify() {
	n.Helper()
	carried := labtest.Built("pki-" + *suite + "-" + n.Name()) // all machines see it
	n.Cleanup(func() { _ = os.RemoveAll(carried) })
	ca := n.nodes[0]
	n.sh(ca, "srrctl ca init --cluster shop && srrctl ca issue node n1 --router-id 10.0.0.1 --here && mkdir -p %s", carried)
	for i, m := range n.nodes[1:] {
		n.sh(ca, "srrctl ca issue node n%d --router-id 10.0.0.%[1]d --out %s/n%[1]d", i+2, carried)
		n.sh(m, "cp -rp %s/n%d /etc/srr/pki", carried, i+2)
	}
}

const diskConfig = `cluster: shop
node: {name: n%d, router-id: 10.0.0.%[1]d}
quorum: {voters: {n1: 10.71.1.1, n2: 10.71.1.2, n3: 10.71.1.3}}
services:
  disk: {preference: %d, mirror: {device: /var/lib/disk/copy, socket: /var/lib/disk/socket}}
`

const diskSocket = "/var/lib/disk/socket"

// writeDisk writes until ctx ends. Like the kernel's nbd, it resends a write when the connection is lost, while
// programs wait. An error response of the server would reach them.
func (n *network) writeDisk(ctx context.Context, m *machine.Machine) {
	var c *nbdtest.Client
	var longest time.Duration
	data, writes, connections := make([]byte, 4096), int64(0), 0
	for ; ctx.Err() == nil; writes++ {
		time.Sleep(10 * time.Millisecond)
		for began := time.Now(); ; time.Sleep(10 * time.Millisecond) {
			if time.Since(began) > time.Minute {
				n.Errorf("write %d is not answered", writes)
				return
			}
			if c == nil {
				c, _ = nbdtest.Dial(m.Path(diskSocket), "disk")
				if c == nil {
					continue
				}
				connections++
			}
			err := c.WriteAt(data, writes%1000*4096, true)
			if err == nil {
				longest = max(longest, time.Since(began))
				break
			}
			if _, answered := err.(syscall.Errno); answered { // that of a lost connection is wrapped
				n.Errorf("write %d is answered with an error: %v", writes, err)
				return
			}
			c.Cut()
			c = nil
		}
	}
	n.Logf("%d writes over %d connections, none answered with an error; the longest took %v", writes, connections, longest)
	if longest > 11*time.Second {
		n.Errorf("a write took %v", longest)
	}
}

// noOtherHolder checks until ctx ends that no node but the first one offers the disk.
func (n *network) noOtherHolder(ctx context.Context) {
	for ; ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
		for i, m := range n.nodes[1:] {
			if c, err := nbdtest.Dial(m.Path(diskSocket), "disk"); err == nil {
				c.Cut()
				n.Errorf("n%d offers the disk, too", i+2)
				return
			}
		}
	}
}

// TestDisk: programs write to a mirrored disk, which is strict, while srrd is restarted and upgraded on all
// nodes at once. They see no error and no long pause, and no other node ever holds the disk.
func TestDisk(t *testing.T) {
	n := start(t, 3)
	install := func(version string) {
		n.all(func(m *machine.Machine) { n.sh(m, "dpkg -i %s/packages-%s/srr_*_amd64.deb", labtest.Built(), version) })
	}
	install("1")
	n.certify()
	for i, m := range n.nodes {
		n.write(m, "/etc/srr/srr.yaml", fmt.Sprintf(diskConfig, i+1, 300-100*i))
		n.sh(m, "mkdir -p /var/lib/disk && truncate -s 65M /var/lib/disk/copy && systemctl enable --now srrd")
	}
	first := n.nodes[0]
	n.until(first, "all nodes are known", "test $(srrctl show disk | grep -c '^n[123] ') = 3")
	n.until(first, "the mirror is created", "srrctl mirror create disk")
	n.until(first, "all copies are good", "srrctl show disk | grep -q UUU && test -S "+diskSocket)
	ctx, stop := context.WithCancel(t.Context())
	var watching sync.WaitGroup
	defer watching.Wait()
	defer stop()
	watching.Go(func() { n.writeDisk(ctx, first) })
	watching.Go(func() { n.noOtherHolder(ctx) })
	n.all(func(m *machine.Machine) { n.run(m, "systemctl", "restart", "srrd") })
	time.Sleep(12 * time.Second) // longer than a lease
	install("2")
	time.Sleep(12 * time.Second)
	stop()
	watching.Wait()
	n.until(first, "all copies are good again", "srrctl show disk | grep -q UUU")
	for i, m := range n.nodes { // the journals also cover the time between two polls; a claim that waits for a lease is not a start
		events := n.events(m, "disk")
		if slices.ContainsFunc(events, func(e api.Event) bool { return e.To == "active/started" }) != (m == first) {
			t.Errorf("only n1 is to start the disk, and n%d says %+v", i+1, events)
		}
	}
	for i, m := range n.nodes {
		p := poll.Policy{Timeout: time.Minute, Interval: time.Second}
		if err := p.WaitClear(n.Ctx, "the old version to end", func() string { return n.sh(m, old) }); err != nil {
			t.Errorf("n%d: %v", i+1, err)
		}
	}
}

// TestLife: a package on a fresh system, from its first service to its purge.
func TestLife(t *testing.T) {
	n := start(t, 1)
	m := n.nodes[0]
	n.sh(m, "dpkg -i %s/packages-1/srr_*_amd64.deb", labtest.Built())
	if state := n.sh(m, "systemctl is-active srrd || true"); state != "inactive" {
		t.Errorf("without a configuration srrd is %s", state)
	}
	n.sh(m, "cp /usr/share/doc/srr/examples/srr.yaml /etc/srr/ && srrd check-config && systemctl enable --now srrd")
	running := func() string { return n.sh(m, "ip -o addr show to 10.71.100.0/24 | wc -l") }
	p := poll.Policy{Timeout: 3 * time.Minute, Interval: 100 * time.Millisecond}
	if err := p.WaitTrue(n.Ctx, "the service of the example", func() bool { return running() == "1" }); err != nil {
		t.Fatalf("%v\n%s", err, n.sh(m, "srrctl status"))
	}
	n.sh(m, "dpkg -r srr")
	if left := n.sh(m, "test -e /etc/srr/srr.yaml && test -d /var/lib/srr && ip -o addr show to 10.71.100.0/24; pgrep -a srr || true"); left != "" {
		t.Errorf("after its removal there is left: %s", left)
	}
	n.sh(m, "dpkg -i %s/packages-1/srr_*_amd64.deb && systemctl start srrd && dpkg -P srr && test ! -e /etc/srr && test ! -e /var/lib/srr", labtest.Built())
	n.sh(m, "dpkg -i %s/packages-1/srr_*_amd64.deb", labtest.Built())
}
