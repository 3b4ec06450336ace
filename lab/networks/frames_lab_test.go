//go:build lab

package networks

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/vishvananda/netlink"

	"srr/internal/base/sockets"
	"srr/internal/pki/pkitest"
	"srr/internal/transport"
	"srr/lab"
)

// namespaceDialer connects from the network namespace at a path.
type namespaceDialer string

func (n namespaceDialer) Dial(ctx context.Context, d *net.Dialer, network, address string) (c net.Conn, err error) {
	err = lab.InNamespace(string(n), func() error {
		c, err = d.DialContext(ctx, network, address)
		return err
	})
	return c, err
}

func (b *bed) setPortMTU(lan, port string, mtu int) {
	b.Helper()
	b.Must(lab.InNamespace(b.Lab.SwitchNamespace(lan), func() error {
		l, err := netlink.LinkByName(port)
		if err != nil {
			return err
		}
		return netlink.LinkSetMTU(l, mtu)
	}))
}

// TestSwitchDropsJumboFrames: a plain TLS handshake would still pass the faulty port.
func TestSwitchDropsJumboFrames(t *testing.T) {
	const protocol = "echo"
	b := newBareBed(t, "uplink")
	for lan, link := range map[string]string{"A": "eth0", "B": "eth1"} {
		for _, host := range hosts[:2] {
			b.run(host, "ip link set "+link+" mtu 9000 gso_max_segs 1") // a veth passes unsegmented packets of any size
			b.setPortMTU(lan, host+"."+link, 9000)
		}
	}
	authority := pkitest.New(t, "main")
	client := authority.Store("n1", 1)
	server := transport.NewServer(protocol, sockets.Host{}, authority.Store("n2", 2), slog.New(slog.DiscardHandler))
	server.Handle(protocol, transport.Node, func(_ context.Context, c *transport.Conn) error {
		_, err := io.Copy(c, c)
		return err
	})
	go server.Serve(t.Context(), b.listen("n2", "0.0.0.0:7000"))
	from := namespaceDialer(b.Lab.NodeNamespace("n1"))
	links := []netip.AddrPort{netip.MustParseAddrPort("10.71.1.2:7000"), netip.MustParseAddrPort("10.71.2.2:7000")}
	echoesAt := func(at netip.AddrPort) string {
		c, err := transport.DialBulk(b.Ctx, from, links, client.ClientTLSByName("n2"), protocol)
		if err != nil {
			return err.Error()
		}
		defer c.Close()
		if c.RemoteAddr().String() != at.String() {
			return "connected to " + c.RemoteAddr().String()
		}
		data := make([]byte, 64<<10)
		b.Must(c.SetDeadline(time.Now().Add(10 * time.Second)))
		_, _ = c.Write(data) // the read fails as well
		if _, err := io.ReadFull(c, data); err != nil {
			return err.Error()
		}
		return ""
	}
	b.EventuallyClear("data on the first link", func() string { return echoesAt(links[0]) })
	b.Must(transport.CheckLink(b.Ctx, from, links[0], time.Minute))

	b.setPortMTU("A", "n2.eth0", 8900)
	b.EventuallyClear("data on the second link", func() string { return echoesAt(links[1]) })
	b.Eventually("a failed test of the first link", func() bool {
		return errors.Is(transport.CheckLink(b.Ctx, from, links[0], time.Second), transport.ErrLargeFrame)
	})

	b.setPortMTU("B", "n2.eth1", 1500)
	b.EventuallyClear("data in small frames", func() string { return echoesAt(links[0]) })
}
