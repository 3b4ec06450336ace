package routerid

import (
	"regexp"
	"strings"
)

// quad matches a dotted quad and any port or prefix length after it, which makes it an address rather than a router ID.
var quad = regexp.MustCompile(`\b\d+\.\d+\.\d+\.\d+\b([:/]\d)?`)

// Name replaces the router IDs in a text with the names of their nodes. title returns "" for an unknown ID.
func Name(text string, title func(ID) string) string {
	if !strings.Contains(text, ".") {
		return text
	}
	return quad.ReplaceAllStringFunc(text, func(found string) string {
		if id, err := Parse(found); err == nil {
			if name := title(id); name != "" {
				return name
			}
		}
		return found
	})
}
