package migrate

import (
	"cmp"
	"fmt"
	"net/netip"
	"regexp"
	"strings"
)

// The rule for names in srr.yaml.
const (
	MaxName  = 32
	NameRule = "a name has 1 to 32 of a-z, 0-9, _ and -, and begins with a letter or digit"
)

var (
	// ValidName matches the names that follow NameRule.
	ValidName = regexp.MustCompile(`^[a-z0-9][a-z0-9_-]{0,31}$`)
	notInName = regexp.MustCompile(`[^a-z0-9_-]+`)
)

// AsName makes a name for srr.yaml of any text; it is empty if nothing of it can be used.
func AsName(text string) string {
	name := strings.Trim(notInName.ReplaceAllString(strings.ToLower(text), "-"), "-_")
	return name[:min(len(name), MaxName)]
}

// NodeName cuts a host name at its first dot, as srrd does; an address stays whole.
func NodeName(text string) string {
	if _, err := netip.ParseAddr(text); err != nil {
		text, _, _ = strings.Cut(text, ".")
	}
	return AsName(text)
}

// Namer hands out each name once: VI_1 and vi_1 are two instances.
type Namer map[string]bool

// Next returns an unused name for a text, or for fallback if nothing of the text can be used.
func (taken Namer) Next(text, fallback string) string {
	base := cmp.Or(AsName(text), fallback)
	name := base
	for i := 2; taken[name]; i++ {
		suffix := fmt.Sprintf("-%d", i)
		name = base[:min(len(base), MaxName-len(suffix))] + suffix
	}
	taken[name] = true
	return name
}
