//go:build lab

package routed

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/lab"
	"srr/lab/cluster"
	"srr/lab/labtest"
	"srr/lab/poll"
)

const (
	tolerance = 2 * time.Second
	// deadAfter is the service's default with that tolerance.
	deadAfter = 7*time.Second + tolerance
	// heartbeat is the default interval.
	heartbeat = 250 * time.Millisecond
	// helloWithin separates two cuts. Without a hello in between, they would add up to the dead interval.
	helloWithin = 11 * time.Second
	// viewWithin covers a retransmitted LSA, and the second in which srrd notices a changed route.
	viewWithin = 12 * time.Second
	// metricRecovery is when a lowered metric has returned to 1000, unless a partition still needs it.
	metricRecovery = 70 * time.Second
	// branch is the server behind the second router.
	branch = "n3"
)

var address = lab.ServiceAddr(0)

// topologies have one area or one for each site, and FRR or BIRD on the router of the branch.
var topologies = []string{"star-branch", "star-areas", "star-branch-bird", "star-areas-bird"}

// staticRoutes keep the peer links independent of OSPF.
var staticRoutes = map[string][]string{
	"n1": {"default via 10.71.1.254"},
	"n2": {"default via 10.71.2.254"},
	"n3": {"default via 10.71.3.254"},
	"r1": {"10.0.0.1 via 10.71.1.1", "10.0.0.2 via 10.71.2.2", "10.0.0.3 via 10.71.8.252"},
	"r2": {"10.0.0.3 via 10.71.3.3", "default via 10.71.8.251"},
}

// bed is a cluster with the service web, and its client.
type bed struct {
	labtest.Fixture
	random  *rand.Rand
	cluster *cluster.Cluster
	client  *client
	servers []string
	holder  string // when the cluster last settled

	repairedAt time.Time // when the last cut ended
}

// newBed starts two or three servers, with a bare address or a program. Four consecutive seeds cover all of these,
// and sixteen cover them in all topologies.
func newBed(t *testing.T, seed uint64) *bed {
	o := labtest.Options{Topology: topologies[(seed+seed/4)%uint64(len(topologies))], Timers: "default"}
	o.Poll = poll.Policy{Interval: time.Second, Timeout: 2 * time.Minute}
	b := &bed{Fixture: labtest.Up(t, o), random: rand.New(rand.NewPCG(seed, 0))}
	b.servers = []string{"n1", branch, "n2"}[:2+seed%2]
	web := cluster.Service{Name: "web", On: cluster.Equal(b.servers...)}
	web.Settings = []string{fmt.Sprintf("addresses: [%s]", address)}
	if seed%4 >= 2 {
		web.Settings = append(web.Settings, "run: [/bin/sleep, infinity]")
	}
	b.Logf("topology %s, servers %v", o.Topology, b.servers)
	b.awaitRoutes()
	for node := range staticRoutes {
		b.addRoutes(node)
	}
	pki, err := cluster.Certify(b.Lab, b.servers...)
	b.Must(err)
	b.cluster, err = cluster.Start(b.Lab, cluster.Config{
		Binary: labtest.Built("srrd"), Restart: 100 * time.Millisecond, PKI: pki, Signatures: "require", Debug: true,
		Peers: true, Apart: true, Detection: *detection, Tolerance: tolerance, Services: []cluster.Service{web},
	})
	b.Must(err)
	b.client = b.startClient()
	b.settle()
	return b
}

func (b *bed) addRoutes(node string) {
	for _, route := range staticRoutes[node] {
		b.Exec(node, strings.Fields("ip route add "+route)...)
	}
}

// awaitRoutes avoids Lab.WaitReady, whose vtysh takes too much CPU time for many labs.
func (b *bed) awaitRoutes() {
	for _, n := range b.Lab.Topology().Hosts() {
		b.Eventually("an OSPF route to "+n.Name, func() bool { return b.Lab.HasRoute("cl", n.RouterID) })
	}
}

// settle waits until no server reports a problem, and the only one with the address serves the client.
func (b *bed) settle() {
	b.Helper()
	b.awaitRoutes()
	b.EventuallyClear("a healthy cluster", func() string {
		owners := b.owners()
		serving := b.client.serversSince(time.Now().Add(-2 * time.Second))
		if len(owners) != 1 || !slices.Equal(owners, serving) {
			return fmt.Sprintf("%v have the address, and %v serve the client", owners, serving)
		}
		// Each server is asked twice: one may lose a route while another is joining.
		for _, node := range slices.Repeat(b.servers, 2) {
			if out, code := b.Srrctl(node, "status", "--exit-code"); code != 0 {
				return out
			}
		}
		b.holder = owners[0]
		return ""
	})
}

// awaitWithdrawals requires that no other server's route has a lowered metric. A withdrawal may be lost in a cut.
func (b *bed) awaitWithdrawals() {
	b.Helper()
	b.EventuallyClear("no lowered metric but that of "+b.holder, func() string {
		for _, router := range []string{"cl", branch} {
			for _, lsa := range b.routesAt(router) {
				if !lsa.isFlushed && lsa.server != b.holder && !strings.Contains(lsa.text, "Metric: 1000") {
					return router + " has:\n" + lsa.text
				}
			}
		}
		return ""
	})
}

// awaitForgottenFlushes waits until neither the holder nor r1 has a flushed LSA that its originator has forgotten in a
// restart. They would send that LSA against the successor's route, a frozen holder when it resumes. docs/routed.md has
// this limit: "An address returns to a node within a minute".
func (b *bed) awaitForgottenFlushes() {
	b.Helper()
	isForgotten := func(lsa routeLSA) bool {
		isOwn := func(kept routeLSA) bool { return kept.server == lsa.server }
		return lsa.isFlushed && !slices.ContainsFunc(b.routesAt(lsa.server), isOwn)
	}
	for _, router := range []string{b.holder, "r1"} {
		b.Eventually("the removal of flushed LSAs", func() bool { return !slices.ContainsFunc(b.routesAt(router), isForgotten) })
	}
}

// routeLSA is a server's external LSA for the service address.
type routeLSA struct {
	server    string
	isFlushed bool
	text      string
}

func (b *bed) routesAt(router string) (all []routeLSA) {
	out, err := b.Lab.Vtysh(b.Ctx, router, fmt.Sprintf("show ip ospf database external %s", address))
	b.Must(err)
	for _, text := range strings.Split(out, "LS age: ")[1:] {
		lsa := routeLSA{isFlushed: strings.HasPrefix(text, "3600"), text: text}
		for _, n := range b.Lab.Topology().Hosts() {
			if strings.Contains(text, "Advertising Router: "+n.RouterID.String()+"\n") {
				lsa.server = n.Name
			}
		}
		all = append(all, lsa)
	}
	return all
}

// owners returns the servers whose kernel has the service address.
func (b *bed) owners() []string {
	return slices.DeleteFunc(slices.Clone(b.servers), func(node string) bool { return !b.hasAddress(node) })
}

func (b *bed) anyServer() string { return b.servers[b.random.IntN(len(b.servers))] }

func (b *bed) standbys() []string {
	return slices.DeleteFunc(slices.Clone(b.servers), func(node string) bool { return node == b.holder })
}

func (b *bed) anyStandby() string {
	standbys := b.standbys()
	return standbys[b.random.IntN(len(standbys))]
}

// seconds draws a duration.
func (b *bed) seconds(from, to float64) time.Duration {
	return time.Duration((from + b.random.Float64()*(to-from)) * float64(time.Second))
}

func (b *bed) pause(d time.Duration) { b.Must(poll.Sleep(b.Ctx, d)) }

// filter drops the matching packets to and from a node.
func (b *bed) filter(node, table, rules string) (repair func()) {
	return b.filterAt(node, table, rules, "input", "output")
}

func (b *bed) filterAt(node, table, rules string, hooks ...string) (repair func()) {
	b.Logf("dropping %s of %s at %v", table, node, hooks)
	var chains strings.Builder
	for _, hook := range hooks {
		fmt.Fprintf(&chains, "chain on-%s { type filter hook %s priority 0; %s; };", hook, hook, rules)
	}
	b.Exec(node, "nft", "table ip "+table+" { "+chains.String()+" }")
	return func() { b.Exec(node, "nft", "delete table ip "+table) }
}

func (b *bed) dropPeerLinks(node string) (repair func()) {
	return b.filter(node, "heartbeats", "meta l4proto {tcp, udp} ip saddr 10.0.0.0/24 ip daddr 10.0.0.0/24 drop")
}

// dropUpdates drops Link State Updates. Hellos pass.
const dropUpdates = "ip protocol 89 @nh,168,8 4 drop"

// delayHealedLink drops a router LSA with the link between the routers until it is 14 s old, which is one
// retransmission later than the other router's LSA arrives. direction is the hook of r2.
func (b *bed) delayHealedLink(direction string) (repair func()) {
	const (
		isYoungRouterLSA = "ip protocol 89 @nh,168,8 4 @nh,408,8 1 @nh,384,16 < 14"
		linkID           = "0x0a4708fb" // the designated router, 10.71.8.251
		firstLink        = 72           // its offset in the packet
	)
	var rules []string
	for k := range 6 {
		rules = append(rules, fmt.Sprintf("%s @nh,%d,32 %s drop", isYoungRouterLSA, 8*(firstLink+12*k), linkID))
	}
	return b.filterAt("r2", "lsas", strings.Join(rules, "; "), direction)
}

func (b *bed) dropLSAs(node string) (repair func()) {
	return b.filter(node, "updates", dropUpdates)
}

func (b *bed) awaitHello() { b.pause(time.Until(b.repairedAt.Add(helloWithin))) }

// cut silences a node's link, which keeps its carrier.
func (b *bed) cut(node string) (repair func()) {
	b.awaitHello()
	b.Logf("cutting off %s", node)
	b.Must(b.Lab.Drop(node, "eth0", true))
	return func() {
		b.Must(b.Lab.Drop(node, "eth0", false))
		b.repairedAt = time.Now()
	}
}

// cutOneWay drops the IP packets that a node receives on its link, or those that it sends. ARP still works.
func (b *bed) cutOneWay(node string) (repair func()) {
	if b.random.IntN(2) == 0 {
		return b.cutInbound(node)
	}
	return b.cutOutbound(node)
}

func (b *bed) cutInbound(node string) (repair func()) {
	return b.cutAt(node, "iifname eth0 drop", "prerouting")
}

func (b *bed) cutOutbound(node string) (repair func()) {
	return b.cutAt(node, "oifname eth0 drop", "postrouting")
}

func (b *bed) cutAt(node, rule, hook string) (repair func()) {
	b.awaitHello()
	unfilter := b.filterAt(node, "everything", rule, hook)
	return func() {
		unfilter()
		b.repairedAt = time.Now()
	}
}

// awaitDeadInterval waits until the routers have lost a node.
func (b *bed) awaitDeadInterval(node string) {
	lost, err := b.Lab.Topology().Node(node)
	b.Must(err)
	b.Eventually("the dead interval", func() bool { return !b.Lab.HasRoute("cl", lost.RouterID) })
}

// metricOf returns the metric of a server's route.
func (b *bed) metricOf(node string) (metric int) {
	out, err := b.Lab.Vtysh(b.Ctx, node, fmt.Sprintf("show ip ospf database external %s self-originate", address))
	b.Must(err)
	_, value, _ := strings.Cut(out, "Metric:")
	if _, err := fmt.Sscan(value, &metric); err != nil {
		b.Fatalf("want a metric in the LSA of %s:\n%s", node, out)
	}
	return metric
}

// awaitRoomToUndercut lets the metric recover from a series of faults. Until then, the routers' timers decide.
func (b *bed) awaitRoomToUndercut() {
	b.Eventually("a metric that may be undercut", func() bool { return b.metricOf(b.holder) >= 995 })
}

// forgetFlushedIn sets when an ospfd next removes its flushed LSAs, which otherwise is a matter of chance.
func (b *bed) forgetFlushedIn(node string, seconds int) {
	_, err := b.Lab.Vtysh(b.Ctx, node, "configure", "router ospf", fmt.Sprint("ospf maxage-delay ", seconds))
	b.Must(err)
}

// freeze stops all processes of a node. The client's server is not among them, and responds until the address expires.
func (b *bed) freeze(node string) (repair func()) {
	b.Logf("freezing %s", node)
	b.Must(b.Lab.Freeze(node, true))
	return func() {
		b.Must(b.Lab.Freeze(node, false))
		b.repairedAt = time.Now()
	}
}

func (b *bed) powerOff(node string) (repair func()) {
	b.Logf("switching off %s", node)
	b.Must(b.Lab.PowerOff(node))
	return func() {
		b.Must(b.Lab.PowerOn(node))
		b.addRoutes(node)
	}
}
