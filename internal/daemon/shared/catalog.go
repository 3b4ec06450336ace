package shared

import (
	"slices"
	"strings"

	"srr/internal/config"
	"srr/internal/config/document"
	"srr/internal/service"
)

// definition is what the rules of a commit know of a service. Strict includes the lease of its group.
type definition struct {
	document.Info
	text string
}

// runsOn reports whether the service is defined for a server.
func (d *definition) runsOn(server string) bool {
	return d.Nodes == nil || slices.Contains(d.Nodes, server)
}

// catalog has the services of one revision, by ID. The zero definition stands for a service that does not exist.
type catalog map[string]definition

// named returns the zero definition if no service has the name.
func (c catalog) named(name string) definition {
	for _, d := range c {
		if d.Name == name {
			return d
		}
	}
	return definition{}
}

// inspector parses each text once: two revisions share nearly all of theirs.
type inspector map[string]document.Info

func (seen inspector) inspect(text string) document.Info {
	info, known := seen[text]
	if !known {
		info, _ = document.Inspect(text) // a malformed one has no name
		seen[text] = info
	}
	return info
}

// catalog leaves out malformed documents, which the validation on the servers refuses.
func (seen inspector) catalog(docs map[string]string) catalog {
	c := catalog{}
	var grouped []config.Service
	for name, text := range docs {
		if !strings.HasPrefix(name, document.ServicePrefix) {
			continue
		}
		info := seen.inspect(text)
		if info.Name == "" {
			continue
		}
		c[info.ID] = definition{info, text}
		if info.Group != "" {
			grouped = append(grouped, config.Service{Spec: service.Spec{Group: info.Group, Strict: info.Strict}})
		}
	}
	strict := config.StrictUnits(grouped)
	for id, d := range c {
		if strict[service.Unit{Name: d.Group, Group: true}] {
			d.Strict = true
			c[id] = d
		}
	}
	return c
}

func (c catalog) hasStrict() bool {
	for _, d := range c {
		if d.Strict {
			return true
		}
	}
	return false
}
