package lab

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"
)

// routingState dumps the neighbors and routes of all routers, to diagnose a missing route. CI keeps no log files, so
// a router with an incomplete OSPF adjacency also shows its interfaces, its database and the end of its log.
func (l *Lab) routingState() string {
	var b strings.Builder
	for i := range l.topo.Nodes {
		n := &l.topo.Nodes[i]
		if n.Kind == Voter || n.Kind == Guest || l.Off(n.Name) {
			continue
		}
		if l.topo.BGP {
			b.WriteString(l.show(n, "show bgp summary", "show ip route bgp"))
			continue
		}
		state := l.show(n, "show ip ospf neighbor", "show ip route ospf")
		b.WriteString(state)
		if pending.MatchString(state) {
			b.WriteString(l.show(n, "show ip ospf interface", "show ip ospf database", "show ip ospf database router self-originate"))
			b.WriteString(l.ospfdLogTail(n))
		}
	}
	return b.String()
}

// show returns the output of vtysh commands, or their error, under the name of the node.
func (l *Lab) show(n *Node, commands ...string) string {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	out, err := l.Vtysh(ctx, n.Name, commands...)
	if err != nil {
		out = err.Error() + "\n" + out
	}
	return fmt.Sprintf("%s:\n%s\n", n.Name, strings.TrimSpace(out))
}

// ospfdLogTail returns the last lines of ospfd's log, without the debug messages of its API server.
func (l *Lab) ospfdLogTail(n *Node) string {
	const keep = 15
	text, err := os.ReadFile(l.Path(n.Name, "log", "ospfd.log"))
	if err != nil {
		return fmt.Sprintln(err)
	}
	lines := slices.DeleteFunc(slices.Collect(strings.Lines(string(text))), func(line string) bool {
		return strings.Contains(line, "apiserver")
	})
	return strings.Join(lines[max(len(lines)-keep, 0):], "")
}
