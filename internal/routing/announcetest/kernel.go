package announcetest

import (
	"net/netip"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/vishvananda/netns"

	"srr/internal/base/clock"
	"srr/internal/routing"
	"srr/internal/routing/address"
)

// Namespace moves the test into a network namespace of its own, with lo up.
// It has no name; it goes when the test's thread and sockets are gone.
func Namespace(t *testing.T) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Fatal("needs root: run as `sudo go test -tags lab …`")
	}
	runtime.LockOSThread() // never unlocked: the thread ends with the goroutine
	ns, err := netns.New()
	if err != nil {
		t.Fatalf("make network namespace: %v", err)
	}
	t.Cleanup(func() { ns.Close() })
	IP(t, "link", "set", "lo", "up")
}

// IP runs iproute2 in the namespace of the calling thread.
func IP(t *testing.T, args ...string) string {
	t.Helper()
	out, err := exec.Command("ip", args...).CombinedOutput()
	if err != nil {
		t.Fatalf("ip %s: %v: %s", strings.Join(args, " "), err, out)
	}
	return string(out)
}

// OnKernel returns a harness for a driver that wraps the kernel's address driver, in a new Namespace. An address on dev
// counts as announced.
func OnKernel(t *testing.T, dev string, front func(routing.Announcer) routing.Announcer) Harness {
	Namespace(t)
	var ahead time.Duration
	return Harness{
		Open: func(t *testing.T) routing.Announcer {
			d, err := address.Open(address.Options{Now: func() time.Duration { return clock.SinceBoot() + ahead }})
			if err != nil {
				t.Fatal(err)
			}
			a := front(d)
			t.Cleanup(func() { _ = a.Close(5 * time.Second) }) // the test may have closed it
			return a
		},
		Owned: func(a netip.Addr) bool {
			family := map[bool]string{true: "-4", false: "-6"}[a.Is4()]
			return strings.Contains(IP(t, family, "route", "show", "table", "local", "proto", "222"), a.String()+" ")
		},
		Announced: func(a netip.Addr) bool { return strings.Contains(IP(t, "addr", "show", "dev", dev), a.String()+"/") },
		Advance:   func(d time.Duration) { ahead += d },
	}
}
