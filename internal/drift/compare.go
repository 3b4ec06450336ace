package drift

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
)

// The kinds of findings.
const (
	Content    = "content"
	Attributes = "attributes"
	Missing    = "missing"
	Unchecked  = "unchecked"
)

// Finding is a difference, or something that could not be compared. It has no secrets. See api.DriftFinding.
type Finding struct {
	Kind  string
	Path  string
	Nodes []string
	Newer string
	Text  string
}

// Manifests are those of one service, by node.
type Manifests map[string]*Manifest

// IsDeclared reports whether the service has the key files on any node.
func (ms Manifests) IsDeclared() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(ms)), (*Manifest).IsDeclared)
}

// Compare returns the differences by path, and then what could not be compared. A path is compared only among the nodes
// that have examined it, so a definition that has not reached all of them causes no finding.
func Compare(ms Manifests) []Finding {
	if len(ms) < 2 {
		return nil
	}
	c := comparison{of: ms, nodes: slices.Sorted(maps.Keys(ms)), dropIns: map[string]bool{}}
	names := map[string]bool{}
	for _, m := range ms {
		for name := range m.Entries {
			names[name] = true
		}
		for _, name := range m.DropIns {
			c.dropIns[name] = true
		}
	}
	c.names = slices.Sorted(maps.Keys(names))
	var differences []Finding
	unchecked := c.faults("", "the files are", func(node string) string { return ms[node].Fault })
	for _, name := range c.names {
		differences = append(differences, c.differences(name)...)
		fault := func(node string) string { return ms[node].Entries[name].Fault }
		unchecked = append(unchecked, c.faults(name, name+" is", fault)...)
	}
	return slices.Concat(differences, unchecked, c.unmatched())
}

type comparison struct {
	of      Manifests
	nodes   []string // sorted
	names   []string // of the entries of all nodes, sorted
	dropIns map[string]bool
}

// presence returns the nodes that have a path, and those that are known to lack it.
func (c *comparison) presence(name string) (have, lack []string) {
	for _, node := range c.nodes {
		m := c.of[node]
		e, exists := m.Entries[name]
		switch {
		case exists && e.Type != Skipped:
			have = append(have, node)
		case m.omits(name):
		case c.dropIns[name], Covers(m.Include, name), Covers(m.Implied, name):
			lack = append(lack, node)
		}
	}
	return have, lack
}

func (c *comparison) differences(name string) (all []Finding) {
	have, lack := c.presence(name)
	if len(have) == 0 {
		return nil
	}
	if len(lack) > 0 && !c.lackDirectory(lack, path.Dir(name)) {
		text := fmt.Sprintf("%s exists on %s, but not on %s", name, list(have), list(lack))
		all = append(all, Finding{Kind: Missing, Path: name, Nodes: lack, Text: text})
	}
	entry := func(node string) Entry { return c.of[node].Entries[name] }
	if types := contrast(have, func(node string) string { return typeNames[entry(node).Type] }); types != "" {
		return append(all, Finding{Kind: Attributes, Path: name, Nodes: have, Text: name + " is " + types})
	}
	if versions := groupBy(have, func(node string) string { return entry(node).Digest }); len(versions) > 1 {
		return append(all, contentFinding(name, versions, entry))
	}
	if attributes := contrast(have, func(node string) string { return entry(node).Attributes }); attributes != "" {
		return append(all, Finding{Kind: Attributes, Path: name, Nodes: have, Text: name + " has " + attributes})
	}
	return all
}

var typeNames = map[Type]string{File: "a file", Directory: "a directory", Link: "a link that cannot be followed"}

// contrast says which nodes have which value; "" if all that have one have the same.
func contrast(nodes []string, value func(node string) string) string {
	var parts []string
	for _, group := range groupBy(nodes, value) {
		if v := value(group[0]); v != "" {
			parts = append(parts, v+" on "+list(group))
		}
	}
	if len(parts) < 2 {
		return ""
	}
	return strings.Join(parts, ", but ")
}

// lackDirectory reports whether a directory is missing on just these nodes. That finding stands for its files.
func (c *comparison) lackDirectory(nodes []string, dir string) bool {
	have, lack := c.presence(dir)
	return len(have) > 0 && slices.Equal(lack, nodes)
}

// contentFinding describes the versions of a file, each given by its nodes. A version dates from its oldest copy.
func contentFinding(name string, versions [][]string, entry func(node string) Entry) Finding {
	f := Finding{Kind: Content, Path: name, Nodes: slices.Sorted(slices.Values(slices.Concat(versions...)))}
	var parts []string
	var dates []int64
	for _, nodes := range versions {
		date := entry(nodes[0]).Modified
		for _, node := range nodes {
			date = min(date, entry(node).Modified)
		}
		dates = append(dates, date)
		parts = append(parts, strings.Join(nodes, "+"))
	}
	f.Text = name + " differs between " + list(parts)
	newest := slices.Index(dates, slices.Max(dates))
	if isTie := slices.Contains(dates[newest+1:], dates[newest]); !isTie {
		f.Newer = versions[newest][0]
		f.Text += ", and is newer on " + parts[newest]
	}
	return f
}

func (c *comparison) faults(name, subject string, fault func(node string) string) (all []Finding) {
	for _, nodes := range groupBy(c.nodes, fault) {
		if why := fault(nodes[0]); why != "" {
			text := fmt.Sprintf("%s not compared on %s: %s", subject, list(nodes), why)
			all = append(all, Finding{Kind: Unchecked, Path: name, Nodes: nodes, Text: text})
		}
	}
	return all
}

// unmatched reports the paths of the key files that no node has. They are probably mistyped.
func (c *comparison) unmatched() (all []Finding) {
	for _, pattern := range c.of[c.nodes[0]].Include {
		matches := func(name string) bool { return Matches([]string{pattern}, name) }
		mayHave := func(node string) bool {
			return c.of[node].omits(pattern) || !slices.Contains(c.of[node].Include, pattern)
		}
		if !slices.ContainsFunc(c.names, matches) && !slices.ContainsFunc(c.nodes, mayHave) {
			all = append(all, Finding{Kind: Unchecked, Path: pattern, Nodes: c.nodes, Text: pattern + " exists on no node"})
		}
	}
	return all
}

// groupBy partitions nodes by a value, and keeps their order.
func groupBy(nodes []string, value func(node string) string) (groups [][]string) {
	index := map[string]int{}
	for _, node := range nodes {
		v := value(node)
		if _, known := index[v]; !known {
			index[v] = len(groups)
			groups = append(groups, nil)
		}
		groups[index[v]] = append(groups[index[v]], node)
	}
	return groups
}

func list(words []string) string {
	last := len(words) - 1
	if last == 0 {
		return words[0]
	}
	return strings.Join(words[:last], ", ") + " and " + words[last]
}
