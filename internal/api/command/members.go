package command

import (
	"errors"
	"fmt"
	"strings"

	"srr/internal/api"
)

// The parameters of a host that joins.
var (
	routerID = Param{
		Name: "router-id", Label: "Router ID", Hint: "Only if it differs from the address, as it may with OSPF.",
		Flag: "router-id", Usage: "in a cluster with OSPF, the router `ID` of the new host's ospfd (default: its IPv4 address)",
	}
	replicaDevices = Param{
		Name: "replicas", List: true,
		Label: "Replicas", Hint: "SERVICE=DEVICE for each mirrored disk that gets a replica on the new server, separated by spaces.",
		Flag: "replica", Usage: "`SERVICE=DEVICE` of a replica of a mirrored disk on the new host; repeatable",
	}
)

// memberCommands change the members and the CA of a shared cluster.
var memberCommands = []*Spec{
	{
		Words: "cluster enable", Request: &api.SharedChange{Do: api.SharedEnable},
		Help: Help{
			Short: "Make the servers share their configuration, members and CA",
			Long: `Creates the first revision of the shared history. Run it on the CA's host, after you have
set shared: true in srr.yaml of every member. Services stay in their local files until
srrctl config import shares them.

From then on, root on one server, or an administrator at a web console with edit: true,
is root on all servers.`,
			Example: "  srrctl cluster enable",
		},
		Forms: []Form{{
			Title: "Share the configuration", Submit: "Share it", Risky: true,
			Effect: "Creates the first revision of the shared history. Use the console of the CA's host, after you have set shared: true in srr.yaml of every member. From then on, root on one server is root on all servers.",
			Scope:  ForCluster, Offered: func(t *Target) bool { return !isShared(t) },
		}},
	},
	{
		Words: "node add", Request: &api.SharedChange{Do: api.SharedAddNode},
		Help: Help{
			Usage: "NAME=ADDRESS [--witness] [--router-id ID] [--replica SERVICE=DEVICE]",
			Short: "Add a server or witness",
			Long: `Adds a member, and prints the command that makes the new host join. That command contains
a single-use token. A new server gets all services that do not list their nodes.

A server with other ports than 8446 and 8444 is NAME=ADDRESS:PEER_PORT,VOTE_PORT. A
member with redundant links is NAME=ADDRESS+ADDRESS.`,
			Example: `  srrctl node add n4=10.0.0.4 --replica disk=/dev/vg0/web
  srrctl node add pi=10.0.0.9 --witness`,
		},
		Params: []Param{
			{Name: "name", Label: "Name", Required: true},
			{Name: "address", Label: "IP address", Required: true},
			{Name: "new", Arg: "NAME=ADDRESS", Derive: nameAndAddress},
			{
				Name: "witness", Kind: Switch, Label: "Witness: it votes, and runs no services",
				Flag: "witness", Usage: "the member only votes, and gets neither definitions nor the CA key",
			},
			routerID, replicaDevices,
		},
		Check: func(v Values) error { return checkPairs("n4=10.0.0.4", v.Get("new")) },
		Forms: []Form{{
			Title: "Add a member", Submit: "Add the member",
			Effect: "Creates a vacancy, and shows the command with which the new host joins.",
			Scope:  ForCluster, Offered: isShared,
		}},
	},
	{
		Words: "node address", Request: &api.SharedChange{Do: api.SharedAddressNode},
		Help: Help{
			Usage: "NAME=ADDRESS...",
			Short: "Change the addresses of members",
			Long: `Gives members other addresses. They keep their keys, ports, router IDs, votes and
replicas, and nothing restarts. A server that responds must already have its new address.

Named members that do not respond count as having moved, and need no --down. If the servers
cannot reach each other, give the same command on each of them, one after the other, and
restart srr-witness on a witness.`,
			Example: `  srrctl node address n2=192.0.2.12
  srrctl node address n1=10.1.0.1 n2=10.1.0.2 pi=10.1.0.9`,
		},
		Params: []Param{
			{Name: "name", Kind: Member, Subject: true, Required: true},
			{Name: "address", Label: "New IP address", Required: true},
			{Name: "addresses", List: true, Arg: "NAME=ADDRESS", Derive: nameAndAddress},
		},
		Check: func(v Values) error { return checkPairs("n2=192.0.2.12", v["addresses"]...) },
		Forms: []Form{{
			Title: "Change the address of", Submit: "Change the address", Risky: true,
			Effect: "The member keeps its keys, vote and replicas, and nothing restarts. Its host must already have the new address.",
			Button: "Change address", Scope: ForMember, Offered: always,
		}},
	},
	{
		Words: "node links", Request: &api.SharedChange{Do: api.SharedLinkNode},
		Help: Help{
			Usage: "NAME {ADDRESS... | --none}",
			Short: "Set the redundant links of a member",
			Long: `Sets the addresses at which a member is reached besides its first one, each in another
network. No service moves. srrctl doctor lists and tests the current links.`,
			Example: "  srrctl node links n1 198.51.100.1 203.0.113.1",
		},
		Params: []Param{
			{Name: "node", Kind: Member, Arg: "NAME", Subject: true},
			{Name: "links", List: true, Arg: "[ADDRESS]", Label: "All further addresses, separated by spaces", Current: currentLinks},
			{Name: "none", Kind: Switch, Label: "Remove all links", Flag: "none", Usage: "remove all links; the member keeps its first address"},
		},
		Check: func(v Values) error {
			if v.On("none") == v.Has("links") {
				return errors.New("want either addresses or --none; srrctl doctor lists the current links")
			}
			return nil
		},
		Forms: []Form{{
			Title: "Set the links of", Submit: "Set the links",
			Effect: "Sets the addresses at which the member is reached besides its first one, each in another network. No service moves.",
			Button: "Set links", Scope: ForMember, Offered: always,
		}},
	},
	{
		Words: "node replace", Request: &api.SharedChange{Do: api.SharedReplaceNode},
		Help: Help{
			Usage: "OLD [NEW=ADDRESS] [--router-id ID] [--replica SERVICE=DEVICE] [--keep-devices]",
			Short: "Replace a member with a new or reinstalled host",
			Long: `Passes the vote, the per-node values and the replicas of OLD to another host, and prints
the command that makes it join. Without NEW, the host keeps the name and address of OLD.

The command is refused if OLD does not respond and has the only up-to-date replica of a
disk, unless --keep-devices states that the reinstalled host still has it.`,
			Example: `  srrctl node replace n2 --down n2
  srrctl node replace n2 n4=10.0.0.4 --replica disk=/dev/sdb`,
		},
		Params: []Param{
			{Name: "node", Kind: Member, Arg: "OLD", Subject: true},
			{Name: "name", Label: "New name", Hint: "Leave the name and the address empty to keep both."},
			{Name: "address", Label: "New IP address"},
			{Name: "new", Arg: "[NEW=ADDRESS]", Derive: nameAndAddress},
			routerID, replicaDevices,
			{
				Name: "keep-devices", Kind: Switch, Label: "The reinstalled host still has the devices with its replicas",
				Flag: "keep-devices", Usage: "the reinstalled host still has the devices with its replicas",
			},
		},
		Check: func(v Values) error {
			if v.Get("new") == "" && v.Get("node") != "" {
				return nil
			}
			return checkPairs("n4=10.0.0.4", v.Get("new"))
		},
		Forms: []Form{{
			Title: "Replace", Submit: "Replace the member", Risky: true,
			Effect: "A new host inherits the member's vote, per-node values and replicas. The keys of the old host are revoked.",
			Scope:  ForMember, Offered: always,
		}},
	},
	{
		Words: "node remove", Request: &api.SharedChange{Do: api.SharedRemoveNode},
		Help: Help{
			Usage: "NAME [--compromised]",
			Short: "Remove a server or witness",
			Long: `Moves the member's services away, drops its replicas, passes its vote on, and revokes its
keys. The command is refused if the cluster would lose its quorum or the last good replica
of a disk. With the name of a storage witness, it dissolves the voters of two servers that
have no strict service.

A member stays until its services are served elsewhere, and strict services can do without
its vote. The command is refused if no standby passes the preflight. It exits with 5 if a
step cannot proceed, as when a service does not come up or another voter has failed. The
removal then continues after a repair, unless you cancel it with undrain.

With --compromised, the keys are revoked regardless, and the CA is replaced at once, so all
users need new certificates. If the intruder may have used the access to the other
servers, reinstall all of them and restore an earlier backup.`,
			Example: `  srrctl node remove n3
  srrctl node remove n3 --down n3`,
		},
		Params: []Param{
			{Name: "node", Kind: Member, Arg: "NAME", Subject: true},
			{
				Name: "compromised", Kind: Switch, Label: "It is compromised: revoke it at once, even if that loses the quorum or a replica, and rotate the CA",
				Flag: "compromised", Usage: "the host's keys may be stolen: revoke them at once, and replace the CA",
			},
		},
		Forms: []Form{{
			Title: "Remove", Submit: "Remove the member", Risky: true,
			Effect: "The member gives up its services, replicas and vote, and its keys are revoked.",
			Scope:  ForMember, Offered: always,
		}},
	},
	{
		Words: "ca rotate", Request: &api.SharedChange{Do: api.SharedRotateCA},
		Help: Help{
			Usage: "[--finish]",
			Short: "Replace the CA of a shared cluster",
			Long: `Creates a new CA, which issues all certificates from then on. The former CA is still
accepted, so that you can reissue the users' certificates and give them the new ca.crt.
With --finish, the former CA is no longer accepted. Unlike the other ca commands, this one
needs the daemon.`,
			Example: `  srrctl ca rotate
  srrctl ca rotate --finish`,
		},
		Params: []Param{{Name: "finish", Kind: Switch, Flag: "finish", Usage: "stop accepting the former CA"}},
		Forms: []Form{{
			Title: "Rotate the CA", Submit: "Create the new CA", Risky: true,
			Effect: "A new CA issues all certificates from now on. The former CA is still accepted, so that you can reissue the users' certificates.",
			Fixed:  map[string]string{"finish": ""},
			Scope:  ForCluster, Offered: func(t *Target) bool { return isShared(t) && !t.Snapshot.Shared.Rotating },
		}, {
			Title: "Finish the rotation", Submit: "Stop accepting the former CA", Risky: true,
			Effect: "The former CA is no longer accepted. Users whose certificates it has issued lose their access, and so may you.",
			Fixed:  map[string]string{"finish": "true"},
			Scope:  ForCluster, Offered: func(t *Target) bool { return isShared(t) && t.Snapshot.Shared.Rotating },
		}},
	},
}

// nameAndAddress joins two fields to NAME=ADDRESS.
func nameAndAddress(v Values) (string, error) {
	switch name, address := v.Get("name"), v.Get("address"); {
	case name != "" && address != "":
		return name + "=" + address, nil
	case name != "" || address != "":
		return "", errors.New("give both the name and the address, or neither")
	}
	return "", nil
}

func checkPairs(example string, pairs ...string) error {
	for _, pair := range pairs {
		name, address, _ := strings.Cut(pair, "=")
		if name == "" || address == "" {
			return fmt.Errorf("%q: want NAME=ADDRESS, such as %s", pair, example)
		}
	}
	return nil
}

func isShared(t *Target) bool { return t.Snapshot.Shared != nil }

func currentLinks(s *api.Snapshot, subject Values) []string {
	if m := s.Shared.Member(subject.Get("node")); m != nil {
		return m.Links
	}
	return nil
}
