// Package document splits configuration files into the documents of a shared configuration, and inspects and edits
// those as text, keeping their comments and layout. Texts are UTF-8 with Unix line breaks. The package knows only
// their YAML structure; package config validates them.
package document

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// The names of documents are Settings, or a prefix and the name of a service or group.
const (
	Settings      = "settings"
	ServicePrefix = "service/"
	GroupPrefix   = "group/"
)

// prefixes maps the sections whose entries are documents to the prefix of their names.
var prefixes = map[string]string{"services": ServicePrefix, "groups": GroupPrefix}

// Prefix returns the prefix of the documents in a top-level section; "" unless it is services or groups.
func Prefix(section string) string { return prefixes[section] }

// IsSetting reports whether a top-level section belongs to the document Settings.
func IsSetting(section string) bool {
	return section == "access" || section == "notify" || section == "join" || section == "fencing"
}

// Info describes a document. That of a group has only Name and PerNode, and that of the settings is zero.
type Info struct {
	Name    string
	ID      string // by default the name
	Group   string
	Nodes   []string // nil: all nodes; empty: none
	PerNode []string // the nodes that have an entry in per-node
	// Strict refers to the service itself, which also needs a lease if another member of its group is strict.
	Strict  bool
	Mirror  bool
	Anycast bool
}

// Inspect describes a document.
func Inspect(text string) (Info, error) {
	d := open(text)
	if d.err != nil || d.subject == nil {
		return Info{}, d.err
	}
	info := Info{Name: d.subject.key}
	if overrides := d.subject.find("per-node"); overrides != nil {
		for _, e := range overrides.entries {
			info.PerNode = append(info.PerNode, e.key)
		}
	}
	if !d.service {
		return info, nil
	}
	info.ID, info.Group = d.id(), d.subject.find("group").text()
	info.Mirror = d.subject.find("mirror") != nil
	info.Strict = info.Mirror || d.subject.find("exclusion").text() == "strict"
	anycast := d.subject.find("anycast")
	info.Anycast = anycast.find("min") != nil || strings.EqualFold(anycast.text(), "true")
	if nodes := d.subject.find("nodes"); nodes != nil && nodes.kind == list {
		info.Nodes = []string{}
		for _, e := range nodes.entries {
			info.Nodes = append(info.Nodes, e.value)
		}
	}
	return info, nil
}

// Export returns one file for each document, by file name. NAME.yaml of a service and group.NAME.yaml of a group are
// valid in conf.d. The sections of cluster.settings.yaml belong in the main file.
func Export(docs map[string]string) (files map[string]string) {
	files = make(map[string]string, len(docs))
	for name, text := range docs {
		if name == Settings {
			name = "cluster." + name // names have no dots, so this is no service's file
		}
		files[strings.ReplaceAll(strings.TrimPrefix(name, ServicePrefix), "/", ".")+".yaml"] = text
	}
	return files
}

// RenameService renames the service if the document defines it, and keeps its ID. It also updates depends-on and
// avoid, so it must be applied to every document.
func RenameService(text, old, next string) (string, error) {
	d := open(text)
	if !d.service || old == next {
		return d.result()
	}
	for _, key := range []string{"depends-on", "avoid"} {
		if i := d.index(key, old); i >= 0 {
			d.replaceValue(d.subject.find(key).entries[i], quote(next))
		}
	}
	if d.subject.key == old {
		if id := d.id(); id == next {
			d.remove(d.subject, d.subject.find("id"))
		} else {
			d.set(quote(id), "id")
		}
		d.replace(d.subject.start, d.subject.keyEnd, quote(next))
	}
	return d.result()
}

// RenameGroup renames the group in its own document, or in that of a member.
func RenameGroup(text, old, next string) (string, error) {
	d := open(text)
	switch {
	case d.service && d.subject.find("group").text() == old:
		d.set(quote(next), "group")
	case !d.service && d.subject != nil && d.subject.key == old:
		d.replace(d.subject.start, d.subject.keyEnd, quote(next))
	}
	return d.result()
}

// CopyNode gives node next the entries of node old in nodes and per-node, unless it has its own.
func CopyNode(text, old, next string) (string, error) {
	d := open(text)
	if d.index("nodes", old) >= 0 {
		d.addNode(next)
	}
	if e := d.subject.find("per-node", old); e != nil && d.subject.find("per-node", next) == nil {
		d.add(d.subject.find("per-node"), quote(next)+d.text[e.keyEnd:e.end])
	}
	return d.result()
}

// AddReplica adds a node to the nodes of a mirror, with its device; "" keeps the configured one. With an empty device
// it also applies to the other members of the mirror's group, which need the same nodes.
func AddReplica(text, node, device string) (string, error) {
	d := open(text)
	mirror := d.subject.find("mirror")
	if d.err == nil && mirror == nil && device != "" {
		return "", fmt.Errorf("cannot add a replica on %s: the service has no mirror", node)
	}
	if nodes := d.subject.find("nodes"); nodes != nil && nodes.kind == list {
		d.addNode(node)
	} else if mirror != nil {
		d.set("["+quote(node)+"]", "nodes")
	}
	own := []string{"per-node", node, "mirror", "device"}
	if device != "" && (d.subject.find(own...) != nil || device != mirror.find("device").text()) {
		d.set(quote(device), own...)
	}
	return d.result()
}

// RemoveNode removes a node from nodes, per-node and fencing. A service that had no other node is left with none.
func RemoveNode(text, node string) (string, error) {
	d := open(text)
	if devices := d.root.find("fencing"); devices != nil && devices.kind == list {
		if i := slices.IndexFunc(devices.entries, func(e *entry) bool { return e.find("node").text() == node }); i >= 0 {
			d.remove(devices, devices.entries[i])
			rest, err := d.result()
			if err != nil {
				return "", err
			}
			return RemoveNode(rest, node) // it may have more devices
		}
	}
	if i := d.index("nodes", node); i >= 0 {
		nodes := d.subject.find("nodes")
		d.remove(nodes, nodes.entries[i])
	}
	overrides := d.subject.find("per-node")
	if e := overrides.find(node); e != nil && len(overrides.entries) == 1 {
		d.remove(d.subject, overrides)
	} else if e != nil {
		d.remove(overrides, e)
	}
	return d.result()
}

// KeepID gives a service an ID, unless its text has one.
func KeepID(text, id string) (string, error) {
	d := open(text)
	if d.service && d.subject.find("id") == nil && d.subject.key != id {
		d.set(quote(id), "id")
	}
	return d.result()
}

// Device returns the backing device of a mirror on a node.
func Device(text, node string) string {
	d := open(text)
	return cmp.Or(d.subject.find("per-node", node, "mirror", "device").text(), d.subject.find("mirror", "device").text())
}

// OwnDevice is Device, but returns "" unless per-node has one.
func OwnDevice(text, node string) string {
	return open(text).subject.find("per-node", node, "mirror", "device").text()
}
