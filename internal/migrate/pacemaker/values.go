package pacemaker

import (
	"cmp"
	"errors"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"srr/internal/migrate"
)

// value is an nvpair, or an attribute of an operation.
type value struct {
	migrate.Place
	name, text string
}

type values map[string]value

func (vs values) text(name string) string { return vs[name].text }

// flag returns the first of the named booleans that is set.
func (vs values) flag(fallback bool, names ...string) bool {
	for _, name := range names {
		if text := vs.text(name); isTrue(text) || isFalse(text) {
			return isTrue(text)
		}
	}
	return fallback
}

func (vs values) sorted() []value {
	return slices.SortedFunc(maps.Values(vs), func(a, b value) int { return strings.Compare(a.name, b.name) })
}

// merged returns the values of all layers. An earlier layer takes precedence.
func (c *cluster) merged(layers ...values) values {
	all := values{}
	for _, layer := range slices.Backward(layers) {
		if c.spend(len(layer)) {
			maps.Copy(all, layer)
		}
	}
	return all
}

// pairsOf reads attribute sets as Pacemaker does: the set with the highest score comes first, and the first value of a
// name counts. Sets with a rule are not read, but returned.
func pairsOf(sets []*element) (vs values, conditional []*element) {
	vs = values{}
	rank := func(e *element) score {
		if e.attr("id") == "cib-bootstrap-options" {
			return infinity + 1
		}
		s, _ := parseScore(e.attr("score"))
		return s
	}
	for _, set := range slices.SortedStableFunc(slices.Values(sets), func(a, b *element) int { return cmp.Compare(rank(b), rank(a)) }) {
		if set.child("rule") != nil {
			conditional = append(conditional, set)
			continue
		}
		for _, pair := range set.all("nvpair") {
			text, hasValue := pair.attrs["value"]
			if _, earlier := vs[pair.attr("name")]; !earlier && hasValue && text != "#default" {
				vs[pair.attr("name")] = value{pair.Place, pair.attr("name"), text}
			}
		}
	}
	return vs, conditional
}

// unconditional is pairsOf for sets that belong to no resource.
func (c *cluster) unconditional(sets []*element) values {
	vs, conditional := pairsOf(sets)
	for _, set := range conditional {
		var keys []string
		for _, pair := range set.all("nvpair") {
			keys = append(keys, pair.attr("name"))
		}
		c.Add(migrate.LeftOut, set.Place, "%s (%s) depends on a rule, and is applied to nothing", set.label(), list(keys))
	}
	return vs
}

func isTrue(text string) bool  { return among(strings.ToLower(text), "true yes on y 1") }
func isFalse(text string) bool { return among(strings.ToLower(text), "false no off n 0") }

// score is a Pacemaker score, from -infinity to infinity.
type score int

const infinity score = 1_000_000

func parseScore(text string) (score, bool) {
	switch strings.ToUpper(text) {
	case "INFINITY", "+INFINITY":
		return infinity, true
	case "-INFINITY":
		return -infinity, true
	}
	n, err := strconv.ParseInt(strings.TrimSpace(text), 10, 32)
	return min(max(score(n), -infinity), infinity), err == nil || errors.Is(err, strconv.ErrRange)
}

func (s score) plus(t score) score {
	switch {
	case s == -infinity || t == -infinity:
		return -infinity
	case s == infinity || t == infinity:
		return infinity
	}
	return min(max(s+t, -infinity), infinity)
}

var (
	plainDuration = regexp.MustCompile(`^\s*(\d{1,9})\s*(ms|msec|s|sec|m|min|h|hr|)\s*$`)
	isoDuration   = regexp.MustCompile(`^p(?:(\d{1,4})d)?(?:t(?:(\d{1,5})h)?(?:(\d{1,6})m)?(?:(\d{1,8})s)?)?$`)
	units         = map[string]time.Duration{
		"ms": time.Millisecond, "msec": time.Millisecond, "": time.Second, "s": time.Second, "sec": time.Second,
		"m": time.Minute, "min": time.Minute, "h": time.Hour, "hr": time.Hour,
	}
)

// parseDuration reads 20, 20s, 2min and PT2M. It cuts a duration at a year.
func parseDuration(text string) (d time.Duration, ok bool) {
	const year = 365 * 24 * time.Hour
	text = strings.ToLower(text)
	if m := plainDuration.FindStringSubmatch(text); m != nil {
		n, _ := strconv.Atoi(m[1])
		return min(time.Duration(n), year/units[m[2]]) * units[m[2]], true
	}
	m := isoDuration.FindStringSubmatch(text)
	if m == nil {
		return 0, false
	}
	for i, unit := range []time.Duration{24 * time.Hour, time.Hour, time.Minute, time.Second} {
		n, _ := strconv.Atoi(m[i+1])
		d += time.Duration(n) * unit
	}
	return min(d, year), true
}

// role is the role of an instance of a promotable clone.
type role int

const (
	anyRole role = iota
	promoted
	otherRole
)

func parseRole(text string) role {
	switch strings.ToLower(text) {
	case "", "started":
		return anyRole
	case "master", "promoted":
		return promoted
	}
	return otherRole
}
