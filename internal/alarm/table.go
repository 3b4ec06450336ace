package alarm

import "srr/internal/base/tolerance"

// The alarms. go generate ./internal/alarm writes docs/alarms.md from this table.
var (
	Medium = declare(Kind{
		Code: "medium", Severity: Critical,
		Advice: "srrctl doctor; with OSPF, check that ospfd is running with -a; with peers, check this node's port and certificate",
		Means:  "The medium, over which nodes exchange their state, is down. With OSPF, srrd has no connection to ospfd, or ospfd rejects this node's records. With `peers`, srrd cannot listen on its port or has no certificate. Services on this node stop, unless `on-medium-loss: {keep: …}` is set, or [peer links stand in](routed.md#peer-links-beside-ospf) for ospfd.",
		Do: "The node rejoins automatically when the medium works again.\n\n" +
			"- With `peers`, free the port that the alarm names (`ss -ltnp`), or enroll the node with `srrctl join`.\n" +
			"- With OSPF, check `systemctl status frr`: ospfd must run with `-a` and have a `router ospf` section. If it hangs, run `systemctl restart frr`.\n" +
			"- If the alarm says that FRR is built without the OSPF API, do not add `-a`: [install another build](routed.md#builds-of-frr).\n" +
			"- If the alarm names a router ID, set the same ID in srr.yaml and in ospfd.\n" +
			"- If the opaque type is in use, a second srrd or another program is using this ospfd.",
	})
	Notices = declare(Kind{
		Code: "notices", Severity: Warning,
		Advice: "add an area to ospfd (docs/alarms.md, notices), or srrctl drain and restart FRR",
		Means:  "ospfd no longer notifies srrd of database changes. FRR 10.4 and later stop doing so after a command such as `no area 5 stub`. srrd polls the database instead, so a move takes slightly longer.",
		Do:     "Add an area, which may stay empty: `vtysh -c 'configure terminal' -c 'router ospf' -c 'area 5 stub'`. Or `srrctl drain` and restart FRR.",
	})
	CutOff = declare(Kind{
		Code: "cut off", Severity: Critical,
		Advice: "check the links and routers adjacent to this node; srrctl doctor",
		Means:  "This node is isolated from the network: it has no OSPF neighbor in state Full, or neither its `peers` nor its gateway respond. It withdraws its announcements, except virtual IPs whose interface has carrier and host routes with a BGP or OSPFv3 session. It keeps running the services that are not strict, and starts no service.",
		Do:     "Check on another node that the services have failed over. Those that are not strict now run on both. `srrctl doctor` shows which neighbors do not respond; check the cable, the switch, the VLAN and the router. In `vtysh -c 'show ip ospf neighbor'`, the states `Init` and `ExStart` indicate filtered multicast or an MTU mismatch. The node rejoins a few seconds after the repair.",
	})
	PeerLink = declare(Kind{
		Code: "peer-link", Severity: Warning,
		Advice: "run srrctl doctor on both nodes",
		Means:  "Another node has a different `peers` list in its configuration file, the two nodes reject each other's certificates, or their TLS handshake times out. After a TLS error, the peer is considered alive: only its strict services fail over, when their leases expire, and a node that is connected to no peer starts only the services that it already holds. A revoked peer is considered unreachable after " + span(RevokedFailover) + ". After a timeout, the peer is considered silent, and its services may be started a second time (split brain).",
		Do:     "Run `srrctl doctor` on both nodes. For certificate problems, see [damaged files](security.md#damaged-files). On a removed node, stop srrd. In an unshared cluster, use [the same `peers`](unshared.md#changing-the-peers) on all nodes.",
	})
	Routing = declare(Kind{
		Code: "routing", Severity: Critical,
		Advice: "srrctl doctor",
		Means:  "This node cannot announce addresses, so it starts no service. Either ospfd does not respond, or your own `redistribute connected` statement filters the addresses. Running services continue. After " + plusTolerance(RoutingFailover) + ", those that cannot be announced fail over to other nodes.",
		Do:     "Enter the route-map lines that the alarm shows. srrd keeps checking.",
	})
	Unreached = declare(Kind{
		Code: "cannot-announce", Severity: Critical,
		Advice: "srrctl doctor",
		Means:  "Clients could not reach some service addresses on this node: bgpd or ospf6d is down, has no neighbor or filters the addresses, or the interface on their LAN is missing, has no carrier, or is connected to a switch port that forwards nothing; or `routing.check` fails. The affected services move to a node that can announce them and is not drained, and run here only if there is no such node. Other services are not affected.",
		Do:     "`srrctl doctor` prints the configuration lines to enter. If a filter was the cause, srrd retries when the configuration of that routing daemon changes.",
	})
	Gateway = declare(Kind{
		Code: "gateway", Severity: Warning,
		Advice: "srrctl doctor",
		Means:  "The default gateway of this node does not respond, or the node lacks a default route that it has had or that another node has. Clients behind the gateway may not reach it. Its services move only to a node that is [better off](addresses.md#paths-to-the-clients).",
		Do:     "Repair the route or the gateway. If you have removed the route from all nodes on purpose, `systemctl restart srrd` ends the warning.",
	})
	Redistribution = declare(Kind{
		Code: "redistribution", Severity: Warning,
		Advice: "run srrctl drain before systemctl reload frr, which removes these lines (docs/routed.md#ospf)",
		Means:  "The configuration lines that srrd adds to ospfd were removed, and srrd has restored them. In between, routers had no routes to the service addresses of this node.",
		Do:     "The usual cause is `systemctl reload frr`; [drain the node first](routed.md#what-srrd-configures). The alarm ends after " + span(RedistributionFor) + ".",
	})
	Announcement = declare(Kind{
		Code: "announcement", Severity: Critical, Common: true,
		Advice: "check that zebra responds (vtysh -d zebra -c 'show version'); look for a distribute-list, a summary-address or an OSPF interface with that subnet; srrctl doctor",
		Means:  "No router has a route to an address that a node announces, or routers still have a route to an address that was withdrawn. During a planned move, the active node keeps serving until the route appears. The alarm names the node.",
		Do:     "Run `srrctl doctor` on that node. Check that zebra responds (`vtysh -d zebra -c 'show version'`), and that no `distribute-list`, `summary-address` or OSPF interface with that subnet suppresses the address. Use `srrctl drain` until the fault is fixed. If ospfd still announces a withdrawn address, restart FRR.",
	})
	Zebra = declare(Kind{
		Code: "zebra", Severity: Critical,
		Advice: "systemctl restart frr, which starts all of its daemons; systemctl status frr",
		Means:  "zebra does not respond, or was restarted without the other FRR daemons. The host then loses its routes for up to a minute, and its services cannot respond to clients. The node starts no service until ospfd has reconnected to zebra, unless srrd has never found zebra's vty socket. A service that started too late to get its route moves to another node.",
		Do:     "Run `systemctl restart frr`, which restarts all FRR daemons.",
	})
	LinkLost = declare(Kind{
		Code: "link-lost", Severity: Warning,
		Advice: "check the network of that address, and the firewall on both nodes",
		Means:  "A member with [redundant links](lan.md#redundant-links) is reachable at one of its addresses. At another it accepts no connections, or large frames do not reach it. Nothing fails over.",
		Do:     "Repair that network before another one fails. A member that is not yet upgraded listens only at its first address.",
	})
	NoAnswer = declare(Kind{
		Code: "no-answer", Severity: Warning, About: "ROUTER-ID", Common: true,
		Advice: "look for a packet filter: run traceroute on this node and nft list ruleset on the other",
		Means:  "A service address on the named node used to respond to [probes](checks.md#probes-from-standbys) from this node, and has now missed three in a row. The service may then [try another node](addresses.md#trial-moves).",
		Do:     "Look for a packet filter: run `traceroute ADDRESS` on this node, and `nft list ruleset` on the named node and on the routers. A UDP server that listens on `0.0.0.0` may reply from the host's address: bind it to the service's.",
	})
	ForeignRoute = declare(Kind{
		Code: "foreign-route", Severity: Critical, Common: true,
		Advice: "remove the address or the static route from that router",
		Means:  "An OSPF router that is not a member of this cluster announces the address of a service. Unless the active node's route is better, clients go there, and the service counts as not served. This alarm does not start or stop any service.",
		Do:     "Remove the address or the static route from that router. If it is a node of this cluster, its state does not arrive: see [`medium-missing`](#medium-missing).",
	})
	MediumMissing = declare(Kind{
		Code: "medium-missing", Severity: Warning,
		Advice: "check capability opaque on all routers, the OSPF neighbors of that node, and its peer port",
		Means:  "The cluster uses [both OSPF and peer links](routed.md#peer-links-beside-ospf), and one of them has not delivered the state of the named node for " + span(MediumMissingAfter) + ". Failover works as long as the other one does. Without an OSPF route, the node counts as failed.",
		Do:     "Enable opaque LSAs on all routers between the nodes, repair the node's OSPF adjacency, or open its peer port. If the routers cannot forward opaque LSAs, use [connected routes](routed.md#connected-routes) without the section `medium`.",
	})
	DuplicateID = declare(Kind{
		Code: "duplicate-router-id", Severity: Critical, LogName: "duplicate", Common: true,
		Advice: "give every node a unique router ID, then restart srrd",
		Means:  "Two hosts use the same router ID, often because one is a clone of the other. Both keep their running services and start no others. No other node starts a service that may be running on either of them.",
		Do:     "Give each host a unique router ID, in ospfd and in srr.yaml, and restart srrd on both. If the state of a resource then remains unknown, verify that it is not running on that host and run `srrctl confirm-stopped ROUTER-ID SERVICE`.",
	})
	Failed = declare(Kind{
		Code: "failed", Severity: Warning, About: "SERVICE",
		Advice: "srrctl output SERVICE; when it is fixed: srrctl clear SERVICE",
		Means:  "The service failed on this node: its start or stop failed, its process died, or its health check stayed down. The alarm text gives the cause.",
		Do: "Read `srrctl output SERVICE` on that node, fix the cause, then run `srrctl clear SERVICE`. Without that command, the node becomes a candidate again after `failure-timeout`. If it has the highest preference, it takes the service back, even if that is still broken.\n\n" +
			"- If the failures began with a change, find it with `srrctl config history`, and run `srrctl config rollback REV`.\n" +
			"- A program that does not find its address on an interface needs [`early-address`](addresses.md#agents-that-need-the-address-on-an-interface).\n" +
			"- To test the service by hand, use [maintenance mode](operating.md#maintenance-mode).\n" +
			"- If a stop was not verified, the service blocks the other nodes: see [the state of a service is unknown](runbook.md#the-state-of-a-service-is-unknown).",
		Explains: []Code{"not-confirmed"},
	})
	Refused = declare(Kind{
		Code: "refused", Severity: Warning, About: "SERVICE",
		Advice: "srrctl show SERVICE",
		Means:  "ospfd rejects this node's record for the service; the alarm text gives the reason. Other nodes keep using the last record that ospfd accepted.",
		Do:     "Fix the cause that the alarm names, then run `srrctl activate SERVICE`.",
	})
	Check = declare(Kind{
		Code: "check", Severity: Warning, About: "SERVICE",
		PublicText: "its health check does not pass",
		Advice:     "srrctl show SERVICE",
		Means:      "The last health check returned *down* or *unknown*, or a newly added address has never responded.",
		Do:         "Read `srrctl output SERVICE check`. *Unknown* means that the health check itself could not run. A program that listens only on the addresses of interfaces, like BIND or Postfix, needs [`early-address`](addresses.md#agents-that-need-the-address-on-an-interface).",
		Explains:   []Code{"last", "not-confirmed", "not-protected"},
	})
	NotAccepting = declare(Kind{
		Code: "not-accepting", Severity: Warning, About: "SERVICE",
		Advice: "if it hangs: srrctl restart SERVICE",
		Means:  "Connections to the port of a `tcp` check wait in the accept queue, and the program has taken none for " + plusTolerance(NotAcceptingAfter) + ". The check passes until the queue is full, because the kernel completes the handshake. The program hangs, or is at its connection limit, so srrd restarts nothing. A port that is forwarded by NAT is not watched.",
		Do:     "`ss -ltnp` shows the queue and the program. Restart the program, or raise its limit. For an automatic recovery, use a check that needs a response.",
	})
	StopHangs = declare(Kind{
		Code: "stop-hangs", Severity: Critical, About: "SERVICE",
		Advice: "wait if the program is saving data, otherwise kill it; timeouts.stop with restarts.kill limits this wait",
		Means:  "The health check has failed or the program has crashed, and the restart or failover has waited " + span(StopHangsAfter) + " plus twice the `tolerance` for the program to stop. By default, a systemd unit has its own `TimeoutStopSec=`, which may be unlimited.",
		Do:     "Unless the program is saving its data, end it, such as with `systemctl kill -s KILL UNIT`. Set `timeouts.stop` to the longest time that a clean stop may take, and for a unit also `restarts: {kill: true}`; srrd then kills the program itself.",
	})
	Last = declare(Kind{
		Code: "last", Severity: Warning, About: "SERVICE",
		Advice: "srrctl show SERVICE",
		Means:  "The health check fails, restarts did not help, and no other node is eligible to run the service. srrd therefore leaves it running on this node. An anycast instance stays announced, because fewer than `anycast.min` others serve.",
		Do:     "Repair the service on this node, or make another node eligible (`srrctl explain SERVICE` shows why none is). Then run `srrctl clear SERVICE`. For an anycast service, look for a dependency that all nodes share; the alarm ends when the check passes.",
	})
	Stray = declare(Kind{
		Code: "stray", Severity: Warning, About: "SERVICE",
		Advice:   "srrctl show SERVICE",
		Means:    "The service runs on this node although srrd has not started it. srrd stops a strict service, which is a critical problem until then. It stops any other only [in some cases](agents.md#probes-and-strays), and none in maintenance mode. It never stops a service that is no longer configured; if that is a resource, no other node starts it.",
		Do:       "Stop the service on this node, such as with `systemctl disable --now UNIT`, and find out what has started it: the boot, a package upgrade, another unit or an operator. If it ran on two nodes at once, check its data. If the service is no longer configured, either configure it again and run `srrctl reload-config`, or verify that it is not running and run `srrctl confirm-stopped ROUTER-ID SERVICE` with the router ID of this node.",
		Explains: []Code{"not-protected"},
	})
	Probe = declare(Kind{
		Code: "probe", Severity: Warning, About: "SERVICE",
		Advice:   "srrctl show SERVICE",
		Means:    "A probe failed or timed out, so srrd cannot tell whether the service runs on this standby. After a periodic probe nothing is stopped; after the first probe, the service is stopped as a precaution.",
		Do:       "The text gives the cause, such as an unresponsive systemd or a `monitor` action that hangs. The alarm ends with the next probe that succeeds.",
		Explains: []Code{"not-protected"},
	})
	UnitAtBoot = declare(Kind{
		Code: "unit-at-boot", Severity: Warning, About: "SERVICE",
		Advice: "systemctl disable UNIT",
		Means:  "The systemd unit of the service is started at boot, before srrd can decide where it runs. After a reboot of a standby, the service runs on two nodes until srrd stops it.",
		Do:     "Run `systemctl disable UNIT`, which does not stop a running service. For a mount unit from `/etc/fstab`, add the option `noauto` and run `systemctl daemon-reload`. The alarm ends within " + span(PreflightEvery) + ".",
	})
	Address = declare(Kind{
		Code: "address", Severity: Warning, About: "SERVICE",
		Advice: "srrctl show SERVICE",
		Means:  "A service address could not be added or announced, another program removed it, another host responds for it on the LAN, or `lo` is down.",
		Do:     "Check with `ip addr` whether the address is on another interface. If the alarm names a MAC address, find the host that has it. Check whether [another program](addresses.md#other-programs-that-set-addresses) configures `lo`.",
	})
	LANSplit = declare(Kind{
		Code: "lan-split", Severity: Warning, About: "SERVICE", Common: true,
		Advice: "check the switch ports and VLANs of both nodes, and the links between their switches",
		Means:  "The active node no longer responds to a standby on the LAN of a virtual IP, although the two are connected by another network. No third host shows whose port is dead, so some or all clients may be unserved. Both nodes announce a [bare address](lan.md#a-lan-that-is-split); any other service stays where it is.",
		Do:     "Repair the LAN. If the clients are on the side of the standby, run `srrctl move SERVICE NODE`.",
	})
	CrashLoop = declare(Kind{
		Code: "crash-loop", Severity: Warning, About: "SERVICE",
		Advice: "srrctl output SERVICE",
		Means:  "The program has crashed at least three times within the period of `restarts`, and systemd has restarted it each time (`Restart=`). The service stays on this node.",
		Do:     "Read `srrctl output SERVICE` on that node. If the cause is local, move the service. The alarm ends when the crashes are older than that period, or with `srrctl --on NODE clear SERVICE`.",
	})
	EarlyAddress = declare(Kind{
		Code: "early-address", Severity: Warning, About: "SERVICE",
		Advice: "remove that cause, or the key if the program does not need it (docs/addresses.md)",
		Means:  "The service has `early-address`, but a kernel setting or a routing daemon turns that off on this node. The node stays eligible. This is only a notice unless the running program had its address early, and so may need it.",
		Do:     "Restore [the conditions of the key](addresses.md#agents-that-need-the-address-on-an-interface), also in `/etc/sysctl.d`. If the program starts without the address, remove the key.",
	})
	Publish = declare(Kind{
		Code: "publish", Severity: Warning, About: "SERVICE",
		Advice: "srrctl output SERVICE publish",
		Means:  "The service is running on this node, but its `publish` command or its `dns-update` failed, so a registry or DNS may still point to another node. srrd keeps retrying.",
		Do:     "Read `srrctl output SERVICE publish` and fix the cause.",
	})
	Clash = declare(Kind{
		Code: "clash", Severity: Warning, About: "SERVICE", Common: true,
		Advice: "srrctl show SERVICE",
		Means:  "Another service already announces one of this service's addresses. This service runs without that address.",
		Do:     "Assign a different address to one of the two services.",
	})
	Unsettled = declare(Kind{
		Code: "unsettled", Severity: Warning, Common: true,
		Advice: "report this bug, with the output of: srrctl status; srrctl events --all",
		Means:  "srrd could not reach a placement decision for a service or group. This is a bug in srrd. The service or group is left unchanged for " + span(UnsettledFor) + ".",
		Do:     "Report the bug, with the output of `srrctl explain SERVICE` and `srrctl events --all`.",
	})
	Differs = declare(Kind{
		Code: "differs", Severity: Warning, About: "SERVICE", AnyNode: true,
		Advice:   "srrctl show SERVICE",
		Means:    "The configuration of the service differs on another node, in its agent, group, dependencies, scope or release. Nodes whose configuration differs from the active node's rank lower; if the group differs, they do not take over the service.",
		Do:       "Compare the nodes with `srrctl show SERVICE`. `srrctl status` names a node that has not applied the latest revision, or has a local definition. In an unshared cluster, make the files match, and run `srrctl reload-config`.",
		Explains: []Code{"not-protected"},
	})
	Addresses = declare(Kind{
		Code: "addresses", Severity: Notice, About: "SERVICE", AnyNode: true,
		Advice: "srrctl reload-config, on each node whose file has changed",
		Means:  "Another node has different addresses for the service. This is normal while a change is being reloaded on one node after another.",
		Do:     "Wait until all nodes have applied the change. In an unshared cluster, make the files match, and run `srrctl reload-config` on each node.",
	})
	NotEnabled = declare(Kind{
		Code: "not-enabled", Severity: Warning,
		Advice: "systemctl enable srrd",
		Means:  "srrd runs under systemd, but is not started at boot. After a reboot, this node would not rejoin the cluster.",
		Do:     "Run `systemctl enable srrd`. The alarm ends within " + span(PreflightEvery) + ".",
	})
	NotDurable = declare(Kind{
		Code: "not-durable", Severity: Warning, LogName: "state",
		Advice: "free space on the file system of the state directory, and check its disk",
		Means:  "The state file cannot be written, or its disk has not responded for " + plusTolerance(NotDurableAfter) + ". Services continue, but recorded failures, stops and moves would be lost in a reboot, and with a hung disk also in a restart of srrd.",
		Do:     "Check `df -h /var/lib/srr` and the health of the disk. srrd resumes writing as soon as it can.",
	})
	Tolerance = declare(Kind{
		Code: "tolerance", Severity: Warning, About: "ROUTER-ID", Common: true,
		Advice: "set the same tolerance on every node, and restart srrd there",
		Means:  "Another node has a different `tolerance`, or a version without that setting. A [stall](timers.md) that is longer than the shorter value can cause a failover.",
		Do:     "Write the same `tolerance` into srr.yaml on every node, and run `systemctl restart srrd` on those that changed. The services keep running.",
	})
	Record = declare(Kind{
		Code: "record", Severity: Warning, About: "ROUTER-ID", Common: true,
		Advice: "srrctl lsdb --raw --advertiser ROUTER-ID",
		Means:  "A record from another node cannot be decoded: it is corrupt, or comes from a newer version of srrd. The alarm ends " + span(RecordFor) + " after the last such record.",
		Do:     "Upgrade this node, or inspect the record with `srrctl lsdb --advertiser ROUTER-ID --raw`.",
	})
	Signature = declare(Kind{
		Code: "signature", Severity: Critical, About: "ROUTER-ID", Common: true,
		Advice: "check that the node has its certificate; srrctl lsdb --advertiser ROUTER-ID; docs/security.md, signed records",
		Means:  "A record that claims to come from the named node is unsigned, forged or replayed. With `signatures: require` the record is ignored; with `warn` it is used.",
		Do:     "Check that the node has its certificate. If it does, another host is impersonating it; see [signed records](security.md#signed-records).",
	})
	OSPFAPI = declare(Kind{
		Code: "ospf-api", Severity: Critical,
		Advice: "srrctl doctor",
		Means:  "The firewall rule that blocks access to ospfd's API from other hosts was removed, and srrd could not restore it.",
		Do:     "Fix the `nft` error that the alarm quotes. srrd keeps retrying. [Security](security.md) explains the risk.",
	})
	Listen = declare(Kind{
		Code: "listen", Severity: Warning, Doctor: true,
		Advice: "ss -ltnp shows which program is using the port; srrd check-config",
		Means:  "This node cannot bind its port for the quorum, for mirrors, or for `peers` when they are used together with OSPF. The other nodes then get no vote from it, cannot write to its replicas, or cannot exchange certificates with it.",
		Do:     "Free the port, or assign this node a different one in `quorum.voters` or `peers`; the mirror port is derived from the quorum port. srrd keeps retrying.",
	})
	Console = declare(Kind{
		Code: "console", Severity: Warning,
		Advice: "journalctl -u srrd; the command line still works on this node",
		Means:  "The web console of this node has been down for " + span(ConsoleAfter) + ": its process keeps exiting, or its listen address cannot be bound. Services are not affected.",
		Do:     "Check that the address in `console.listen` belongs to this host and that the port is free. Otherwise, `journalctl -u srrd` shows why the process exits. srrd keeps retrying; local `srrctl` and the consoles of other nodes still work.",
	})
	Certificate = declare(Kind{
		Code: "certificate", Severity: Warning,
		Means: "A certificate or the CRL expires within " + span(CertificateWarning) + " (a short-lived certificate: within a sixth of its lifetime), or the CA within " + span(CAWarning) + "; one of them has expired or is not valid yet; this node's certificate was revoked; or a file in `/etc/srr/pki` is damaged. Members that know each other's keys keep working with expired certificates, but browsers refuse them.",
		Do:    "Run the command that the alarm shows, and check the system clock. See [certificates](security.md#certificates).",
	})
	Renewal = declare(Kind{
		Code: "renewal", Severity: Warning,
		Advice: "srrctl ca list on a server that has the CA; docs/security.md, renewal",
		Means:  "This node cannot renew its certificates, no member has the CA any more, the CA cannot sign its CRL, or the replacement of the CA is not complete. Services are not affected. srrd keeps trying.",
		Do:     "Correct the clocks, and check that a server with the CA is reachable. If no server has it, [rotate the CA](security.md#rotate-the-ca). In an unshared cluster, start the CA host, [restore the CA](unshared.md#restoring-the-ca), or continue to [replace it](unshared.md#replacing-the-ca).",
	})
	ConfigConflict = declare(Kind{
		Code: "config-conflict", Severity: Warning, Common: true,
		Advice: "compare the revisions with srrctl config history and srrctl config diff; srrctl config resolve --keep NODE ends a conflict",
		Means:  "The history of the shared configuration has diverged, usually because `--down` named a server that was running. Each server keeps its branch and failover continues, but definitions cannot be changed. The alarm is also raised when revisions were quarantined, because a server signed them without knowing of its removal.",
		Do: "`srrctl config history` shows the branch of each server. Choose one with `srrctl config resolve --keep NODE`, which restarts the services whose definitions differ, unless the changes apply live.\n\n" +
			"- Revocations of both sides apply at once. Nothing else is merged, except that a member keeps a new address. `srrctl config diff ID` still shows the abandoned revisions, so that you can apply them again.\n" +
			"- A member that has joined only in the abandoned branch must join again. So must one of two sides that have removed each other.\n" +
			"- A quarantined revision is not in force. Apply its changes again if you want them, which also ends the alarm.",
	})
	ConfigApply = declare(Kind{
		Code: "config-apply", Severity: Warning, PreferAlarm: true,
		PublicText: "cannot store or apply a revision of the shared configuration",
		Advice:     "repair the cause on this node, which retries by itself; or srrctl config rollback REV",
		Means:      "This node cannot store or apply a revision of the shared configuration, for example because a program is missing on a server that was down during the change. A running instance keeps its old definition. The node does not start the service, and keeps retrying. A server whose disk is full or read-only counts as absent in commits.",
		Do:         "Install what is missing, or leave the node out of the service's `nodes`. Repair the disk, or stop srrd and replace the server. Until then, `--down` accepts such a server although it responds, except for a change that it must not miss.",
	})
	ConfigLost = declare(Kind{
		Code: "config-lost", Severity: Critical,
		Advice: "bring another server back; or, only if all are powered off: srrctl config resolve --keep NODE --down NODE",
		Means:  "This server has learned of a revision from a witness, which stores no definitions, and no server that has them responds. It does not activate the services that the revision has changed. The alarm is a warning if this server has none of them.",
		Do:     "Bring another server back. If they are all powered off, run the command that the alarm names: it commits the definitions that this server has, and lists the revisions that are abandoned. Any other command with `--down` does so as well.",
	})
	ConfigCopy = declare(Kind{
		Code: "config-copy", Severity: Notice,
		Advice: "bring another server back, or run srrctl cluster backup FILE",
		Means:  "The latest revision was committed with `--down`, and no other server has received it yet.",
		Do:     "Bring another server back, or [back the cluster up](nodes.md#back-up-the-cluster).",
	})
	Membership = declare(Kind{
		Code: "membership", Severity: Warning, Common: true,
		Advice: "remove the stated cause; the membership change then continues by itself",
		Means:  "A step of adding, replacing or removing a member cannot proceed, a voter was removed and no member could take its vote, or a member is not at its address. SRR never runs `quorum recover`, `mirror accept` or `mirror add --overwrite` by itself.",
		Do:     "Run the command that the alarm names, or remove or replace the node that the step waits for. The next member that joins takes a vacant vote.",
	})
	NotInForce = declare(Kind{
		Code: "not-in-force", Severity: Notice,
		PublicText: "its configuration files have changes that are not in force",
		Means:      "srr.yaml has changes that have not been applied. They were not reloaded yet, or they require the service to be inactive, a restart of srrd, or an address that another node is still using. If a file is invalid, the alarm is a warning, because a restart would fail. It is also a warning after a reload was refused for something that the host lacks.",
		Do:         "Follow the advice in the alarm, or revert the changes and run `srrctl reload-config`.",
	})
	Doubtful = declare(Kind{
		Code: "doubtful", Severity: Notice,
		PublicText: "its configuration has a probable mistake",
		Advice:     "srrd check-config",
		Means:      "The configuration is valid but contains a probable mistake, such as a service address inside a subnet of this host. The alarm names the file and line.",
		Do:         "`srrd check-config` lists all warnings.",
	})
	Unexamined = declare(Kind{
		Code: "unexamined", Severity: Warning,
		PublicText: "something that its configuration names is missing, or could not be validated",
		Advice:     "srrctl reload-config repeats the validation",
		Means:      "At startup, srrd could not validate a program, Makefile or systemd unit quickly enough. The definition is used anyway; if it cannot run, only that service fails. Or a program, Makefile, unit, container image or secret was [missing](agents.md#missing-files-and-units), and srrd does not activate the service that needs it.",
		Do:         "Restore what is missing, or wait until the host is less busy: srrd keeps repeating the validation.",
	})
	TooMany = declare(Kind{
		Code: "peers", Severity: Warning,
		Advice: "find the source of the records: srrctl lsdb",
		Means:  "The records for this cluster exceed srrd's limit of 1,024 nodes, or of 4,096 services per node. Additional nodes or services are ignored until srrd is restarted.",
		Do:     "Find the source of the records with `srrctl lsdb`. See [security](security.md).",
	})
	Quorum = declare(Kind{
		Code: "quorum", Severity: Critical, Common: true,
		Advice: "srrctl quorum",
		Means:  "This node has lost quorum: it cannot reach a majority of the voters or, with a storage witness, the server that has continued alone. Strict services on this node stop before their leases expire and are not started. If no other node has quorum either, they run nowhere. Other services continue.",
		Do:     "`srrctl quorum` shows which voters do not respond, and why. Repair the connection. While a majority remains, replace a permanently lost voter with `srrctl quorum replace OLD NEW=ADDRESS`. If the majority is permanently lost, follow the [runbook](runbook.md#most-voters-are-permanently-lost), and read about the risk first.",
	})
	Voter = declare(Kind{
		Code: "voter", Severity: Warning, About: "NODE", Doctor: true, Common: true,
		Advice: "srrctl quorum",
		Means:  "A voter has not responded to this node for " + span(VoterAfter) + ", has lost its voting state, or cannot write to its disk. A voter that cannot write renews leases, but does not count for a failover. Strict services continue as long as a majority remains.",
		Do:     "If it cannot write, free space in its `paths.state` or repair the disk; the alarm ends with the voter's next test, within " + span(VoterTestEvery) + ". Otherwise repair the voter, or replace it with `srrctl quorum replace OLD NEW=ADDRESS`. Readmit a voter that has lost its state with `srrctl quorum replace NODE NODE`.",
	})
	StorageWitness = declare(Kind{
		Code: "storage-witness", Severity: Warning, About: "NAME", Doctor: true, Common: true,
		Advice: "repair the storage, or this node's access to it; srrctl quorum shows its state",
		Means:  "For " + span(VoterAfter) + ", this node has been unable to use the storage witness, the path has led to other storage than the one that was admitted, or the two servers have not seen each other's writes. Strict services continue, but the loss of a server can stop them. For storage that is configured and does not vote yet, it is a notice.",
		Do:     "Repair the cause that the alarm names; the alarm then ends by itself. Admit storage that was replaced or erased with `srrctl quorum replace NAME NAME`. Change to other storage with `srrctl quorum replace NAME NEW=/PATH`, or to a witness host with `srrctl quorum replace NAME NEW=ADDRESS`.",
	})
	Alone = declare(Kind{
		Code: "alone", Severity: Warning, Doctor: true, Common: true,
		Advice: "srrctl quorum",
		Means:  "One of the two servers of a storage witness has continued without the other, and is the only voter. If it fails or is shut down, strict services stop until it returns. The other server cannot replace it until it has rejoined, even if the storage works.",
		Do:     "Start the other server, or repair the link between them. It rejoins by itself, provided that it can write to its `paths.state` and that the server that is alone can use the storage witness. Until then, do not shut down the server that is alone.",
	})
	TwoHistories = declare(Kind{
		Code: "two-histories", Severity: Critical, Doctor: true, Common: true,
		Advice: "check the data of the strict services, and find out what was restored; srrctl show MIRROR lists the replicas",
		Means:  "Both servers of a storage witness have continued alone, because the storage or a server was restored from a snapshot, or the storage has lost a write. One history survives, and the replicas of the other server are set aside. When that is done, the alarm remains as a notice for " + span(TwoHistoriesFor) + ", or until srrd restarts.",
		Do:     "See [two histories](strict.md#two-histories).",
	})
	Voters = declare(Kind{
		Code: "voters", Severity: Notice, Common: true,
		Advice: "copy the voters that srrctl quorum shows into quorum.voters; if the file is correct: srrctl quorum set",
		Means:  "In an unshared cluster, `quorum.voters` in this node's configuration file differs from the current set of voters. The file defines only the initial voters; editing it later does not change the set.",
		Do:     "Copy the voters that `srrctl quorum` shows into `quorum.voters`. If the file is correct, run `srrctl quorum set NODE=ADDRESS …` instead.",
	})
	Lease = declare(Kind{
		Code: "lease", Severity: Critical, About: "SERVICE", Common: true,
		Advice: "srrctl quorum",
		Means:  "This node could not renew the service's lease with a majority of the voters, so it stops the service (self-fencing). With `quorum.stop-time`, that happens " + plusTolerance(tolerance.RenewalMargin) + " after the last renewal. Otherwise it happens after half of the lease, by default " + span(tolerance.StopAfter(tolerance.DefaultLease, 0)) + ". Another node may start the service after the lease has expired.",
		Do:     "`srrctl quorum` shows which voters do not respond, and why.",
	})
	Fence = declare(Kind{
		Code: "fence", Severity: Critical,
		Advice: "journalctl -t srrd",
		Means:  "The enforcer, which stops strict services if srrd fails (self-fencing), is not running. srrd starts no strict service without it.",
		Do:     "`journalctl -t srrd` shows why the process exits. srrd keeps restarting it.",
	})
	Watchdog = declare(Kind{
		Code: "watchdog", Severity: Critical,
		Advice: "srrctl doctor",
		Means:  "The [watchdog](fencing.md#watchdog) cannot be used. With `watchdog: required` this node starts no strict service. Those that already run continue without the watchdog's protection.",
		Do:     "The alarm names the cause and the remedy. srrd keeps trying the device.",
	})
	WatchdogObserved = declare(Kind{
		Code: "watchdog-observed", Severity: Warning, Doctor: true,
		Advice: "a faster stop, or a longer quorum.stop-time; journalctl -t srrd shows when it happened",
		Means:  "With `watchdog: required`, this node would have been reset in the last " + span(WatchdogObservedFor) + ": a lease was running out, and its services were not verified to have stopped.",
		Do:     "`journalctl -t srrd` shows when. Shorten the `stop` action or raise [`quorum.stop-time`](timers.md#leases) before you require the [watchdog](fencing.md#watchdog).",
	})
	NoWatchdog = declare(Kind{
		Code: "no-watchdog", Severity: Warning, About: "SERVICE", Doctor: true,
		Advice: "set watchdog: required",
		Means:  "A strict service mounts or activates storage, which only its `stop` action releases. If srrd fails or that action hangs, another node takes the storage while this node still uses it.",
		Do:     "Set `watchdog: required` on every node that can run the service. See [watchdog](fencing.md#watchdog).",
	})
	Unenforced = declare(Kind{
		Code: "unenforced", Severity: Warning, About: "SERVICE", Doctor: true,
		Advice: "see docs/strict.md, Containers and guests",
		Means:  "An engine runs the containers or the guest of a strict service outside the control groups that SRR kills when the lease ends. If srrd fails, or the stop takes too long, the service keeps running on this node while another one starts it. A mirror still rejects the old instance's writes.",
		Do: "The remedy depends on the agent; see [containers and guests](strict.md#containers-and-guests).\n\n" +
			"- For a unit, run the containers in a [slice that stops with it](compose.md), or give `podman run` the option `--cgroups=split`. A watchdog or fencing does not help.\n" +
			"- For an OCF agent for containers, use such a unit, or the key [`container`](agents.md#containers) with Podman.\n" +
			"- For `VirtualDomain`, set [`watchdog: required`](fencing.md#watchdog) on every node that can run the service, or [`fencing: required`](fencing.md#require-fencing) in the service.",
	})
	FenceDevice = declare(Kind{
		Code: "fence-device", Severity: Warning, About: "NODE", Common: true,
		PublicText: "cannot use a fence device",
		Advice:     "srrctl fence",
		Means:      "This node cannot use the [fence device](fencing.md) of another node: its periodic test fails, it reports \"off\" for a node that is up, it is not verified, or it is [too slow](fencing.md#slow-devices) for the lease. If that node fails, its strict services start elsewhere only after their leases have expired, and those that require fencing only with a proof.",
		Do:         "Repair the device, the agent or the options file; srrd keeps repeating the test. To verify a device, drain its node, run `srrctl fence NODE`, and then `srrctl fence NODE --on`.",
	})
	FencingFailed = declare(Kind{
		Code: "fencing-failed", Severity: Warning, About: "NODE", Common: true,
		PublicText: "has failed to fence a node",
		Advice:     "srrctl fence",
		Means:      "This node tried to [fence](fencing.md) an unreachable node, and did not get a proof that it is off. Strict services waited for their leases to expire, or [still wait](#awaiting-fencing). The node may still have power.",
		Do:         "Repair the device; a BMC that has lost power together with its server cannot respond. The alarm ends when the node is up again, or when `srrctl fence NODE` succeeds.",
	})
	AwaitingFencing = declare(Kind{
		Code: "awaiting-fencing", Severity: Critical, About: "SERVICE", AnyNode: true,
		PublicText: "it waits for a proof that its former node has stopped it; status on the waiting node has the reason",
		Advice:     "srrctl fence",
		Means:      "The service [requires fencing](fencing.md#require-fencing), and its former node is not proven to have stopped it. The lease has expired, but no node starts the service. The text has the error of the fence device, or the reason why it is not used.",
		Do:         "Repair the device, which srrd keeps trying, or bring the former node back. Or make sure that the node is powered off, and run `srrctl confirm-stopped NODE SERVICE`, in a group for each member. A paused virtual machine is not off.",
	})
	Copies = declare(Kind{
		Code: "copies", Severity: Warning, About: "SERVICE", AnyNode: true,
		Advice: "srrctl show SERVICE",
		Means:  "At least one replica of a [mirrored disk](disk.md) is not up to date, so fewer nodes can take over the disk. The primary raises this alarm.",
		Do:     "No action is needed if `srrctl show SERVICE` reports a resync in progress. Otherwise, fix the cause that it names: the node, the connection to its TCP port 8445, or its device. After replacing the device, run `srrctl mirror add SERVICE NODE`.",
	})
	Copy = declare(Kind{
		Code: "copy", Severity: Warning, About: "SERVICE", Doctor: true,
		Advice: "fix its device, or move the files away; if the device is a new one: srrctl mirror add SERVICE NODE",
		Means:  "This node's replica of a mirrored disk cannot be used: its device is missing, faulty or contains other data, or there are files at the mount point or at the socket path. The disk cannot start on this node.",
		Do:     "Fix the device that the alarm names, or move the files away; srrd keeps retrying. If the device is new, run `srrctl mirror add SERVICE NODE` with the name of this node.",
	})
	BadSector = declare(Kind{
		Code: "bad-sector", Severity: Critical, About: "SERVICE",
		Advice: "srrctl show SERVICE",
		Means:  "A sector of the primary's replica is unreadable, and no other replica could supply its data. Reads of that block fail, and no resync from this node completes.",
		Do:     "Overwrite the block through the mirrored disk, or restore the file that contains it; then replace the device. See [failing devices](disk.md#failing-devices).",
	})
	ReplicasDiffer = declare(Kind{
		Code: "replicas-differ", Severity: Critical, About: "SERVICE", Common: true,
		Advice: "srrctl show SERVICE",
		Means:  "A verification has found blocks that differ between the replicas of a mirrored disk, and could not repair them, usually because two replicas have no majority. After a failover the application would read other data there.",
		Do: "Do not move the disk until you know which replica is right.\n\n" +
			"1. Run `srrctl show SERVICE` to list the differing ranges.\n" +
			"2. Read the kernel log and the SMART data on both nodes, and check whether anything was restored or written directly to a device.\n" +
			"3. Check the data on the primary. On ext4 with 4 KiB blocks, `debugfs -R 'icheck BLOCK' /dev/srr/SERVICE` prints the inode, and `ncheck INODE` the file name. A database with checksums can verify its own files.\n" +
			"4. If each replica has some correct blocks, stop the disk and [save them](runbook.md#read-a-replica-without-a-cluster), because the next step erases the other version.\n" +
			"5. Run `srrctl mirror verify SERVICE --keep NODE --wait` with the node whose data is right. If that is not the primary, move the disk there first, because the primary has cached the wrong data.\n" +
			"6. Replace the device that has corrupted data.",
	})
	DiskStalled = declare(Kind{
		Code: "disk-stalled", Severity: Critical, About: "SERVICE",
		Advice: "check the storage below that device: dmesg",
		Means:  "The device of the primary's replica has not responded for " + plusTolerance(DiskStalledAfter) + " (or `mirror.timeout`, if longer), and no other node can take over: its replica is outdated or does not respond either, or the service is disabled there. A diskless primary raises it for the last up-to-date replica. Reads and writes wait, and do not fail as long as this node holds the lease.",
		Do:     "Restore the path to the storage; the application then continues. If another up-to-date replica responds first, the service fails over. See [failing devices](disk.md#failing-devices).",
	})
	SlowReplica = declare(Kind{
		Code: "slow-replica", Severity: Warning, About: "SERVICE",
		Advice: "check the device of that node, and the link to it",
		Means:  "A replica keeps answering at least " + span(SlowReplicaLag) + " later than the fastest one, but within `mirror.timeout`. Every write waits for it. The alarm begins when these delays add up to " + span(SlowReplicaAfter) + ".",
		Do:     "On the node that the alarm names, check the device (`iostat -x`, the kernel log, the SMART data) and the link to the primary. If it is the primary, move the disk. To continue without that replica, set `mirror.timeout` below its delay, or run `srrctl mirror remove SERVICE NODE`; fewer nodes can then take over. `srrctl mirror add SERVICE NODE --overwrite` brings a removed replica back.",
	})
	FollowerBehind = declare(Kind{
		Code: "follower-behind", Severity: Warning, About: "SERVICE", AnyNode: true,
		Advice: "srrctl show SERVICE",
		Means:  "The last point of the [follower](follower.md) of a running disk is older than its `--max-age`, its first copy has made no progress for that long, or its token has expired unused. Losing this site would lose all writes since that point. The service and its failover are not affected. The primary raises this alarm; after a start or failover, a follower that was not late gets that time again. At the second site, the follower's host raises it too, and also if the follower is revoked or does not run.",
		Do:     "Fix the cause that the alarm names. If the follower is not connected or reports a fault, such as a full history, run `srrctl follow status` there. If writes are too fast, check the link, `node.resync-rate` and the follower's storage. A comparison ends by itself. For an unreadable block, see [failing devices](disk.md#failing-devices). `srrctl mirror follower SERVICE` replaces an expired token, and with `--remove` gives up the follower.",
	})
	SourceUnconfirmed = declare(Kind{
		Code: "source-unconfirmed", Severity: Warning, About: "SERVICE", AnyNode: true, Common: true,
		Advice: "keep clients away from that site, and restore the link to it. Only if it is lost for good: srrctl mirror forget-source SERVICE",
		Means:  "This site has taken over a disk from its [follower](follower.md), and the former source has not confirmed that its replicas are set aside. If that site is alive, both may acknowledge writes. Each server with the disk keeps asking it.",
		Do:     "Let the servers reach the mirror port of the former source, which needs its quorum and must not be in maintenance mode. A source of version 1.1 admits only the follower's own host. If the site is destroyed, `srrctl mirror forget-source SERVICE` ends the request and the alarm. A failback ends them too.",
	})
	MirrorSuperseded = declare(Kind{
		Code: "mirror-superseded", Severity: Warning, Derived: true,
		Advice: "srrctl explain SERVICE",
		Means:  "The site of the disk's [follower](follower.md) has taken over. All replicas here are set aside with their data, so `srrctl run SERVICE` does not start the disk.",
		Do:     "Fail back, or restore a point from the follower. To continue here without the other site's writes, stop that site, and run `srrctl mirror accept SERVICE NODE`.",
	})
	Growth = declare(Kind{
		Code: "growth", Severity: Warning, About: "SERVICE",
		Advice: "fix that; it is tried again every 10 s",
		Means:  "`srrctl mirror grow SERVICE` was run, but the primary's device is too small, or the file system could not be enlarged. The service runs on with the previous size.",
		Do:     "Enlarge the device, or install the program that the alarm names. See [growing a disk](disk.md#growing-a-disk).",
	})
	MirrorFormat = declare(Kind{
		Code: "mirror-format", Severity: Notice, About: "SERVICE", Common: true,
		Advice: "once no node with a replica will be downgraded: srrctl mirror upgrade SERVICE",
		Means:  "The mirror has the on-disk format that older versions can use. A replica that is restored to a header without a generation is not detected.",
		Do:     "When all nodes with a replica run this version, and will not be downgraded: `srrctl mirror upgrade SERVICE` on the node that runs the disk. See [the on-disk format](upgrading-old.md#the-on-disk-format-of-a-mirror).",
	})
	Mirrors = declare(Kind{
		Code: "mirrors", Severity: Critical, Doctor: true,
		Advice: "journalctl -t srrd",
		Means:  "The mirror process, which serves mirrored disks, keeps exiting. I/O is blocked on disks that are in use on this node, and other nodes cannot write to this node's replicas.",
		Do:     "`journalctl -t srrd` shows why the process exits. srrd keeps restarting it. If that does not help, power off the node so that the disk fails over.",
	})
	MirrorOutdated = declare(Kind{
		Code: "mirror-outdated", Severity: Warning,
		Advice: "srrctl drain",
		Means:  "srrd was upgraded, and the mirror process of the previous version still runs, because replacing it now would cause I/O errors. The disks work, without the fixes of the new version.",
		Do:     "The alarm says what srrd waits for. If that is a client of a `socket`, restart that program or move its service when it suits you. srrd then replaces the process by itself.",
	})
	Undelivered = declare(Kind{
		Code: "undelivered", Severity: Warning, Doctor: true,
		PublicText: "its notifications are not delivered",
		Advice:     "srrd notify-test",
		Means:      "A destination has rejected a [notification](monitoring.md#notifications) from this node, or the retries have failed for a minute. You may have missed a failure.",
		Do:         "Run `srrd notify-test` as root on that node, and fix the error that it prints. The original error is in `journalctl -u srrd`. A successful test or delivery ends the alarm. `srrctl events` shows what has happened meanwhile.",
	})
	Reboot = declare(Kind{
		Code: "reboot", Severity: Notice,
		Advice: "repeat srrctl drain --for-reboot, and reboot that host if it succeeds; or end its turn with srrctl undrain",
		Means:  "`srrctl drain --for-reboot` was run on this node, for itself or for a witness, and that host has not rebooted since. Other hosts may have to wait for it.",
		Do:     "Repeat the command, since a service may have returned, and reboot the host if it succeeds. To cancel, run `srrctl undrain` with its name on this node.",
	})
	MirrorHung = declare(Kind{
		Code: "mirror-hung", Severity: Warning,
		Advice: "journalctl -t srrd",
		Means:  "The mirror process sent no status for " + span(MirrorHungAfter) + " (" + span(MirrorStarvedAfter) + " if it was waiting for a CPU) plus the `tolerance`, and srrd killed and replaced it. Writes waited meanwhile, and a client of a `socket` lost its connection. The alarm ends after " + span(MirrorHungFor) + ".",
		Do:     "Find out what stopped the process: a signal, a debugger, a frozen control group, or a device that hangs (`dmesg`). Check that clients of a `socket` have reconnected.",
	})
)
