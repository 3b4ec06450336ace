package lab

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// Guests is a router with three networks, a machine with a kernel of its own in each, and the
// client. Package guest switches these machines on.
func Guests() Topology {
	t := Topology{Name: "guests", LANs: []LAN{{Name: "A"}, {Name: "B"}, {Name: "D"}, {Name: "C"}}}
	add := func(name string, kind Kind, id string, links ...Link) {
		t.Nodes = append(t.Nodes, Node{Name: name, Kind: kind, RouterID: netip.MustParseAddr(id), Links: links})
	}
	add("r1", Router, "10.0.0.251",
		link("lana", "A", "10.71.1", 251, 10, 255), link("lanb", "B", "10.71.2", 251, 10, 255),
		link("land", "D", "10.71.3", 251, 10, 255), link("client", "C", "10.71.9", 251, 10, 255))
	add("n1", Guest, "10.0.0.1", link("eth0", "A", "10.71.1", 1, 10, 0))
	add("n2", Guest, "10.0.0.2", link("eth0", "B", "10.71.2", 2, 10, 0))
	add("n3", Guest, "10.0.0.3", link("eth0", "D", "10.71.3", 3, 10, 0))
	add("cl", Client, "10.0.0.10", link("eth0", "C", "10.71.9", 10, 10, 0))
	return t
}

// OneGuest is Guests with n2 and n3 as namespaces, which takes much less CPU time.
func OneGuest() Topology { return withGuests("guest", "n1") }

// TwoGuests is Guests with n3 as a namespace.
func TwoGuests() Topology { return withGuests("pair", "n1", "n2") }

func withGuests(name string, guests ...string) Topology {
	t := Guests()
	t.Name = name
	for i := range t.Nodes {
		if !slices.Contains(guests, t.Nodes[i].Name) && t.Nodes[i].Kind == Guest {
			t.Nodes[i].Kind = Host
		}
	}
	return t
}

// buildGuest gives a guest its files and a port of its switch, a tap with the port's name.
func (l *Lab) buildGuest(n *Node) error {
	for _, dir := range []string{"etc/frr", "log", "run/srr"} {
		if err := os.MkdirAll(l.Path(n.Name, dir), 0o755); err != nil {
			return fmt.Errorf("make directory of %s: %w", n.Name, err)
		}
	}
	link := &n.Links[0]
	err := InNamespace(namespacePath(l.switchName(link.LAN)), func() error {
		br, err := netlink.LinkByName("lan")
		if err != nil {
			return err
		}
		tap := &netlink.Tuntap{
			LinkAttrs: netlink.LinkAttrs{Name: portName(n, link)}, Mode: netlink.TUNTAP_MODE_TAP, Flags: netlink.TUNTAP_NO_PI | unix.IFF_TAP,
		}
		if err := netlink.LinkAdd(tap); err != nil {
			return fmt.Errorf("add tap: %w", err)
		}
		return errors.Join(netlink.LinkSetMaster(tap, br), netlink.LinkSetUp(tap))
	})
	if err != nil {
		return fmt.Errorf("attach %s to %s: %w", n.Name, link.LAN, err)
	}
	if err := l.makeGroup(n.Name); err != nil || l.topo.Plain {
		return err
	}
	return l.writeFRRConfig(n)
}

// StartGuest starts the emulator of a guest in the namespace of its tap. PowerOff kills it.
func (l *Lab) StartGuest(node string, argv ...string) (Process, error) {
	n, err := l.topo.Node(node)
	if err != nil {
		return Process{}, err
	}
	if n.Kind != Guest || !l.Off(node) {
		return Process{}, fmt.Errorf("power on %s: it is no guest, or has power", node)
	}
	cmd, err := l.command(node, "qemu", argv)
	if err != nil {
		return Process{}, err
	}
	// The switch enables the port by itself when a process opens the tap.
	err = InNamespace(namespacePath(l.switchName(n.Links[0].LAN)), func() error { return l.launch(cmd, node, node+"/qemu") })
	if err != nil {
		return Process{}, err
	}
	p, _ := l.process(node + "/qemu")
	return p, l.update(func(st *State) { delete(st.Off, node) })
}
