package versus

// withWeight is a track_script whose failure puts the master's priority below the standby's.
const withWeight = "interval 2; weight -60"

// proxyDies ends each scenario of this file. The event before it does not affect the client, so it must neither move
// the address nor prevent this failover.
var proxyDies = step{"kill n1 haproxy", 7, "n2"}

// onBoth returns the actions that run a shell command on both hosts. The standby is first, so it is never better off.
func onBoth(command string) string { return "on n2 " + command + "; on n1 " + command }

func gatewayOff() scenario {
	return scenario{
		name:  "gateway-off",
		about: "the gateway loses power, and then haproxy dies",
		conf:  tracked(withWeight, ""),
		steps: []step{{"", 3, "n1"}, {"power-off r1", 12, "n1"}, proxyDies},
	}
}

func ipv6RouteWithdrawn() scenario {
	return scenario{
		name:    "ipv6-route-withdrawn",
		about:   "both nodes lose their IPv6 default route, and then haproxy dies",
		conf:    tracked(withWeight, "virtual_ipaddress_excluded { fd71:1::50/64 }"),
		network: "ip -6 route add default via fd71:1::fb",
		steps:   []step{{"", 3, "n1"}, {onBoth("ip -6 route del default"), 12, "n1"}, proxyDies},
	}
}

func temporaryDefaultRoute() scenario {
	return scenario{
		name:    "temporary-default-route",
		about:   "on a LAN without default routes, the standby has one for 4 s, and then haproxy dies",
		conf:    tracked("interval 2", ""),
		network: "ip route del default",
		steps: []step{
			{"on n2 ip route add default via 10.71.1.251", 4, "n1"},
			{"on n2 ip route del default", 8, "n1"},
			proxyDies,
		},
	}
}

// pingFilter has its default route on another LAN, so that no gateway vouches for the link of the address.
func pingFilter() scenario {
	const dropPings = `nft 'add table ip pings;add chain ip pings input { type filter hook input priority 0;};` +
		`add rule ip pings input icmp type echo-request drop'`
	return scenario{
		name:    "ping-filter",
		about:   "both nodes drop pings for 45 s, and then haproxy dies",
		conf:    tracked(withWeight, ""),
		network: gatewayOnB,
		steps: []step{
			{"", 8, "n1"},
			{onBoth(dropPings), 45, "n1"},
			{onBoth("nft delete table ip pings"), 5, "n1"},
			proxyDies,
		},
	}
}

func policyRouting() scenario {
	const moveRoute = "ip route add default via 10.71.1.251 table 100 && ip rule add priority 40000 table 100 && " +
		"ip route del default"
	return scenario{
		name:  "policy-routing",
		about: "the default route moves to another table on one node after the other, and then haproxy dies",
		conf:  tracked(withWeight, ""),
		steps: []step{{"", 3, "n1"}, {"on n1 " + moveRoute, 12, "n1"}, {"on n2 " + moveRoute, 5, "n1"}, proxyDies},
	}
}
