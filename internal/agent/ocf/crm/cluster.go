package crm

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"srr/internal/agent"
)

// Cluster is an action's view of one resource on all nodes.
type Cluster struct {
	Resource   string
	Self       string
	Nodes      []Node // by name
	Attributes Attributes
}

// Node is a node that has or had the resource.
type Node struct {
	Name     string
	Online   bool
	Promoted bool
	Ready    bool  // it runs unpromoted, and has not failed
	Life     int64 // incarnation, see Attributes; 0: offline
	Term     int64 // see Attributes
}

// Join merges this node's attributes with those of its peers. A peer whose attributes cannot be decoded is treated as
// offline.
func Join(resource string, own Attributes, self Node, peers []agent.Peer) *Cluster {
	own.Life = max(own.Life, 1) // also for an instance that was started before srrd
	self.Life, self.Term, own.All = own.Life, own.Term, slices.Clone(own.All)
	c := &Cluster{Resource: resource, Self: self.Name, Nodes: []Node{self}, Attributes: own}
	for _, p := range peers {
		theirs, err := Decode(p.Attributes)
		for _, a := range theirs.All {
			c.Attributes.merge(a)
		}
		if p.Online && err == nil {
			c.add(Node{Name: p.Node, Online: true, Promoted: p.Holds, Ready: p.Ready, Life: theirs.Life, Term: theirs.Term})
		} else {
			c.add(Node{Name: p.Node, Term: theirs.Term})
		}
	}
	for _, a := range c.Attributes.All { // an agent must be able to record that an absent node falls behind
		c.add(Node{Name: a.Node})
	}
	c.Attributes.All = slices.DeleteFunc(c.Attributes.All, func(a Attribute) bool { return a.Life != 0 && a.Life != c.node(a.Node).Life })
	slices.SortFunc(c.Nodes, func(a, b Node) int { return strings.Compare(a.Name, b.Name) })
	return c
}

// NewLife starts a new incarnation, which expires this node's attributes with lifetime "reboot".
func (c *Cluster) NewLife(now time.Time) {
	c.Attributes.Life = max(now.UnixMilli(), c.Attributes.Life+1)
	c.Attributes.All = slices.DeleteFunc(c.Attributes.All, func(a Attribute) bool { return a.Node == c.Self && a.Life != 0 })
	for i := range c.Nodes {
		if c.Nodes[i].Name == c.Self {
			c.Nodes[i].Life = c.Attributes.Life
		}
	}
}

func (c *Cluster) add(n Node) {
	if validName.MatchString(n.Name) && c.node(n.Name).Name == "" {
		c.Nodes = append(c.Nodes, n)
	}
}

// node is the zero value if there is none of that name.
func (c *Cluster) node(name string) Node {
	if i := slices.IndexFunc(c.Nodes, func(n Node) bool { return strings.EqualFold(n.Name, name) }); i >= 0 {
		return c.Nodes[i]
	}
	return Node{}
}

// Names returns the names of the matching nodes.
func (c *Cluster) Names(fits func(Node) bool) (names []string) {
	for _, n := range c.Nodes {
		if fits(n) {
			names = append(names, n.Name)
		}
	}
	return names
}

func scoreName(resource string) string { return "master-" + resource }

// score returns the promotion score of a node. A negative score forbids promotion.
func (c *Cluster) score(n Node) (score int, text string) {
	text = c.Attributes.get(Attribute{Node: n.Name, Name: scoreName(c.Resource), Life: n.Life})
	if text == "" {
		text = c.Attributes.get(Attribute{Node: n.Name, Name: scoreName(c.Resource)})
	}
	if strings.TrimPrefix(text, "+") == "INFINITY" {
		return math.MaxInt, text
	}
	score, err := strconv.Atoi(text)
	if err != nil {
		return -1, text
	}
	return score, text
}

// Barred returns why this node must not be promoted, regardless of the others; empty: it may be.
func (c *Cluster) Barred() string {
	switch own, text := c.score(c.node(c.Self)); {
	case text == "":
		return "its agent has set no promotion score"
	case own < 0:
		return "its promotion score is " + text
	}
	return ""
}

// WhyNot returns why this node is not the next to be promoted; empty: it has the highest score, possibly tied.
func (c *Cluster) WhyNot() string {
	if why := c.Barred(); why != "" {
		return why
	}
	own, text := c.score(c.node(c.Self))
	for _, n := range c.Nodes {
		if theirs, better := c.score(n); n.Ready && theirs > own {
			return fmt.Sprintf("its promotion score is %s, that of %s is %s", text, n.Name, better)
		}
	}
	return ""
}

// Table lists the attributes for display.
func (c *Cluster) Table() string {
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 8, 2, ' ', 0)
	fmt.Fprintln(w, "NODE\tATTRIBUTE\tVALUE")
	for _, a := range c.Attributes.All {
		if a.Value != "" {
			fmt.Fprintf(w, "%s\t%s\t%s\n", a.Node, a.Name, a.Value)
		}
	}
	_ = w.Flush() // writing to a builder cannot fail
	return b.String()
}
