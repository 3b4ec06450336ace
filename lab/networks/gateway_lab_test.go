//go:build lab

package networks

import (
	"testing"

	"srr/lab/cluster"
)

// TestGatewayIsTheServiceAddress: the last of three routers loses its gateway together with both peers.
func TestGatewayIsTheServiceAddress(t *testing.T) {
	b := newBed(t, func(b *bed, _ *cluster.Config) { b.run("n3", "ip route replace default via "+v4.Addr().String()) })
	b.served("n1")
	b.AwaitNodeSrrctl("n3", "status", "Nothing is wrong")
	b.AwaitNodeSrrctl("n3", "doctor", "the carrier is enough to keep virtual IPs")
	b.Must(b.Lab.PowerOff("n1"), b.Lab.PowerOff("n2"))
	b.served("n3")
}
