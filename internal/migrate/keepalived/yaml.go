package keepalived

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"srr/internal/config/sketch"
	"srr/internal/migrate"
)

// Every text of a keepalived.conf that comes into the YAML goes through sketch.List or
// sketch.Name, which quote it, or through migrate.Printable if it is in a comment.

// servicesFile is separate from srr.yaml, so that the nodes can form a cluster, which needs a running srrd, while
// keepalived still has the addresses.
const servicesFile = "conf.d/imported.yaml"

// files generates the files of one node.
func (c *cluster) files(n *node) Node {
	out := Node{Name: n.name, From: n.file}
	var b strings.Builder
	fmt.Fprintf(&b, "# Imported from %s.\n", clip(n.file))
	fmt.Fprintf(&b, "cluster: %s\nnode:\n  name: %s\n", sketch.Name(c.name), sketch.Name(n.name))
	fmt.Fprintf(&b, "  heartbeat: %s # as advert_int; a node is lost after three, and the default is 250ms\npeers:\n", c.heartbeat())
	for _, p := range c.peers {
		addresses := sketch.Scalar(p.Address.String())
		if len(p.Links) > 0 {
			addresses = sketch.List(p.addresses())
		}
		fmt.Fprintf(&b, "  %s: %s\n", sketch.Name(p.Name), addresses)
	}
	out.Files = append(out.Files, File{Name: "srr.yaml", Text: b.String()})
	b.Reset()
	fmt.Fprintf(&b, "# Imported from %s.\n", clip(n.file))
	heading := "groups:\n"
	for _, u := range c.units() {
		if p, here := u.preference[n]; here && u.group != "" {
			fmt.Fprintf(&b, "%s  %s: {preference: %d}\n", heading, sketch.Name(u.group), p)
			heading = ""
		}
	}
	heading = "services:\n"
	for _, s := range c.services {
		if s.on[n] == nil {
			continue
		}
		b.WriteString(heading)
		heading = ""
		c.service(&b, &out, n, s)
	}
	out.Files = slices.Insert(out.Files, 1, File{Name: servicesFile, Text: b.String()})
	return out
}

// clip keeps a path in a comment far below the longest line that srrd reads.
func clip(path string) string { return migrate.Printable(path[max(0, len(path)-200):]) }

// heartbeat returns the shortest advert_int rather than srrd's default, since a longer interval was probably chosen on
// purpose.
func (c *cluster) heartbeat() time.Duration {
	shortest := time.Duration(1<<63 - 1)
	var at Place
	for _, n := range c.nodes {
		for _, i := range n.instances {
			if i.advert < shortest {
				shortest, at = i.advert, i.Place
			}
		}
	}
	beat := migrate.Within(c.notes, at, "advert_int", shortest, [2]time.Duration{10 * time.Millisecond, 10 * time.Second})
	for _, n := range c.nodes {
		for _, i := range n.instances {
			if i.advert != shortest {
				c.Add(Changed, i.Place, "advert_int %s: a node has one heartbeat for all services, here %s", i.advert, beat)
			}
		}
	}
	return beat
}

func (c *cluster) service(b *strings.Builder, out *Node, n *node, s *service) {
	i := s.on[n]
	for k, name := range s.names {
		var addresses []string
		for _, a := range i.addresses[min(k*maxAddresses, len(i.addresses)):min((k+1)*maxAddresses, len(i.addresses))] {
			addresses = append(addresses, a.String())
		}
		if k > 0 && len(addresses) == 0 {
			return
		}
		out.Services = append(out.Services, name)
		fmt.Fprintf(b, "  # %s\n  %s:\n", label("vrrp_instance", i.name), sketch.Name(name))
		if len(addresses) > 0 {
			fmt.Fprintf(b, "    addresses: %s\n", sketch.List(addresses))
		}
		if every := n.refreshOf(i); every > 0 && len(addresses) > 0 {
			fmt.Fprintf(b, "    announce-every: %s\n", every)
		}
		if s.unit.group != "" {
			fmt.Fprintf(b, "    group: %s\n", sketch.Name(s.unit.group))
		} else {
			fmt.Fprintf(b, "    preference: %d\n", s.unit.preference[n])
		}
		if k == 0 {
			if s.unit.nopreempt[n] != nil {
				b.WriteString("    failback-delay: never\n")
			} else if i.delay > 0 {
				fmt.Fprintf(b, "    failback-delay: %s\n", i.delay)
			}
			c.routes(b, i)
			out.Files = append(out.Files, c.programs(b, n, s)...)
		}
	}
}

func (c *cluster) routes(b *strings.Builder, i *instance) {
	heading := "    routes:\n"
	for _, r := range i.routes {
		if len(i.addresses) == 0 {
			c.Add(LeftOut, r.Place, "the route belongs to an instance without an address, so %s", byHooks)
			continue
		}
		fmt.Fprintf(b, "%s      - %s\n", heading, r)
		heading = ""
	}
}
