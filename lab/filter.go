package lab

import (
	"bytes"
	"errors"
	"fmt"
	"os/exec"
)

// Filter drops a percentage of the frames on a link of a node in one direction, ARP included; 0 removes the filter.
// Hook: ingress or egress (Linux 5.16).
func (l *Lab) Filter(node, name, hook string, percent int) error {
	n, err := l.topo.Node(node)
	if err != nil {
		return err
	}
	if _, err := n.Link(name); err != nil {
		return err
	}
	table := "netdev lab-" + hook + "-" + name
	rules := "delete table " + table
	if percent > 0 {
		match := ""
		if percent < 100 {
			match = fmt.Sprintf("numgen random mod 100 < %d ", percent)
		}
		rules = fmt.Sprintf("table %s { chain lost { type filter hook %s device %q priority 0; %sdrop; }; }", table, hook, name, match)
	}
	if err := l.nft(node, rules); err != nil {
		return fmt.Errorf("filter %s of %s: %w", name, node, err)
	}
	return nil
}

// Between starts or stops dropping, on all routers, the packets from one node to another. The reverse direction passes.
func (l *Lab) Between(from, to string, drop bool) error {
	sender, err := l.topo.Node(from)
	if err != nil {
		return err
	}
	receiver, err := l.topo.Node(to)
	if err != nil {
		return err
	}
	table := fmt.Sprintf("table ip lab-%s-%s", from, to)
	rules := "delete " + table
	if drop {
		rules = fmt.Sprintf("%s { chain lost { type filter hook forward priority 0; ip saddr {%s} ip daddr {%s} drop; }; }", table, sender.addresses(), receiver.addresses())
	}
	for _, router := range l.topo.Routers() {
		if err := l.nft(router.Name, rules); err != nil {
			return fmt.Errorf("drop packets from %s to %s: %w", from, to, err)
		}
	}
	return nil
}

// DropMulticast makes the switch of a LAN start or stop dropping all multicast except broadcast.
func (l *Lab) DropMulticast(lan string, drop bool) error {
	rules := "delete table netdev lab-multicast"
	if drop {
		rules = "table netdev lab-multicast {"
		for _, end := range l.ends(lan) {
			rules += fmt.Sprintf(` chain %s { type filter hook ingress device %q priority 0; ether daddr != ff:ff:ff:ff:ff:ff ether daddr & 1:0:0:0:0:0 == 1:0:0:0:0:0 drop; };`,
				end.node.Name+end.link.Name, portName(end.node, end.link))
		}
		rules += " }"
	}
	return nftIn(namespacePath(l.switchName(lan)), rules)
}

// nft changes the packet filter of a node.
func (l *Lab) nft(node, rules string) error { return nftIn(l.NodeNamespace(node), rules) }

func nftIn(namespace, rules string) error {
	return InNamespace(namespace, func() error {
		out, err := exec.Command("nft", rules).CombinedOutput()
		if exit := (*exec.ExitError)(nil); errors.As(err, &exit) {
			return fmt.Errorf("%w: %s", err, bytes.TrimSpace(out))
		}
		return err
	})
}
