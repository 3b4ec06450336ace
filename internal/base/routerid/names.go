package routerid

import (
	"regexp"
	"strings"
)

// quad is a router ID in a text, and what follows: a port or a prefix length makes an address
// of it.
var quad = regexp.MustCompile(`\b\d+\.\d+\.\d+\.\d+\b([:/]\d)?`)

// Name puts the names of nodes in the place of their router IDs in a text. Title returns "" for
// an ID that is nobody's.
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
