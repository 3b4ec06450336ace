package versus

import "time"

const (
	reports = "https://github.com/acassen/keepalived/issues/"

	// cachingSwitch answers ARP requests for the hosts from its own cache, which gratuitous ARP updates.
	cachingSwitch = "switch ip address add 10.71.1.253/24 dev lan; switch sysctl net.ipv4.conf.lan.arp_accept=1; " +
		"switch ip link set n1.eth0 type bridge_slave proxy_arp_wifi on; switch ip link set n2.eth0 type bridge_slave proxy_arp_wifi on"
	// remoteClient is an address of r2 that hosts reach only by a route through r2.
	remoteClient = "on r2 ip address add 10.71.9.10/32 dev lo && ip route replace 10.71.2.0/24 dev eth0 src 10.71.9.10"
)

var repairedQuietly = exception{
	reason:   "srrd repairs that without a change of state",
	notified: notifications{"n1 INSTANCE vip": "BACKUP(150) MASTER(150)", "n2 INSTANCE vip": "BACKUP(100)"},
}

var scenarios = []scenario{
	// Health checks.
	{
		name: "proxy-dies", about: "haproxy dies on the master and is started again",
		conf:  tracked("interval 2", ""),
		steps: []step{{"kill n1 haproxy", 4, "n2"}, {"proxy n1", 4, "n1"}},
	},
	{
		name: "sick-node-returns", about: "the preferred node crashes and boots without haproxy",
		conf:  tracked("interval 2", ""),
		steps: []step{{"power-off n1", 5, "n2"}, {"boot n1", 12, "n2"}, {"proxy n1", 7, "n1"}},
	},
	{
		name: "rolling-restart", about: "haproxy is stopped on one node after the other",
		conf:  tracked("interval 2", ""),
		steps: []step{{"kill n1 haproxy", 5, "n2"}, {"proxy n1", 8, "n1"}, {"kill n2 haproxy", 5, "n1"}, {"proxy n2", 4, "n1"}},
	},
	{
		name: "sick-standby-skipped", about: "of three nodes, haproxy dies on the first standby and then on the master",
		conf: tracked("interval 2", ""), priorities: []int{200, 150, 50},
		steps: []step{{"kill n2 haproxy", 4, "n1"}, {"kill n1 haproxy", 5, "n3"}, {"proxy n1", 7, "n1"}},
	},
	{
		name: "sick-standby-not-promoted", about: "the master loses power, and the standby's check has never passed",
		conf: tracked("interval 2", ""), prepare: "kill n2 haproxy",
		steps: []step{{"power-off n1", 8, unserved}, {"proxy n2", 7, "n2"}},
	},
	{
		name: "all-checks-fail", about: "haproxy dies on both nodes and returns on the standby",
		conf:  tracked("interval 2", ""),
		steps: []step{{"kill n2 haproxy", 4, "n1"}, {"kill n1 haproxy", 5, unserved}, {"proxy n2", 7, "n2"}},
	},
	{
		name: "check-stops-keepalived", about: "the check always passes, and fails over by stopping keepalived",
		conf:  "vrrp_script proxy { script /etc/keepalived/check-or-stop; interval 2 }; " + vip("track_script { proxy }"),
		steps: []step{{"kill n1 haproxy", 5, "n2"}},
		except: exception{
			reason: "A check that fails over by stopping keepalived moves nothing", longer: 5*time.Second + overtime,
			notified: notifications{"n1 INSTANCE vip": "BACKUP(150) MASTER(150)", "n2 INSTANCE vip": "BACKUP(100)"},
		},
	},
	{
		name: "check-hangs", about: "haproxy freezes, so that the check times out", source: reports + "535",
		conf:  tracked("interval 2; timeout 1; fall 2", ""),
		steps: []step{{"stop n1 haproxy", 7, "n2"}, {"cont n1 haproxy", 7, "n1"}},
	},
	{
		name: "check-fails-briefly", about: "a check times out less often than fall allows", source: reports + "774",
		conf:  tracked("interval 2; timeout 1; fall 3", ""),
		steps: []step{{"stop n1 haproxy", 3, unserved}, {"cont n1 haproxy", 6, "n1"}},
	},

	// Priorities.
	{
		name: "weight", about: "a failed check lowers the master's priority below the standby's", source: reports + "2108",
		conf:  tracked("interval 2; weight -60", ""),
		steps: []step{{"kill n1 haproxy", 7, "n2"}, {"proxy n1", 7, "n1"}},
	},
	{
		name: "weight-too-small", about: "a failed check leaves the master's priority the highest", source: reports + "2599",
		conf:  "vrrp_script extra { script \"/usr/bin/test ! -e /run/degraded\"; interval 2; weight 2 }; " + vip("track_script { extra }"),
		steps: []step{{"on n1 touch /run/degraded", 8, "n1"}, {"power-off n1", 5, "n2"}},
	},
	{
		name: "track-file", about: "an operator moves the address by a number in a file", source: reports + "2114",
		conf:    "track_file drain { file /run/drain }; " + vip("track_file { drain weight -1 }"),
		network: "echo 0 >/run/drain",
		steps:   []step{{"on n1 echo 60 >/run/drain", 6, "n2"}, {"on n1 echo 0 >/run/drain", 6, "n1"}},
	},
	{
		name: "nopreempt-reboot", about: "with nopreempt, the preferred node reboots", source: reports + "2032",
		conf:  vip("nopreempt"),
		steps: []step{{"power-off n1", 5, "n2"}, {"boot n1; proxy n1", 10, "n2"}},
	},
	{
		name: "nopreempt-check", about: "with nopreempt, haproxy is stopped on one node after the other",
		source: "https://github.com/aledbf/kube-keepalived-vip/issues/72",
		conf:   tracked("interval 2", "nopreempt"),
		steps:  []step{{"kill n1 haproxy", 5, "n2"}, {"proxy n1", 8, "n2"}, {"kill n2 haproxy", 5, "n1"}},
	},
	{
		name: "preempt-delay", about: "the preferred node recovers, fails again within preempt_delay, and recovers", source: reports + "296",
		conf:  tracked("interval 2", "preempt_delay 8"),
		steps: []step{{"kill n1 haproxy", 4, "n2"}, {"proxy n1", 5, "n2"}, {"kill n1 haproxy", 4, "n2"}, {"proxy n1", 13, "n1"}},
	},
	{
		name: "preempt-delay-alone", about: "both nodes lose power, and one with a long preempt_delay boots", source: reports + "80",
		conf:  vip("preempt_delay 300"),
		steps: []step{{"power-off n2; power-off n1", 1, unserved}, {"boot n1; proxy n1", 6, "n1"}},
	},

	// Nodes and their daemons.
	{
		name: "power-loss", about: "the master loses power and boots again",
		conf:  vip(""),
		steps: []step{{"power-off n1", 5, "n2"}, {"boot n1; proxy n1", 6, "n1"}},
	},
	{
		name: "daemon-stops", about: "the daemon is stopped on the master and started again", source: reports + "159",
		conf:  vip(""),
		steps: []step{{"daemon-stop n1", 3, "n2"}, {"daemon-start n1", 8, "n1"}},
	},
	{
		name: "reload", about: "both daemons reload their configuration", source: reports + "2159",
		conf:  tracked("interval 2", ""),
		steps: []step{{"daemon-reload n1", 5, "n1"}, {"daemon-reload n2", 5, "n1"}},
	},
	{
		name: "peer-with-length", about: "unicast addresses have a prefix length, and the master loses power",
		conf:  vip("unicast_src_ip $SELF/32; unicast_peer { $PEER/32 }"),
		steps: []step{{"power-off n1", 5, "n2"}},
	},

	// Pauses, as in a snapshot or a live migration.
	pauseScenario("pause-master-short", "the master is paused for 2 s", 2, "n1", pause{mayMove: true}),
	pauseScenario("pause-master-tolerated", "the master is paused for 2 s", 2, "n1", pause{tolerance: 3 * time.Second}),
	pauseScenario("pause-master-long", "the master is paused for 8 s", 8, "n1", pause{moves: 1, silent: true}),
	pauseScenario("pause-standby-short", "the standby is paused for 2 s", 2, "n2", pause{}),
	pauseScenario("pause-standby-long", "the standby is paused for 8 s", 8, "n2", pause{}),
	pauseScenario("pause-all-short", "all hosts are paused for 2 s", 2, "n1 n2", pause{}),
	pauseScenario("pause-all-long", "all hosts are paused for 8 s", 8, "n1 n2", pause{}),

	// Notification scripts.
	{
		name: "notify-order", about: "the scripts look for the address on the interface",
		conf: tracked("interval 2", `notify_master "/etc/keepalived/record-address master"; `+
			`notify_backup "/etc/keepalived/record-address backup"; notify_fault "/etc/keepalived/record-address fault"`),
		steps: []step{{"kill n1 haproxy", 5, "n2"}, {"proxy n1", 7, "n1"}},
	},
	{
		name: "notify-in-background", about: "notify_master leaves a child that ends after two seconds",
		conf:  tracked("interval 2", "notify_master /etc/keepalived/record-later"),
		steps: []step{{"", 8, "n1"}, {"kill n1 haproxy", 9, "n2"}},
	},
	{
		name: "notify-starts-proxy", about: "the scripts start and stop haproxy", source: reports + "731",
		conf:    vip(`notify_master "/etc/keepalived/proxy start"; notify_backup "/etc/keepalived/proxy stop"`),
		prepare: "kill n1 haproxy; kill n2 haproxy",
		steps:   []step{{"power-off n1", 6, "n2"}, {"boot n1", 8, "n1"}},
	},

	// Addresses and the LAN.
	{
		name: "own-address-set-again", about: "a network manager removes the master's own address and adds it again",
		conf: vip(""), network: "sysctl net.ipv4.conf.eth0.promote_secondaries=1",
		clients: []client{from("cl", virtualIP), from("cl", "10.71.1.1")},
		steps: []step{{`on n1 printf '%s\n' 'address del 10.71.1.1/24 dev eth0' 'address add 10.71.1.1/24 dev eth0' ` +
			`'route replace default via 10.71.1.251' | ip -batch -`, 8, "n1"}},
		except: repairedQuietly,
	},
	{
		name: "own-address-changes", about: "DHCP gives the master another address of its own",
		conf: vip(""),
		steps: []step{{"on n1 ip -4 address flush dev eth0 && ip address add 10.71.1.101/24 dev eth0 && " +
			"ip route replace default via 10.71.1.251", 12, "n1"}},
		except: exception{
			reason:   "A master whose own address changes gives the virtual IP up",
			notified: notifications{"n1 INSTANCE vip": "BACKUP(150) MASTER(150) BACKUP(150)", "n2 INSTANCE vip": "BACKUP(100) MASTER(100)"},
		},
	},
	{
		name: "address-deleted", about: "a network manager removes the virtual IP", source: reports + "836",
		conf:   vip(""),
		steps:  []step{{"on n1 ip address flush dev eth0 to " + virtualIP, 8, "n1"}},
		except: repairedQuietly,
	},
	{
		name: "interface-restarted", about: "the master's interface is set down and up", source: reports + "2564",
		conf:  vip(""),
		steps: []step{{"on n1 ip link set eth0 down", 6, "n2"}, {"on n1 ip link set eth0 up && ip route replace default via 10.71.1.251", 8, "n1"}},
	},
	{
		name: "split-brain-heals", about: "the switch drops the master's frames for some seconds", source: reports + "160",
		conf:  vip("higher_prio_send_advert"), // without it, keepalived leaves the client's ARP cache stale
		steps: []step{{"drop n1 eth0", 7, "n2"}, {"undrop n1 eth0", 8, "n1"}},
	},
	{
		name: "ipv6", about: "an IPv6 address with a master that loses power", source: reports + "375",
		conf: instance("vip", 51, "eth0", "fd71:1::50/64", ""), clients: []client{from("cl", "fd71:1::50")},
		steps: []step{{"power-off n1", 5, "n2"}, {"boot n1", 8, "n1"}},
	},
	{
		name: "switch-answers-arp", about: "the switch answers ARP from its cache during a stop, a failback and a power loss",
		conf: vip(""), prepare: cachingSwitch,
		steps: []step{{"daemon-stop n1", 4, "n2"}, {"daemon-start n1", 7, "n1"}, {"power-off n1", 6, "n2"}},
	},
	{
		name: "jumbo-frames-dropped", about: "the switch stops passing jumbo frames, and the standby's daemon restarts",
		conf: vip(""), network: "ip link set eth0 mtu 9000 gso_max_segs 1",
		prepare: "switch ip link set n1.eth0 mtu 9000; switch ip link set n2.eth0 mtu 9000",
		steps: []step{
			{"switch ip link set n1.eth0 mtu 1500; switch ip link set n2.eth0 mtu 1500; daemon-stop n2", 4, "n1"},
			{"daemon-start n2", 15, "n1"},
		},
	},

	// Routers and firewalls.
	{
		name: "gateway-is-the-address", about: "the standby's default gateway is the virtual IP, and the master loses power",
		conf: vip(""), prepare: "on n2 ip route replace default via " + virtualIP,
		steps: []step{{"power-off n1", 6, "n2"}},
	},
	{
		name: "uplink-down-standby-off", about: "the provider's router fails, then the standby is switched off",
		conf: vip(""), network: "ip route replace default via 10.71.2.252",
		steps: []step{{"power-off r2", 5, "n1"}, {"power-off n2", 5, "n1"}, {"on cl ip neighbor flush all", 5, "n1"}},
	},
	{
		name: "one-public-address", about: "the uplink has no address but the virtual one, and the master loses power",
		conf: instance("vip", 51, "eth0", virtualIP+"/24; 10.71.2.80/24 dev eth1", ""), network: "ip -4 address flush dev eth1",
		clients: []client{from("cl", virtualIP), from("r2", "10.71.2.80")},
		steps:   []step{{"power-off n1", 6, "n2"}},
	},
	{
		name: "virtual-route", about: "the default route and a labelled address move with the master", source: reports + "48",
		conf:    instance("vip", 51, "eth0", "10.71.2.80/24 dev eth1 label eth1:vip", "virtual_routes { default via 10.71.2.252 dev eth1 }"),
		network: "ip route del default", prepare: remoteClient, clients: []client{from("r2", "10.71.2.80")},
		steps: []step{{"power-off n1", 6, "n2"}, {"on n2 ip address show label eth1:vip | grep 10.71.2.80", 1, "n2"}},
	},
	{
		name: "sync-group", about: "one link of a sync group loses its carrier and recovers", source: reports + "1532",
		conf: "vrrp_sync_group both { group { vip; outside }; notify /etc/keepalived/record }; " +
			vip("") + instance("outside", 52, "eth1", "10.71.2.80/24", ""),
		clients: []client{from("cl", virtualIP), from("r2", "10.71.2.80")},
		steps:   []step{{"link-down n1 eth1", 6, "n2"}, {"link-up n1 eth1", 8, "n1"}},
	},
	{
		name: "track-interface", about: "a tracked uplink loses its carrier and recovers",
		conf:  vip("track_interface { eth1 }"),
		steps: []step{{"link-down n1 eth1", 4, "n2"}, {"link-up n1 eth1", 7, "n1"}},
	},

	// Several networks.
	firewallPair("firewall-ports", "link-down", "link-up"),
	firewallPair("firewall-ports-with-carrier", "drop", "undrop"),
	threeNodes("three-nodes-ports", "link-down", "link-up"),
	threeNodes("three-nodes-ports-with-carrier", "drop", "undrop"),
	manyVLANs(),
	privateVLAN(),
	rackWithoutUplink(),

	// Harmless events.
	gatewayOff(),
	ipv6RouteWithdrawn(),
	temporaryDefaultRoute(),
	pingFilter(),
	policyRouting(),
}
