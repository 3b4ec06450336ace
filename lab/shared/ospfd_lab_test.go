//go:build lab

package shared

import (
	"strings"
	"syscall"
	"testing"
)

// TestSharedWithoutOSPFd: while the active node has no ospfd, only the service with a host route moves. When ospfd is
// back, OSPF carries the node's records again, so services start there.
func TestSharedWithoutOSPFd(t *testing.T) {
	b := newSharedBed(t, ospfLAN)
	b.change(n1, "config", "apply", b.file(
		b.ledgerService("routed", preferN1, "addresses: [10.71.100.1]", "release: verified"),
		b.ledgerService("virtual", preferN1, "addresses: [10.71.1.100/24]"),
		b.ledgerService("resource", preferN1),
		b.ledgerService("strict", preferN1, "exclusion: strict"),
	))
	staying := []string{"virtual", "resource", "strict"}
	b.settle(n1, append(staying, "routed")...)

	for _, signal := range []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM} {
		b.Must(b.Lab.Signal(n1, "ospfd", signal))
		b.Eventually("routed on another node", func() bool { return b.instance(n2, "routed").Runs() || b.instance(n3, "routed").Runs() })
		b.requireOneRun("without ospfd", staying...)

		b.Must(b.Lab.Restart(n1, "ospfd"))
		b.awaitRunning(n1, "routed")
		b.awaitSettled("routed")
		b.runs("routed")
		b.requireOneRun("after the return of ospfd", staying...)
	}
}

// TestSharedLinksNeedOSPFd: peer links that fail with ospfd do not stand in, so the node stops its services before the others
// take them over.
func TestSharedLinksNeedOSPFd(t *testing.T) {
	b := newSharedBed(t, "two")
	b.change(n1, "config", "apply", b.file(b.ledgerService("resource", preferN1)))
	b.settle(n1, "resource")
	b.Must(b.Lab.Signal(n1, "ospfd", syscall.SIGKILL))
	b.AwaitSrrctl(n1, "ospfd", "status")
	if status := b.run(n1, "status"); strings.Contains(status, "stand in") {
		t.Errorf("got a stand-in, want the medium to be lost:\n%s", status)
	}
}
