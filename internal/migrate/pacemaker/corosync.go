package pacemaker

import (
	"maps"
	"slices"
	"strings"

	"srr/internal/migrate"
)

// corosyncRoot cannot be the name of an XML element.
const corosyncRoot = "corosync conf"

// parseCorosync returns sections as elements, and their keys as attributes.
func parseCorosync(file, text string) (*element, error) {
	at := migrate.Place{File: file}
	open := []*element{{Place: at, name: corosyncRoot, attrs: map[string]string{}}}
	for line := range strings.Lines(text) {
		at.Line++
		line, section := strings.TrimSpace(line), open[len(open)-1]
		key, value, isKey := strings.Cut(line, ":")
		switch {
		case at.Line > maxElements:
			return nil, at.Errorf("more than %d lines", maxElements)
		case line == "" || line[0] == '#':
		case isKey:
			section.attrs[strings.TrimSpace(key)] = strings.TrimSpace(value)
		case strings.HasSuffix(line, "{") && len(open) > maxDepth:
			return nil, at.Errorf("sections are nested more than %d deep", maxDepth)
		case strings.HasSuffix(line, "{"):
			e := &element{Place: at, name: strings.TrimSpace(strings.TrimSuffix(line, "{")), attrs: map[string]string{}}
			section.children = append(section.children, e)
			open = append(open, e)
		case line == "}" && len(open) > 1:
			open = open[:len(open)-1]
		default:
			return nil, at.Errorf("expected KEY: VALUE, SECTION { or the } of an open section")
		}
	}
	if len(open) > 1 {
		return nil, open[len(open)-1].Errorf("the section is not closed")
	}
	return open[0], nil
}

// noteCorosync accounts for everything in corosync.conf but the cluster's name and the nodes.
func (c *cluster) noteCorosync() {
	for _, section := range c.corosync.elements() {
		var keys []string
		section.walk(func(e *element) { keys = slices.AppendSeq(keys, maps.Keys(e.attrs)) })
		keys = slices.DeleteFunc(keys, func(key string) bool {
			return key == "cluster_name" || section.name == "nodelist" && (key == "name" || key == "nodeid" || ringKey.MatchString(key))
		})
		if len(keys) == 0 {
			continue
		}
		switch section.name {
		case "totem":
			c.Add(migrate.Minor, section.Place, "totem (%s): srrd uses TLS, and its own timers node.heartbeat and tolerance", list(keys))
		case "quorum":
			c.Add(migrate.Minor, section.Place, "quorum (%s): strict services need a majority of the voters, which have one vote each", list(keys))
		default:
			c.Add(migrate.Minor, section.Place, "%s (%s): srrd has no such settings", clip(section.name), list(keys))
		}
	}
}

// list formats names for a note, sorted and without duplicates.
func list(names []string) string {
	const most = 40
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	if len(names) > most {
		names = append(names[:most], "and "+migrate.Count(len(names)-most, "other"))
	}
	for i := range names {
		names[i] = clip(names[i])
	}
	return strings.Join(names, ", ")
}
