//go:build lab

package health

import (
	"context"
	"net/netip"
	"os"
	"os/exec"
	"runtime"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/service"
)

// TestEchoBehindStatefulFilter: when a firewall begins to drop new flows, a pooled socket does not get through either.
func TestEchoBehindStatefulFilter(t *testing.T) {
	for kind, groups := range map[string]string{"raw": "1 0", "ping": "0 0"} {
		for _, target := range []string{"127.0.0.1", "::1"} {
			t.Run(kind+" "+target, func(t *testing.T) { behindFilter(t, groups, netip.MustParseAddr(target)) })
		}
	}
}

// TestEchoWithoutPrivilege: a witness has no capability for raw sockets, and some systems allow no group to ping.
func TestEchoWithoutPrivilege(t *testing.T) {
	runtime.LockOSThread() // never unlocked: the namespace and the capabilities end with the thread
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		t.Fatal(err)
	}
	var none [2]unix.CapUserData
	if err := unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &none[0]); err != nil {
		t.Fatal(err)
	}
	expectCheck(t, &ICMP{Target: netip.MustParseAddr("127.0.0.1")}, service.Unknown, "add group 0 to the sysctl net.ipv4.ping_group_range")
}

func behindFilter(t *testing.T, pingGroups string, target netip.Addr) {
	runtime.LockOSThread() // never unlocked: the namespace ends with the thread
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile("/proc/sys/net/ipv4/ping_group_range", []byte(pingGroups), 0); err != nil {
		t.Fatal(err)
	}
	run := func(argv ...string) {
		t.Helper()
		if out, err := exec.Command(argv[0], argv[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %v: %s", argv, err, out)
		}
	}
	run("ip", "link", "set", "lo", "up")
	run("nft", "add table inet t; add chain inet t in { type filter hook input priority 0; }; add rule inet t in ct state established accept")
	c := &ICMP{Target: target, Sockets: &EchoSockets{}}
	defer c.Sockets.Close()
	for range 3 {
		expectCheck(t, c, service.Up, "echo from")
		if len(c.Sockets.idle) != 1 {
			t.Fatal("no socket is kept")
		}
	}
	run("nft", "add rule inet t in drop")
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	if r := c.Check(ctx); r.Health != service.Down {
		t.Errorf("no new client gets through: %+v", r)
	}
}
