package versus

import (
	"fmt"
	"strings"
	"time"

	"srr/lab"
)

// The scenarios on lab.VLANs lose each port and each switch in turn. Network 1 is the management LAN.
var vlanClients = []client{from("r2", "10.71.2.80"), from("r3", "10.71.3.80")}

// clientOn is the node besides the hosts that each network has.
var clientOn = map[int][]string{1: {"r1", "cl"}, 2: {"r2"}, 3: {"r3"}}

// onNetwork is an instance with unicast VRRP in a network. Without higher_prio_send_advert, keepalived leaves the
// clients' ARP caches stale after a split brain.
func onNetwork(name string, network int) string {
	return instance(name, 50+network, fmt.Sprint("eth", network-1), fmt.Sprintf("10.71.%d.80/24", network),
		fmt.Sprintf("$UNICAST%d; higher_prio_send_advert", network))
}

// firewallPair has a sync group on both VLANs. Its hosts are peers on the management LAN first.
func firewallPair(name, fail, repair string) scenario {
	s := scenario{
		name: name, about: "a firewall pair loses each port and switch in turn, by " + fail, topology: "vlans", outagesOnly: true,
		conf:    "vrrp_sync_group both { group { inside; outside } }; " + onNetwork("inside", 2) + onNetwork("outside", 3),
		clients: vlanClients,
	}
	s.steps = s.eachLoss(fail, repair)
	return s
}

// threeNodes has an independent address in each network.
func threeNodes(name, fail, repair string) scenario {
	s := scenario{
		name: name, about: "three nodes lose each port and switch in turn, by " + fail, topology: "vlans", outagesOnly: true,
		conf:    onNetwork("management", 1) + onNetwork("front", 2) + onNetwork("back", 3),
		clients: append([]client{from("cl", virtualIP)}, vlanClients...), priorities: []int{200, 150, 100},
	}
	s.steps = s.eachLoss(fail, repair)
	return s
}

// eachLoss returns the steps that fail and repair each port of a host, and each switch.
func (s *scenario) eachLoss(fail, repair string) (steps []step) {
	const lossTime, repairTime = 6 * time.Second, 8 * time.Second
	for network := 1; network <= 3; network++ {
		var ports []string
		for _, host := range s.hosts() {
			ports = append(ports, fmt.Sprintf("%s eth%d", host, network-1))
		}
		whole := strings.Join(ports, "; VERB ")
		for _, node := range clientOn[network] {
			whole += "; VERB " + node + " eth0"
		}
		for _, lost := range append(ports, whole) {
			for _, phase := range []struct {
				verb, master string
				length       time.Duration
			}{{fail, unserved, lossTime}, {repair, "n1", repairTime}} {
				steps = append(steps, step{strings.ReplaceAll("VERB "+lost, "VERB", phase.verb), int(phase.length.Seconds()), phase.master})
			}
		}
	}
	return steps
}

// manyVLANs has an independent address in each VLAN of lab.Trunk. The client has used all, and measures every sixth.
func manyVLANs() scenario {
	s := scenario{name: "many-vlans", about: "the master's trunk with 30 VLANs forwards nothing", topology: "trunk", outagesOnly: true}
	var contacts, drops []string
	for vlan := 1; vlan <= lab.TrunkVLANs; vlan++ {
		link := fmt.Sprint("eth", vlan)
		subnet := fmt.Sprint("10.71.", vlan+1)
		s.conf += instance(fmt.Sprint("vlan", vlan), vlan, link, subnet+".80/24", "")
		contacts = append(contacts, "echo >/dev/udp/"+subnet+".1/9")
		drops = append(drops, "drop n1 "+link)
		if vlan%6 == 0 {
			s.clients = append(s.clients, from("cl", subnet+".80"))
		}
	}
	s.prepare = "on cl bash -c '" + strings.Join(contacts, " && ") + "'"
	s.steps = []step{{"", 8, "n1"}, {strings.Join(drops, "; "), 6, "n2"}}
	return s
}

// gatewayOnB makes r2 the default gateway of a host. LAN A is then only for management.
const gatewayOnB = "ip route replace default via 10.71.2.252"

func privateVLAN() scenario {
	return scenario{
		name: "private-vlan", about: "the master's port dies in a private VLAN whose gateway has local proxy ARP", outagesOnly: true,
		conf:    onNetwork("management", 1) + onNetwork("front", 2),
		network: gatewayOnB,
		prepare: "switch-b bridge link set dev n1.eth1 isolated on; switch-b bridge link set dev n2.eth1 isolated on; " +
			"on r2 sysctl net.ipv4.ip_forward=1 net.ipv4.conf.eth0.proxy_arp_pvlan=1 net.ipv4.neigh.eth0.proxy_delay=0 " +
			"net.ipv4.conf.all.send_redirects=0 net.ipv4.conf.eth0.send_redirects=0",
		clients: vlanClients[:1],
		steps:   []step{{"", 3, "n1"}, {"drop n1 eth1", 6, "n2"}, {"undrop n1 eth1", 8, "n1"}},
	}
}

// rackWithoutUplink has a sync group, since both nodes would announce a bare address on a split LAN.
func rackWithoutUplink() scenario {
	return scenario{
		name: "rack-uplink", about: "the master shares a switch with another host, and its uplink fails", outagesOnly: true,
		conf: "vrrp_sync_group both { group { first; second } }; " +
			instance("first", 51, "eth1", "10.71.2.80/24", "higher_prio_send_advert") +
			instance("second", 52, "eth1", "10.71.2.81/24", "higher_prio_send_advert"),
		network: gatewayOnB,
		prepare: "switch-b ip link add rack up type bridge mcast_snooping 0; " +
			"switch-b ip link add name trunk0 up master rack type veth peer name trunk1; switch-b ip link set trunk1 up master lan; " +
			"switch-b ip link set n1.eth1 master rack; switch-b ip link set n3.eth1 master rack; " +
			"on n3 bash -c 'echo >/dev/udp/10.71.2.1/9'",
		clients: vlanClients[:1],
		steps:   []step{{"", 3, "n1"}, {"switch-b ip link set trunk0 nomaster", 6, "n2"}, {"switch-b ip link set trunk0 master rack", 8, "n1"}},
	}
}
