package applications

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"srr/lab/manual"
)

// mirror matches the key of a mirrored disk, and captures the name of its mount point.
var mirror = regexp.MustCompile(`mirror: \{device: [^,]+, mount: /srv/(\w+)\}`)

// application is a section of the page, and what has become of it.
type application struct {
	profile
	commands   []manual.Step
	definition manual.Step
	disk       string // its mount point below /srv, if any

	client     client
	results    []string // one for each fault so far
	failed     bool
	failedOver bool // it runs on the standby of the others
}

// readPage returns the applications of the page, which must be those of the catalog.
func readPage(file string) ([]*application, error) {
	sections, err := manual.Read(file)
	if err != nil {
		return nil, err
	}
	var apps []*application
	for _, section := range sections {
		last := len(section.Steps) - 1
		definition := section.Steps[last]
		service := strings.TrimSuffix(path.Base(definition.File), ".yaml")
		i := slices.IndexFunc(catalog, func(p profile) bool { return p.service == service })
		if i < 0 {
			return nil, fmt.Errorf("%s: want the definition of a service of lab/applications/catalog.go", definition.Place)
		}
		a := &application{profile: catalog[i], commands: section.Steps[:last], definition: definition}
		if m := mirror.FindStringSubmatch(definition.Text); m != nil {
			a.disk = m[1]
		}
		apps = append(apps, a)
	}
	if len(apps) != len(catalog) {
		return nil, fmt.Errorf("%s has %d definitions, want the %d of the catalog", file, len(apps), len(catalog))
	}
	return apps, nil
}
