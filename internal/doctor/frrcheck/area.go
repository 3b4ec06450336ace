package frrcheck

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"srr/internal/base/routerid"
	"srr/internal/doctor"
	"srr/internal/service"
)

// AreaKind is the type of an area.
type AreaKind string

// The kinds. Neither AS-external LSAs nor opaque LSAs of AS scope pass into or
// out of stub areas and NSSAs (RFC 2328, section 3.6; RFC 3101; RFC 5250,
// section 3.1). An NSSA has external LSAs of its own, type 7, which border
// routers translate; a stub area has none at all.
const (
	NormalArea AreaKind = "normal"
	StubArea   AreaKind = "stub"
	NSSA       AreaKind = "NSSA"
)

// areaLine matches the first line of an area in `show ip ospf`, whose JSON form does not identify stub areas (FRR
// 8.4.4).
var areaLine = regexp.MustCompile(`(?m)^ *Area ID: (\S+)(?: \((\w+))?`)

func parseAreas(text string) map[string]AreaKind {
	all := map[string]AreaKind{}
	for _, m := range areaLine.FindAllStringSubmatch(text, -1) {
		switch m[2] {
		case "Stub":
			all[m[1]] = StubArea
		case "NSSA":
			all[m[1]] = NSSA
		default:
			all[m[1]] = NormalArea
		}
	}
	return all
}

// Scoped is a service as far as its flooding is concerned.
type Scoped struct {
	Name    string
	Scope   service.Scope
	Address bool // it has one that ospfd is to redistribute
	Peers   bool // its records also travel over peer links
	// Outsider: a member is known to be outside this node's areas.
	Outsider bool
}

// AreaFault returns an error for services that this node must not run in its areas, because other nodes would not
// receive their records or could not reach them. Starting them anyway would cause an undetected split brain.
func AreaFault(areas map[string]AreaKind, services []Scoped) error {
	var deaf, mute, translated, elsewhere []string
	for _, s := range services {
		switch {
		case s.Address && every(areas, StubArea):
			mute = append(mute, s.Name)
		case s.Scope.Kind == service.ScopeAS && Closed(areas) && !s.Peers:
			deaf = append(deaf, s.Name)
		case s.Scope.Kind == service.ScopeAS && Closed(areas) && s.Address && s.Outsider:
			translated = append(translated, s.Name)
		case s.Scope.Kind == service.ScopeArea && areas[routerid.ID(s.Scope.Area).String()] == "":
			elsewhere = append(elsewhere, s.Name)
		}
	}
	var texts []string
	if len(mute) > 0 {
		texts = append(texts, fmt.Sprintf("no external route leaves %s, so the addresses of %s cannot be announced: "+
			"make the area normal or an NSSA, or set routing.mode to connected", names(areas), abbreviate(mute)))
	}
	if len(deaf) > 0 {
		texts = append(texts, fmt.Sprintf("AS-scope records neither enter nor leave %s, "+
			"so this node and nodes outside the area cannot exchange the state of %s: make the area normal, give this node a link in a normal area, add peers, or, "+
			"if all its nodes are in this area, set its scope to {area: %s}",
			names(areas), abbreviate(deaf), slices.Min(slices.Collect(maps.Keys(areas)))))
	}
	if len(translated) > 0 {
		texts = append(texts, fmt.Sprintf("a member is outside %s, whose border router may keep the route of %s after this node has failed: "+
			"make the area normal, or set routing.mode to connected", names(areas), abbreviate(translated)))
	}
	if len(elsewhere) > 0 {
		texts = append(texts, fmt.Sprintf("this node has no link in the area that is the scope of %s, only in %s", abbreviate(elsewhere), names(areas)))
	}
	if texts == nil {
		return nil
	}
	return fmt.Errorf("%s", strings.Join(texts, "; "))
}

// Closed reports that no area of this node is normal.
func Closed(areas map[string]AreaKind) bool {
	for _, kind := range areas {
		if kind == NormalArea {
			return false
		}
	}
	return len(areas) > 0
}

func every(areas map[string]AreaKind, want AreaKind) bool {
	for _, kind := range areas {
		if kind != want {
			return false
		}
	}
	return len(areas) > 0
}

func names(areas map[string]AreaKind) string {
	var all []string
	for _, id := range slices.Sorted(maps.Keys(areas)) {
		all = append(all, fmt.Sprintf("area %s (%s)", id, areas[id]))
	}
	return strings.Join(all, ", ")
}

// abbreviate lists the first few of many names.
func abbreviate(names []string) string {
	const most = 5
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
}

// maxRouters is how many routers fit into one message of ospfd's API, 1,500 bytes. With more it sends none, or only the
// remainder as if that were the full list (FRR 8 to 10, read in its source).
const maxRouters = 374

// SizeFault returns an error if ospfd cannot report all reachable routers. A node that relied on the list would start
// services that other nodes run.
func (p *Process) SizeFault() error {
	routers := -1 // the router itself is not listed
	for _, a := range p.Areas {
		routers += a.Routers
	}
	if routers <= maxRouters {
		return nil
	}
	return fmt.Errorf("ospfd knows %d other routers, but its API can report at most %d, so the reachability of nodes is unknown: "+
		"make the areas of this node smaller", routers, maxRouters)
}

func areaChecks(f Facts, e Expect) []doctor.Finding {
	r := doctor.Finding{Name: "areas", Level: doctor.OK, Is: names(f.Areas)}
	if err := AreaFault(f.Areas, e.Scopes); err != nil {
		r.Level, r.Want = doctor.Fail, "an area type that passes the records and addresses of this node's services"
		r.Gain = err.Error()
	}
	if err := f.OSPF.SizeFault(); err != nil {
		return []doctor.Finding{r, {
			Name: "routers", Level: doctor.Fail, Is: err.Error(), Want: fmt.Sprintf("at most %d", maxRouters),
			Gain: "a reachable node is not mistaken for a failed one",
		}}
	}
	return []doctor.Finding{r}
}
