//go:build lab

package agents

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"srr/lab"
	"srr/lab/cluster"
	"srr/lab/labtest"
	"srr/lab/manual"
	"srr/lab/poll"
)

const (
	publicAddress = "203.0.113.2"  // that of the page
	remoteServer  = "198.51.100.1" // on r2, and reached only by the service's default route
)

var routers = []string{"n1", "n2"}

// routerBed is the cluster of docs/lan.md#a-pair-of-routers-or-firewalls. The client cl is inside. r2 is the provider's
// router, and has no route to the client.
type routerBed struct {
	labtest.Fixture
	received map[string]*atomic.Int64 // bytes, at each end of the connection
	broken   chan error               // from each end
}

// TestRouterPair keeps one TCP connection busy through NAT while the routers change places.
func TestRouterPair(t *testing.T) {
	b := newRouterBed(t)
	b.awaitActive("n1")
	b.connect()
	b.awaitProtection("n2")

	b.Log("drain")
	b.ExpectSrrctl("n1", 0, "", "drain")
	b.awaitTraffic("n2")
	b.ExpectSrrctl("n1", 0, "", "undrain")
	b.awaitTraffic("n1")
	b.awaitProtection("n2")

	b.Log("power cut")
	b.Must(b.Lab.PowerOff("n1"))
	b.awaitTraffic("n2")
	b.Must(b.Lab.PowerOn("n1"))
	b.boot("n1")
	b.awaitTraffic("n1")
	b.awaitProtection("n2")
}

func newRouterBed(t *testing.T) *routerBed {
	b := &routerBed{received: map[string]*atomic.Int64{}, broken: make(chan error, 2)}
	policy := poll.Policy{Timeout: time.Minute, Interval: 200 * time.Millisecond}
	b.Fixture = labtest.Up(t, labtest.Options{Topology: "vlans", Timers: "hello", Poll: policy})
	b.Diagnose = func(f *labtest.Fixture) (text string) {
		for _, host := range routers {
			text += f.NodeSrrctl(host, "status") + f.NodeSrrctl(host, "events --all")
			text += f.Exec(host, "conntrack", "-L", "-d", remoteServer)
		}
		return text
	}
	b.Exec("cl", "ip", "route", "replace", "default", "via", "10.71.1.254")
	b.Exec("r2", "ip", "address", "add", "203.0.113.1/30", "dev", "eth0")
	b.Exec("r2", "ip", "address", "add", remoteServer+"/32", "dev", "lo")
	pki, err := cluster.Certify(b.Lab, routers...)
	b.Must(err)
	for _, host := range routers {
		b.install(host, pki(host))
		b.boot(host)
	}
	return b
}

// install gives a router the files of the page, with the lab's subnets for the inside and the cable.
func (b *routerBed) install(host, pki string) {
	const node = `cluster: lab
node: {name: %s}
peers: {n1: [10.71.1.1, 10.71.3.1], n2: [10.71.1.2, 10.71.3.2]}
tolerance: 3s
paths: {state: %s, pki: %s}
`
	blocks, err := manual.ReadBlocks("../../docs/lan.md")
	b.Must(err)
	conntrackd := blocks["conntrackd"][0]
	if host == "n2" {
		conntrackd = strings.NewReplacer("172.16.0.1", "172.16.0.2", "172.16.0.2", "172.16.0.1").Replace(conntrackd)
	}
	subnets := strings.NewReplacer("192.0.2.", "10.71.1.", "172.16.0.", "10.71.3.")
	for name, text := range map[string]string{
		"nftables.conf":              blocks["Forwarding and NAT"][0],
		"conntrackd/conntrackd.conf": conntrackd,
		"srr/conf.d/gateway.yaml":    blocks["The routers' service"][0],
		"srr/srr.yaml":               fmt.Sprintf(node, host, b.Lab.Path(host, "state"), pki),
	} {
		path := b.Lab.Path(host, "etc", name)
		b.Must(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(subnets.Replace(text)), 0o600))
	}
	b.Exec(host, "mount", "--bind", b.Lab.Path(host, "etc/conntrackd"), "/etc/conntrackd")
	b.Exec(host, "sysctl", "net.ipv4.ip_forward=1")
}

// boot starts the daemons on a router that has no default route, no outside address and no tracked connection.
func (b *routerBed) boot(host string) {
	b.Exec(host, "sh", "-ec", "ip route del default; ip -4 address flush dev eth1; conntrack -F")
	b.Exec(host, "nft", "-f", b.Lab.Path(host, "etc/nftables.conf"))
	_, err := b.Lab.Start(host, "conntrackd", "conntrackd")
	b.Must(err)
	b.Retry("conntrackd responds on "+host, func() error {
		_, err := b.Lab.Exec(b.Ctx, host, "conntrackd", "-s")
		return err
	})
	_, err = b.Lab.Start(host, "srrd", labtest.Built("srrd"), "--config", b.Lab.Path(host, "etc/srr/srr.yaml"))
	b.Must(err)
}

// connect opens the connection from the client to the remote server.
func (b *routerBed) connect() {
	var listener net.Listener
	b.Must(lab.InNamespace(b.Lab.NodeNamespace("r2"), func() (err error) {
		listener, err = net.Listen("tcp4", remoteServer+":0")
		return err
	}))
	defer func() { _ = listener.Close() }()
	var client net.Conn
	b.Retry("the client connects", func() (err error) {
		client, err = b.Lab.Dial("cl")(b.Ctx, "tcp4", listener.Addr().String())
		return err
	})
	b.stream("client", client)
	server, err := listener.Accept()
	b.Must(err)
	b.stream("server", server)
	if source := server.RemoteAddr().String(); !strings.HasPrefix(source, publicAddress+":") {
		b.Fatalf("the connection comes from %s, want %s", source, publicAddress)
	}
}

// stream sends and receives at one end of the connection, so that packets from both sides meet each takeover.
func (b *routerBed) stream(end string, conn net.Conn) {
	b.Cleanup(func() { _ = conn.Close() })
	received := new(atomic.Int64)
	b.received[end] = received
	go func() {
		for poll.Sleep(b.Ctx, 5*time.Millisecond) == nil {
			_, _ = conn.Write(make([]byte, 100)) // the reader reports a broken connection
		}
	}()
	go func() {
		buffer := make([]byte, 4096)
		for {
			n, err := conn.Read(buffer)
			if err != nil {
				b.broken <- fmt.Errorf("%s: %w", end, err)
				return
			}
			received.Add(int64(n))
		}
	}()
}

func (b *routerBed) awaitActive(active string) {
	b.Helper()
	for _, host := range routers {
		b.Eventually("only "+active+" has the public address", func() bool {
			hasAddress := strings.Contains(b.Exec(host, "ip", "-br", "address"), publicAddress+"/")
			return hasAddress == (host == active)
		})
	}
}

// awaitTraffic waits until the connection carries data in both directions through a router.
func (b *routerBed) awaitTraffic(active string) {
	b.Helper()
	b.awaitActive(active)
	const enough = 20_000 // a second of the stream: more than may have been on its way
	for end, received := range b.received {
		before := received.Load()
		b.Eventually("the "+end+" receives data through "+active, func() bool {
			if len(b.broken) > 0 {
				b.Fatalf("%v; want the connection to survive the move to %s", <-b.broken, active)
			}
			return received.Load() > before+enough
		})
	}
}

// awaitProtection waits until the standby can take over both the service and the connection.
func (b *routerBed) awaitProtection(standby string) {
	b.Helper()
	for _, host := range routers {
		b.AwaitNodeSrrctl(host, "status", "1 served, 1 protected")
		b.Eventually("no alarm on "+host, func() bool {
			return !strings.Contains(b.NodeSrrctl(host, "status"), "SEVERITY")
		})
	}
	b.Eventually(standby+" has a copy of the connection", func() bool {
		return strings.Contains(b.Exec(standby, "conntrackd", "-e"), "ESTABLISHED src=10.71.1.10 dst="+remoteServer)
	})
}
