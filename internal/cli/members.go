package cli

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"srr/internal/api"
)

func (a *app) node() *cobra.Command {
	return a.parent(&cobra.Command{
		Use: "node COMMAND", Short: "Add, replace or remove a member of a shared cluster",
		Long: `Changes the servers and witnesses of a shared cluster, from any server. Voters and
replicas follow; srrctl status shows the remaining steps. Confirmation, --down and exit
codes are those of the config commands. srrctl nodes lists the nodes.`,
		Example: `  srrctl node add n4=10.0.0.4
  srrctl node replace n2
  srrctl node remove n3`,
	}, a.nodeAdd(), a.nodeReplace(), a.nodeRemove(), a.nodeAddress(), a.nodeLinks())
}

// admitting is changing for a command that admits a host. fill takes the arguments.
func (a *app) admitting(cmd *cobra.Command, c *api.SharedChange, fill func(given []string)) *cobra.Command {
	cmd.Flags().StringVar(&c.RouterID, "router-id", "", "in a cluster with OSPF, the router `ID` of the new host's ospfd (default: its IPv4 address)")
	replicas := cmd.Flags().StringArray("replica", nil, "`SERVICE=DEVICE` of a replica of a mirrored disk on the new host; repeatable")
	return a.changing(cmd, c, func(given []string) error {
		fill(given)
		if name, address, _ := strings.Cut(c.New, "="); (c.New != "" || c.Node == "") && (name == "" || address == "") {
			return a.usage(fmt.Errorf("%q: want NAME=ADDRESS, such as n4=10.0.0.4", c.New))
		}
		c.Replicas = map[string]string{}
		for _, replica := range *replicas {
			name, device, _ := strings.Cut(replica, "=")
			if name == "" || device == "" || c.Replicas[name] != "" {
				return a.usage(fmt.Errorf("--replica %q: want SERVICE=DEVICE, once for each service", replica))
			}
			c.Replicas[name] = device
		}
		return nil
	})
}

func (a *app) nodeAdd() *cobra.Command {
	c := &api.SharedChange{Do: api.SharedAddNode}
	cmd := &cobra.Command{
		Use: "add NAME=ADDRESS [--witness] [--router-id ID] [--replica SERVICE=DEVICE]", Short: "Add a server or witness",
		Long: `Adds a member, and prints the command that makes the new host join. That command contains
a single-use token. A new server gets all services that do not list their nodes.

A server with other ports than 8446 and 8444 is NAME=ADDRESS:PEER_PORT,VOTE_PORT. A
member with redundant links is NAME=ADDRESS+ADDRESS.`,
		Example: `  srrctl node add n4=10.0.0.4 --replica disk=/dev/vg0/web
  srrctl node add pi=10.0.0.9 --witness`,
		Args: args("NAME=ADDRESS"),
	}
	cmd.Flags().BoolVar(&c.Witness, "witness", false, "the member only votes, and gets neither definitions nor the CA key")
	return a.admitting(cmd, c, func(given []string) { c.New = given[0] })
}

func (a *app) nodeReplace() *cobra.Command {
	c := &api.SharedChange{Do: api.SharedReplaceNode}
	cmd := &cobra.Command{
		Use: "replace OLD [NEW=ADDRESS] [--router-id ID] [--replica SERVICE=DEVICE] [--keep-devices]", Short: "Replace a member with a new or reinstalled host",
		Long: `Passes the vote, the per-node values and the replicas of OLD to another host, and prints
the command that makes it join. Without NEW, the host keeps the name and address of OLD.

The command is refused if OLD does not respond and has the only up-to-date replica of a
disk, unless --keep-devices states that the reinstalled host still has it.`,
		Example: `  srrctl node replace n2 --down n2
  srrctl node replace n2 n4=10.0.0.4 --replica disk=/dev/sdb`,
		Args: args("OLD", "[NEW=ADDRESS]"), ValidArgsFunction: upTo(1, a.completeMembers),
	}
	cmd.Flags().BoolVar(&c.KeepDevices, "keep-devices", false, "the reinstalled host still has the devices with its replicas")
	return a.admitting(cmd, c, func(given []string) { c.Node, c.New = given[0], append(given, "")[1] })
}

func (a *app) nodeAddress() *cobra.Command {
	c := &api.SharedChange{Do: api.SharedAddressNode}
	return a.changing(&cobra.Command{
		Use: "address NAME=ADDRESS...", Short: "Change the addresses of members",
		Long: `Gives members other addresses. They keep their keys, ports, router IDs, votes and
replicas, and nothing restarts. A server that responds must already have its new address.

Named members that do not respond count as having moved, and need no --down. If the servers
cannot reach each other, give the same command on each of them, one after the other, and
restart srr-witness on a witness.`,
		Example: `  srrctl node address n2=192.0.2.12
  srrctl node address n1=10.1.0.1 n2=10.1.0.2 pi=10.1.0.9`,
		Args: atLeastOne("NAME=ADDRESS"),
	}, c, func(given []string) error {
		for _, word := range given {
			if name, address, _ := strings.Cut(word, "="); name == "" || address == "" {
				return a.usage(fmt.Errorf("%q: want NAME=ADDRESS, such as n2=192.0.2.12", word))
			}
		}
		c.Addresses = given
		return nil
	})
}

func (a *app) nodeLinks() *cobra.Command {
	c := &api.SharedChange{Do: api.SharedLinkNode}
	cmd := &cobra.Command{
		Use: "links NAME {ADDRESS... | --none}", Short: "Set the redundant links of a member",
		Long: `Sets the addresses at which a member is reached besides its first one, each in another
network. No service moves. srrctl doctor lists and tests the current links.`,
		Example: `  srrctl node links n1 198.51.100.1 203.0.113.1`,
		Args:    args("NAME", "[ADDRESS...]"), ValidArgsFunction: upTo(1, a.completeMembers),
	}
	none := cmd.Flags().Bool("none", false, "remove all links; the member keeps its first address")
	return a.changing(cmd, c, func(given []string) error {
		c.Node, c.Links = given[0], given[1:]
		if *none == (len(c.Links) > 0) {
			return a.usage(errors.New("want either addresses or --none; srrctl doctor lists the current links"))
		}
		return nil
	})
}

func (a *app) nodeRemove() *cobra.Command {
	c := &api.SharedChange{Do: api.SharedRemoveNode}
	cmd := &cobra.Command{
		Use: "remove NAME [--compromised]", Short: "Remove a server or witness",
		Long: `Moves the member's services away, drops its replicas, passes its vote on, and revokes its
keys. The command is refused if the cluster would lose its quorum or the last good replica
of a disk.

With --compromised, the keys are revoked regardless, and the CA is replaced at once, so all
users need new certificates. If the intruder may have used the access to the other
servers, reinstall all of them and restore an earlier backup.`,
		Example: `  srrctl node remove n3
  srrctl node remove n3 --down n3`,
		Args: args("NAME"), ValidArgsFunction: upTo(1, a.completeMembers),
	}
	cmd.Flags().BoolVar(&c.Compromised, "compromised", false, "the host's keys may be stolen: revoke them at once, and replace the CA")
	return a.changing(cmd, c, func(given []string) error {
		c.Node = given[0]
		return nil
	})
}
