//go:build lab

package networks

import (
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"testing"

	"github.com/vishvananda/netlink"

	"srr/internal/platform/platformtest"
	"srr/internal/routing/lan"
	"srr/lab"
	"srr/lab/cluster"
)

const (
	cloudGateway = "10.71.1.251"
	cloudAPI     = cloudGateway + ":8080"
)

var cloudMachines = map[string]string{"n1": "10.71.1.1", "n2": "10.71.1.2", "n3": "10.71.1.3", "cl": "10.71.1.10"}

// becomeCloud lets the machines reach only r1. That serves the mock of a provider's API, which routes the floating IP
// to its caller.
func (b *bed) becomeCloud(floating netip.Addr) {
	b.run("r1", "sysctl net.ipv4.ip_forward=1 net.ipv4.conf.all.send_redirects=0 net.ipv4.conf.eth0.send_redirects=0")
	for name := range cloudMachines {
		b.Must(lab.InNamespace(b.Lab.SwitchNamespace("A"), func() error {
			port, err := netlink.LinkByName(name + ".eth0")
			if err != nil {
				return err
			}
			return netlink.LinkSetIsolated(port, true)
		}))
		b.run(name, "ip neigh flush all")
	}
	go http.Serve(b.listen("r1", cloudAPI), http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		caller, _, _ := net.SplitHostPort(r.RemoteAddr)
		if _, err := b.Lab.Exec(b.Ctx, "r1", "ip", "route", "replace", floating.String(), "via", caller); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	}))
}

func (b *bed) useSingleAddresses() {
	for name, own := range cloudMachines {
		b.run(name, "ip -4 addr flush dev eth0")
		b.run(name, "ip addr add "+own+"/32 dev eth0")
		b.run(name, "ip route replace default via "+cloudGateway+" dev eth0 onlink")
	}
}

func (b *bed) answerAllARP() {
	b.Must(lab.InNamespace(b.Lab.NodeNamespace("r1"), func() error {
		packets, err := platformtest.AnswerAllARP(lan.Linux{})
		if err == nil {
			b.Cleanup(func() { packets.Close() })
		}
		return err
	}))
}

// TestCloud: a floating IP follows a move and a power cut.
func TestCloud(t *testing.T) {
	t.Parallel()
	for name, cloud := range map[string]struct {
		floating netip.Prefix
		prepare  func(*bed)
	}{
		"hosts without a subnet":            {floating: netip.MustParsePrefix("198.51.100.80/32"), prepare: (*bed).useSingleAddresses},
		"the gateway answers every request": {floating: v4, prepare: (*bed).answerAllARP},
	} {
		t.Run(name, func(t *testing.T) {
			address := cloud.floating.Addr()
			b := newBedOn(t, "lan", func(b *bed, c *cluster.Config) {
				b.becomeCloud(address)
				cloud.prepare(b)
				c.Services[0].Settings = []string{
					fmt.Sprintf("addresses: [%s@eth0]", cloud.floating),
					fmt.Sprintf(`publish: [/usr/bin/curl, -fsS, --noproxy, "*", -X, PUT, "http://%s/"]`, cloudAPI),
					"publish-every: 1m",
				}
			})
			b.served = func(host string) {
				b.Helper()
				b.Must(b.WaitOn(b.Ctx, web, host))
				b.Eventually("the address on "+host, func() bool { return b.has(host, cloud.floating) })
				b.Eventually("a response from "+host, func() bool {
					_, err := b.Lab.Exec(b.Ctx, "cl", "ping", "-c1", "-W1", address.String())
					return err == nil
				})
			}
			b.Must(b.Formed(b.Ctx), b.Move(b.Ctx, web, "n3"))
			b.served("n3")
			b.AwaitNodeSrrctl("n3", "status", "Nothing is wrong")
			b.Must(b.Lab.PowerOff("n3"))
			b.served("n1")
		})
	}
}
