package keepalived

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	"srr/internal/migrate"
)

// Source is the keepalived.conf of one node.
type Source struct {
	// Name is the node's name, also for lines that begin with @. If it is empty, the node is named after its router_id,
	// or else its file.
	Name string
	Path string
}

// ParseSource reads FILE or NAME=FILE. A file with = in its name is written ./FILE.
func ParseSource(argument string) Source {
	if name, path, ok := strings.Cut(argument, "="); ok && !strings.Contains(name, "/") {
		return Source{name, path}
	}
	return Source{Path: argument}
}

// Options of Import.
type Options struct {
	Cluster string
	Sources []Source
	// Peers are NAME=ADDRESS[+ADDRESS…]. They come before the addresses in the files, and may name nodes without a file.
	Peers []string
}

// Result is an import that is not written yet.
type Result struct {
	Nodes []Node
	Peers []Peer
	Notes []Note
}

// Node is the output for one node.
type Node struct {
	Name     string
	From     string // path of its keepalived.conf
	Services []string
	Files    []File
}

// File is a file for /etc/srr of its node, named relative to that directory.
type File = migrate.File

// Peer is a node with the address at which the others reach it.
type Peer struct {
	Name    string
	Address netip.Addr
	Links   []netip.Addr // its addresses in the other networks
}

// addresses returns all addresses of the node as text.
func (p *Peer) addresses() []string {
	texts := []string{p.Address.String()}
	for _, a := range p.Links {
		texts = append(texts, a.String())
	}
	return texts
}

func (p *Peer) has(a netip.Addr) bool { return p.Address == a || slices.Contains(p.Links, a) }

// Import translates the files of the nodes of one cluster. An input error with a known location is an *Error.
func Import(files Files, o Options) (*Result, error) {
	switch {
	case !migrate.ValidName.MatchString(o.Cluster):
		return nil, fmt.Errorf("--cluster %q: %s", o.Cluster, migrate.NameRule)
	case len(o.Sources) == 0 || len(o.Sources) > maxPeers:
		return nil, fmt.Errorf("give one file for each node, at most %d", maxPeers)
	}
	c := &cluster{notes: new(notes), disk: files, name: o.Cluster, names: migrate.Namer{}}
	for _, s := range o.Sources {
		statements, said, err := Read(files, s.Path, s.Name)
		if err != nil {
			return nil, err
		}
		*c.notes = append(*c.notes, said...)
		n := &node{notes: c.notes, file: s.Path, name: migrate.NodeName(s.Name), probes: map[string]*probe{}}
		if err := n.parse(statements); err != nil {
			return nil, err
		}
		c.nodes = append(c.nodes, n)
	}
	if err := c.nameNodes(); err != nil {
		return nil, err
	}
	c.match()
	if err := c.findPeers(o.Peers); err != nil {
		return nil, err
	}
	if err := c.plan(); err != nil {
		return nil, err
	}
	r := &Result{Peers: c.peers}
	for _, n := range c.nodes {
		r.Nodes = append(r.Nodes, c.files(n))
	}
	r.Notes = c.Sorted()
	return r, nil
}

// nameNodes names the nodes, skipping a candidate name that two nodes share: many files have the router_id of the
// example that they were copied from.
func (c *cluster) nameNodes() error {
	for _, propose := range []func(*node) string{
		func(n *node) string { return migrate.NodeName(n.routerID) },
		func(n *node) string {
			return migrate.AsName(strings.NewReplacer("keepalived", "", ".conf", "").Replace(filepath.Base(n.file)))
		},
		func(n *node) string {
			return migrate.NodeName(filepath.Base(strings.TrimSuffix(filepath.Dir(n.file), "keepalived")))
		},
	} {
		names, uses := make([]string, len(c.nodes)), map[string]int{}
		for i, n := range c.nodes {
			names[i] = cmp.Or(n.name, propose(n))
			uses[names[i]]++
		}
		for i, n := range c.nodes {
			if uses[names[i]] == 1 && names[i] != "etc" {
				n.name = names[i]
			}
		}
	}
	for i, n := range c.nodes {
		if n.name == "" {
			return Place{File: n.file}.Errorf("the node's name cannot be derived: give it as NAME=%s", n.file)
		}
		if slices.ContainsFunc(c.nodes[:i], func(o *node) bool { return o.name == n.name }) {
			return errors.New("two nodes are called " + n.name)
		}
	}
	return nil
}
