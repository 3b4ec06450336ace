package pacemaker

import (
	"cmp"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"srr/internal/migrate"
)

const (
	maxNodes = 32
	maxRings = 8
)

// node is a full member of the cluster.
type node struct {
	migrate.Place
	uname      string // its name in Pacemaker
	id         string
	name       string
	addresses  []netip.Addr
	attributes values
}

var ringKey = regexp.MustCompile(`^ring[0-7]_addr$`)

// node finds a node by its name in Pacemaker, which ignores case.
func (c *cluster) node(uname string) *node {
	return find(c.nodes, func(n *node) bool { return strings.EqualFold(n.uname, uname) })
}

// host finds a node by a host name with or without its domain.
func (c *cluster) host(name string) *node {
	return cmp.Or(c.node(name), find(c.nodes, func(n *node) bool { return n.name == migrate.NodeName(name) }))
}

func find[T any](all []*T, match func(*T) bool) *T {
	if i := slices.IndexFunc(all, match); i >= 0 {
		return all[i]
	}
	return nil
}

func (c *cluster) addNode(at migrate.Place, uname string) (*node, error) {
	n := &node{Place: at, uname: uname, name: migrate.NodeName(uname)}
	switch {
	case len(c.nodes) == maxNodes:
		return nil, at.Errorf("more than %d nodes", maxNodes)
	case n.name == "":
		return nil, at.Errorf("a node has no usable name: %s", migrate.NameRule)
	case c.host(uname) != nil:
		return nil, at.Errorf("two nodes would be called %s: srrd uses a host name up to its first dot", n.name)
	case n.name != uname:
		c.Add(migrate.Changed, at, "node %s is called %s; change parameters of agents that list node names", clip(uname), n.name)
	}
	c.nodes = append(c.nodes, n)
	return n, nil
}

// readNodes takes the nodes from the CIB. A CIB that no cluster has run has none, and gets them from the other sources.
func (c *cluster) readNodes(peers []string) error {
	for _, e := range c.configuration.child("nodes").all("node") {
		if err := c.readNode(e); err != nil {
			return err
		}
	}
	unlisted := len(c.nodes) == 0
	for _, e := range c.corosync.child("nodelist").all("node") {
		if err := c.readRings(e, unlisted); err != nil {
			return err
		}
	}
	unlisted = len(c.nodes) == 0
	for _, peer := range peers {
		if err := c.readPeer(peer, unlisted); err != nil {
			return err
		}
	}
	var missing []string
	for _, n := range c.nodes {
		if len(n.addresses) == 0 {
			missing = append(missing, n.name+"=ADDRESS")
		}
	}
	if len(c.nodes) == 0 {
		missing = []string{"NAME=ADDRESS,..."}
	}
	if len(missing) > 0 {
		return c.configuration.Errorf("a CIB has no node addresses: give a corosync.conf that lists IP addresses, or add --peers %s", strings.Join(missing, ","))
	}
	return nil
}

func (c *cluster) readNode(e *element) error {
	if kind := e.attr("type"); kind != "" && kind != "member" && kind != "normal" {
		c.Add(migrate.LeftOut, e.Place, "node %s: srrd has no nodes of type %s", clip(e.attr("uname")), clip(kind))
		return nil
	}
	n, err := c.addNode(e.Place, e.attr("uname"))
	if err != nil {
		return err
	}
	n.id, n.attributes = e.attr("id"), c.unconditional(e.all("instance_attributes"))
	c.noteUnknown(e)
	for _, v := range n.attributes.sorted() {
		switch {
		case v.name == "standby" && isTrue(v.text):
			c.Add(migrate.LeftOut, v.Place, "%s is in standby, and will run services: use srrctl drain there", n.name)
		case v.name == "maintenance" && isTrue(v.text):
			c.Add(migrate.LeftOut, v.Place, "%s is in maintenance mode, and will run services: use srrctl maintenance on there", n.name)
		case v.name != "standby" && v.name != "maintenance":
			c.Add(migrate.LeftOut, v.Place, "attribute %s of node %s: agents do not see it; location rules are evaluated once, with its present value", clip(v.name), n.name)
		}
	}
	if u := e.child("utilization"); u != nil {
		c.Add(migrate.LeftOut, u.Place, "utilization of node %s: srrd does not place services by capacity", n.name)
	}
	return nil
}

func (c *cluster) readRings(e *element, add bool) (err error) {
	uname := cmp.Or(e.attr("name"), e.attr("ring0_addr"))
	n := cmp.Or(c.host(uname), find(c.nodes, func(n *node) bool { return n.id != "" && n.id == e.attr("nodeid") && e.attr("name") == "" }))
	if n == nil && !add {
		return e.Errorf("node %s is not in the CIB; use the files of one cluster", clip(uname))
	} else if n == nil {
		if n, err = c.addNode(e.Place, uname); err != nil {
			return err
		}
	}
	n.addresses = nil
	for ring := range maxRings {
		key := fmt.Sprintf("ring%d_addr", ring)
		if a, err := netip.ParseAddr(e.attr(key)); err == nil {
			n.addresses = append(n.addresses, a)
		} else if e.attr(key) != "" {
			c.Add(migrate.LeftOut, e.Place, "%s of %s is a host name, and srrd needs addresses: --peers %s=ADDRESS+ADDRESS sets them", key, n.name, n.name)
		}
	}
	return nil
}

func (c *cluster) readPeer(peer string, add bool) (err error) {
	at := migrate.Place{File: "--peers"}
	name, addresses, _ := strings.Cut(peer, "=")
	n := c.host(name)
	if n == nil && !add {
		return at.Errorf("%s is not a node of the cluster, which has %s", clip(name), list(names(c.nodes)))
	} else if n == nil {
		if n, err = c.addNode(at, name); err != nil {
			return err
		}
	}
	n.addresses = nil
	for text := range strings.SplitSeq(addresses, "+") {
		a, err := netip.ParseAddr(text)
		if err != nil {
			return at.Errorf("%s: write NAME=ADDRESS, with an IP address", clip(peer))
		}
		n.addresses = append(n.addresses, a)
	}
	return nil
}

func names(nodes []*node) (all []string) {
	for _, n := range nodes {
		all = append(all, n.name)
	}
	return all
}

func (n *node) addressTexts() (all []string) {
	for _, a := range n.addresses {
		all = append(all, a.String())
	}
	return all
}
