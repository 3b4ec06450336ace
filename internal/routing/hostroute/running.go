package hostroute

import (
	"slices"
	"strings"
)

// running is a daemon's `show running-config`.
type running []section

// section is a line that is not indented, with those below it that are.
type section struct {
	head  string
	lines []string // without their indentation
}

func parseRunning(text string) (r running) {
	for line := range strings.Lines(text) {
		switch words := strings.TrimSpace(line); {
		case words == "" || words == "!" || words == "exit":
		case line[0] == ' ' && len(r) > 0:
			r[len(r)-1].lines = append(r[len(r)-1].lines, words)
		default:
			r = append(r, section{head: words})
		}
	}
	return r
}

// router finds the section of a protocol in the default VRF.
func (r running) router(protocol string) (section, bool) {
	for _, s := range r {
		words := strings.Fields(s.head)
		if len(words) >= 2 && words[0] == "router" && words[1] == protocol && !slices.Contains(words, "vrf") && !slices.Contains(words, "view") {
			return s, true
		}
	}
	return section{}, false
}

// has reports whether there is a section with exactly these lines, in any order.
func (r running) has(want section) bool {
	return slices.ContainsFunc(r, func(s section) bool {
		return s.head == want.head && slices.Equal(slices.Sorted(slices.Values(s.lines)), slices.Sorted(slices.Values(want.lines)))
	})
}

// routeMapLines make an entry of a route-map; none if it is there. Foreign lines in it are removed.
func (r running) routeMapLines(want section) (lines []string) {
	if r.has(want) {
		return nil
	}
	if slices.ContainsFunc(r, func(s section) bool { return s.head == want.head }) {
		lines = []string{"no " + want.head}
	}
	return slices.Concat(lines, []string{want.head}, want.lines, []string{"exit"})
}

// operatorConfig returns the configuration without the lines that srrd manages.
func (r running) operatorConfig() string {
	var b strings.Builder
	for _, s := range r {
		if strings.HasPrefix(s.head, "route-map "+mapPrefix) {
			continue
		}
		b.WriteString(s.head + "\n")
		for _, line := range s.lines {
			// FRR leaves out a family that has no line.
			if !strings.Contains(line, " route-map "+mapPrefix) && !strings.Contains(line, "address-family") {
				b.WriteString(line + "\n")
			}
		}
	}
	return b.String()
}
