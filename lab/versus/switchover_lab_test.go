//go:build lab

package versus

import (
	"context"
	"net/netip"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"srr/lab/labtest"
	"srr/lab/poll"
	"srr/lab/probe"
)

// TestSwitchOver replaces a running keepalived with srrd, and then fails over. With nopreempt the preferences
// are equal, so only its claim keeps the addresses on the master.
func TestSwitchOver(t *testing.T) {
	for _, program := range []string{"keepalived", "haproxy"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Fatalf("%v; make lab-keepalived installs it", err)
		}
	}
	f := labtest.New(t, labtest.Options{Poll: poll.Policy{Timeout: startLimit, Interval: pollInterval}})
	ctx := f.Ctx
	conf := "vrrp_script proxy { script /etc/keepalived/check; interval 1; timeout 3 }; " +
		instance("vip", 51, "eth0", virtualIP+"/24; 10.71.2.80/24 dev eth1 label eth1:vip", "nopreempt; track_script { proxy }; "+
			"virtual_ipaddress_excluded { fd71:1::50/64 }; virtual_routes { 10.71.9.0/24 via 10.71.1.251 dev eth0 }")
	b := &bed{scenario: &scenario{conf: conf, network: "ip -4 address flush dev eth1"}, daemon: keepalived, srrd: labtest.Built("srrd"), dir: t.TempDir()}
	f.Must(b.up(ctx))
	defer func() {
		labtest.SaveLogsIfFailed(t, b.lab)
		f.Must(b.close())
	}()
	f.Must(b.install(ctx))
	f.Must(b.installImport(ctx))
	f.Must(b.start(ctx))
	b.daemon = srrd
	for _, host := range b.hosts() {
		f.Must(b.shell(ctx, host, "rm -r /etc/srr/conf.d"))
		f.Must(b.startDaemon(host))
	}
	f.Eventually("keepalived is master on n1", func() bool { return strings.Contains(b.recorded("n1"), "MASTER") })

	var pingers []*probe.Pinger
	for _, c := range []client{from("cl", virtualIP), from("cl", "fd71:1::50"), from("r2", "10.71.2.80")} {
		p, err := probe.Start(probe.Config{
			Namespace: b.lab.NodeNamespace(c.node), Targets: []netip.Addr{c.address}, Interval: 5 * time.Millisecond, Grace: probeTimeout,
		})
		f.Must(err)
		defer func() { _, _ = p.Stop() }()
		f.Eventually(c.address.String()+" responds", func() bool { return p.Quiet(probeTimeout) })
		pingers = append(pingers, p)
	}
	began := time.Now()

	f.Eventually("n2 reaches srrd on n1", func() bool {
		out, _ := b.lab.Exec(ctx, "n2", filepath.Join(filepath.Dir(b.srrd), "srrctl"), "status")
		return strings.Contains(string(out), "2 of 2 nodes up")
	})
	b.refuses(ctx, t, "n1", "n1", "switch the standbys over first")
	b.refuses(ctx, t, "n2", "n1", "is the import for node n1")
	f.Must(b.shell(ctx, "n2", "cp /etc/srr/srr.yaml /run/srr.yaml && sed -i 's/^cluster: .*/cluster: other/' /etc/srr/srr.yaml"))
	b.refuses(ctx, t, "n2", "n2", "a reload cannot apply") // keepalived is frozen by then
	f.Must(b.shell(ctx, "n2", "cp /run/srr.yaml /etc/srr/srr.yaml"))
	f.Must(b.switchOver(ctx, "n2", "n2"))
	f.Must(poll.Sleep(ctx, 2*time.Second)) // n2 claims the service, and finds that n1 answers
	f.Must(b.switchOver(ctx, "n1", "n1"))
	f.Must(poll.Sleep(ctx, 6*time.Second)) // longer than the lifetime of an address that is not renewed

	for _, p := range pingers {
		outage := outageBetween(p.Results()[0].Gaps, began, time.Now())
		t.Logf("outage: %v, in %d gaps", outage, len(p.Results()[0].Gaps))
		if outage >= 200*time.Millisecond {
			t.Errorf("the outage is %v, want less than 200ms", outage)
		}
	}
	b.wantNotified(t, "n1", "BACKUP MASTER")
	b.wantNotified(t, "n2", "BACKUP BACKUP")
	if !b.holds("n1") || b.holds("n2") {
		t.Fatal("n1 is not the only node with the address")
	}
	f.Must(b.shell(ctx, "n1", `[ ! -e /run/keepalived.pid ] && [ "$(ip route show 10.71.9.0/24 | wc -l)" = 1 ]`))

	f.Must(b.act(ctx, "kill n1 haproxy"))
	f.Eventually("n2 takes over", func() bool {
		return strings.Contains(b.recorded("n2"), "MASTER") && strings.Contains(b.recorded("n1"), "FAULT")
	})
	b.wantNotified(t, "n1", "BACKUP MASTER FAULT")
	if left, _ := b.lab.Exec(ctx, "n1", "sh", "-c", "ip -o address | grep -E '10.71.[12].80|fd71:1::50'; ip route show 10.71.9.0/24"); len(left) > 0 {
		t.Errorf("left on n1:\n%s", left)
	}
}

// switchOver runs the command on a host with the import for a node.
func (b *bed) switchOver(ctx context.Context, host, node string) error {
	_, err := b.lab.Exec(ctx, host, b.srrd, "switch-over", filepath.Join(b.dir, "import", node))
	return err
}

func (b *bed) refuses(ctx context.Context, t *testing.T, host, node, want string) {
	t.Helper()
	if err := b.switchOver(ctx, host, node); err == nil || !strings.Contains(err.Error(), want) {
		t.Fatalf("switch-over on %s: %v, want %q", host, err, want)
	}
	if err := b.shell(ctx, host, `[ ! -e /etc/srr/conf.d/imported.yaml ] && grep -q '^State:.[SR]' /proc/$(cat /run/keepalived.pid)/status`); err != nil {
		t.Fatalf("after a refusal on %s, the services are installed or keepalived does not run: %v", host, err)
	}
}

func (b *bed) wantNotified(t *testing.T, host, want string) {
	t.Helper()
	var states []string
	for line := range strings.Lines(b.recorded(host)) {
		states = append(states, strings.Fields(line)[2])
	}
	if got := strings.Join(states, " "); got != want {
		t.Errorf("notifications of %s: %s, want %s", host, got, want)
	}
}
