package versus

import (
	"fmt"
	"strings"
	"time"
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
