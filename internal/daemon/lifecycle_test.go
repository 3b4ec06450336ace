package daemon

import (
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"srr/internal/node"
)

// TestHostGoesDownForGood: systemd must not restart srrd while another unit delays the shutdown, and the later SIGTERM
// has no further effect.
func TestHostGoesDownForGood(t *testing.T) {
	d := newReloadable(t, "  web: {addresses: [10.71.100.1]}\n")
	d.hostGoesDown()
	d.beginStop()
	if !d.exit.shutdown {
		t.Error("systemd would start srrd again")
	}
	d.host.Step(node.Tick{})
	if !d.core.Output().Exit {
		t.Error("nothing is handed over")
	}
}

// TestSlowStopHasTime: srrd extends systemd's stop timeout, because a database may take 15 minutes to stop.
func TestSlowStopHasTime(t *testing.T) {
	path := filepath.Join(t.TempDir(), "notify")
	l, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	t.Setenv("NOTIFY_SOCKET", path)
	d := newReloadable(t, "")
	for _, d.exit.stopping = range []bool{false, true} {
		d.tick(d.host.SinceBoot())
		b := make([]byte, 64)
		n, err := l.Read(b)
		if err != nil || strings.Contains(string(b[:n]), "\nEXTEND_TIMEOUT_USEC=") != d.exit.stopping {
			t.Errorf("stopping %t: %q, %v", d.exit.stopping, b[:n], err)
		}
	}
}

// TestReleaseOrder: actions are cancelled before the addresses go. After a detach the addresses are preserved first.
func TestReleaseOrder(t *testing.T) {
	for detach, want := range map[bool]string{false: "actions(false) addresses(0s) ", true: "addresses(1m0s) actions(true) "} {
		got := ""
		release(func(leave time.Duration) error { got += fmt.Sprintf("addresses(%s) ", leave); return nil },
			func(detach bool) { got += fmt.Sprintf("actions(%t) ", detach) }, detach, time.Minute, nil)
		if got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
