//go:build lab

package networks

import (
	"fmt"
	"syscall"
	"testing"

	"srr/lab/cluster"
	"srr/lab/echo"
)

// TestCheckOfTheVirtualIP: a check that needs the address runs on a standby, which owns the address unannounced
// for that moment. Clients notice nothing of a preferred node whose server is dead.
func TestCheckOfTheVirtualIP(t *testing.T) {
	t.Parallel() // it mostly waits
	serve := func(b *bed, host string) {
		_, err := b.Lab.Start(host, "server", b.Lab.EchoProgram(), "0.0.0.0")
		b.Must(err)
	}
	b := newBed(t, func(b *bed, c *cluster.Config) {
		c.Services[0].Settings = []string{
			fmt.Sprintf("addresses: [%s]", v4), fmt.Sprintf("check: {tcp: %d, interval: 200ms}", echo.HTTPPort),
		}
		serve(b, "n2")
		serve(b, "n3")
	})
	on := func(host string) {
		b.Helper()
		b.Must(b.WaitOn(b.Ctx, web, host))
		b.run("cl", "ping -c1 -w30 "+v4.Addr().String())
	}
	on("n2")
	b.AwaitNodeSrrctl("n2", "status", "n1 unhealthy")
	keepsOff := func(host string, during func()) {
		b.Helper()
		before := b.starts(host)
		during()
		if b.starts(host) != before {
			t.Errorf("%s took the address:\n%s", host, b.NodeSrrctl(host, "events --all"))
		}
	}
	keepsOff("n1", func() { b.withoutLoss(v4.Addr(), func() {}) }) // while n1 repeats its check

	serve(b, "n1")
	on("n1")

	// The broken standby is skipped, although its fault was unknown.
	keepsOff("n2", func() {
		b.Must(b.Lab.Signal("n2", "server", syscall.SIGKILL), b.Lab.Signal("n1", "server", syscall.SIGKILL))
		on("n3")
	})

	// When all checks fail, the holder keeps the address.
	b.withoutLoss(v4.Addr(), func() {
		b.Must(b.Lab.Signal("n3", "server", syscall.SIGKILL))
		b.AwaitNodeSrrctl("n3", "status", "on n3: health is down")
	})
	on("n3")
}
