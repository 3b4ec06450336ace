package main

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"srr/internal/config"
)

// tableRow is a row of the reference, without its description.
type tableRow struct{ defaultValue, reload string }

// tables returns the rows of the reference by section and key.
func tables(t *testing.T) map[string]map[string]tableRow {
	t.Chdir("../../..")
	s, err := build()
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]map[string]tableRow{}
	var rows map[string]tableRow
	for line := range strings.Lines(reference(s)) {
		if title, ok := strings.CutPrefix(line, "## "); ok {
			rows = map[string]tableRow{}
			all[strings.Trim(title, "`\n")] = rows
		} else if strings.HasPrefix(line, "| `") {
			cells := strings.Split(line, " | ")
			rows[strings.Trim(cells[0], "|` ")] = tableRow{cells[2], cells[3]}
		}
	}
	return all
}

func TestEntriesReloadLikeTheirList(t *testing.T) {
	all, lists := tables(t), 0
	for title, rows := range all {
		path, isList := strings.CutSuffix(title, "[]")
		if !isList {
			continue
		}
		lists++
		want := string(config.ReloadRule(strings.ReplaceAll(path, "NAME", "*")))
		for key, row := range rows {
			if row.reload != want {
				t.Errorf("%s.%s is %s, but its list is %s", title, key, row.reload, want)
			}
		}
	}
	if lists < 5 {
		t.Errorf("only %d lists were found", lists)
	}
}

// TestRequiredKeys: in the sections of a service, the reference calls a key required exactly if srrd refuses its absence.
func TestRequiredKeys(t *testing.T) {
	all := tables(t)
	for section, keys := range map[string]map[string]string{
		"dns-update": {"name": "www.example.org", "server": "192.0.2.53", "key-file": "/k", "addresses": "[192.0.2.1]", "ttl": "5s", "zone": "example.org"},
		"container":  {"image": "nginx", "engine": "podman", "options": "[--init]", "command": "[nginx]"},
		"hooks[]":    {"command": "[/bin/true]", "on": "[master]"},
		"routes[]":   {"to": "default", "via": "192.0.2.9", "dev": "eth0", "metric": "1"},
	} {
		for omitted := range keys {
			var pairs []string
			for _, key := range slices.Sorted(maps.Keys(keys)) {
				if key != omitted {
					pairs = append(pairs, key+": "+keys[key])
				}
			}
			value := "{" + strings.Join(pairs, ", ") + "}"
			name, isList := strings.CutSuffix(section, "[]")
			if isList {
				value = "[" + value + "]"
			}
			_, err := config.Load(t.Context(), save(t, "cluster: c\nnode: {router-id: 10.0.0.1}\nservices: {w: {addresses: [10.71.100.1], "+name+": "+value+"}}"), config.Source{})
			if row := all["services.NAME."+section][omitted]; (row.defaultValue == "required") != (err != nil) {
				t.Errorf("%s.%s has the default %q; without it, srrd says: %v", section, omitted, row.defaultValue, err)
			}
		}
	}
}
