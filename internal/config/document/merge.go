package document

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"
)

// Merge combines the versions of one service or group, by node, into a document that gives each node its own. Values
// that differ go to per-node, where package config may refuse them. Servers are all nodes of the cluster.
func Merge(versions map[string]string, servers []string) (string, error) {
	nodes := slices.Sorted(maps.Keys(versions))
	d := open(versions[nodes[0]])
	if d.err != nil || d.subject == nil {
		return d.result()
	}
	values := map[string]map[string]string{} // in JSON, by key, then by node
	for _, node := range nodes {
		if err := flatten(versions[node], node, values); err != nil {
			return "", fmt.Errorf("on %s: %w", node, err)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		byNode, path := values[key], strings.Split(key, ".")
		common := byNode[nodes[0]]
		if !slices.ContainsFunc(nodes, func(node string) bool { return byNode[node] != common }) {
			continue
		}
		// An override can replace a value, but not remove it. A node that joins later must not publish another's addresses.
		if len(byNode) < len(nodes) || strings.HasPrefix(common, "{") || key == "dns-update.addresses" {
			if common != "" {
				d.remove(d.subject.find(path[:len(path)-1]...), d.subject.find(path...))
			}
			common = ""
		}
		for _, node := range nodes {
			if byNode[node] != common {
				d.set(byNode[node], append([]string{"per-node", node}, path...)...)
			}
		}
	}
	if d.service && d.subject.find("nodes") == nil && (len(nodes) < len(servers) || d.subject.find("mirror") != nil) {
		d.set("[]", "nodes")
		for _, node := range nodes {
			d.addNode(node)
		}
	}
	return d.result()
}

// flatten adds the values of a document's subject. Those of mirror and dns-update are separate, since only some may differ.
func flatten(text, node string, values map[string]map[string]string) error {
	var file map[string]map[string]map[string]any
	if err := yaml.Unmarshal([]byte(text), &file); err != nil {
		return err
	}
	keys := map[string]any{}
	for _, section := range file {
		for _, subject := range section {
			maps.Copy(keys, subject)
		}
	}
	for _, name := range []string{"mirror", "dns-update"} {
		if section, ok := keys[name].(map[string]any); ok {
			delete(keys, name)
			for key, value := range section {
				keys[name+"."+key] = value
			}
		}
	}
	for key, value := range keys {
		encoded, err := json.Marshal(value)
		if err != nil {
			return err
		}
		if values[key] == nil {
			values[key] = map[string]string{}
		}
		values[key][node] = string(encoded)
	}
	return nil
}
