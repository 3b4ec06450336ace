package pacemaker

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"srr/internal/migrate"
)

const (
	attributeSets = "instance_attributes meta_attributes "
	ruleParts     = "rule expression date_expression rsc_expression op_expression"
)

// understood lists, by element, the attributes and children whose meaning the importer knows. Each element may also have
// an id and a description. The content of an element that is not listed is not examined: its reader refuses it whole.
var understood = map[string]struct{ attributes, children string }{
	"node":                 {"uname type", "instance_attributes utilization"},
	"primitive":            {"class provider type template", attributeSets + "operations utilization"},
	"template":             {"class provider type", attributeSets + "operations utilization"},
	"group":                {"", attributeSets + "primitive utilization"},
	"clone":                {"", attributeSets + "primitive group"},
	"master":               {"", attributeSets + "primitive group"},
	"operations":           {"", "op"},
	"op":                   {"name interval timeout role on-fail enabled start-delay interval-origin record-pending requires", attributeSets},
	"instance_attributes":  {"score", "nvpair rule"},
	"meta_attributes":      {"score", "nvpair rule"},
	"cluster_property_set": {"score", "nvpair rule"},
	"nvpair":               {"name value", ""},
	"rsc_location":         {"rsc rsc-pattern node score role resource-discovery", "rule resource_set"},
	"rsc_colocation":       {"rsc with-rsc score rsc-role with-rsc-role node-attribute influence", "resource_set"},
	"rsc_order":            {"first then first-action then-action kind score symmetrical require-all", "resource_set"},
	"resource_set":         {"sequential require-all ordering action role score kind symmetrical", "resource_ref"},
	"resource_ref":         {"", ""},
	"rule":                 {"score score-attribute boolean-op role", ruleParts},
	"expression":           {"attribute operation value type value-source", ""},
	"fencing-level":        {"target target-pattern target-attribute target-value index devices", ""},
	"crm_config":           {"", "cluster_property_set"},
	"rsc_defaults":         {"", "meta_attributes"},
	"op_defaults":          {"", "meta_attributes"},
}

// unknown returns the first element or attribute in e whose meaning the importer does not know; "" if there is none.
func (c *cluster) unknown(e *element) (at migrate.Place, what string) {
	known, examined := understood[e.name]
	if !examined || !c.spend(1) {
		return at, ""
	}
	if ref := e.attr("id-ref"); ref != "" {
		return e.Place, fmt.Sprintf("id-ref %s names no %s", clip(ref), e.name)
	}
	for _, name := range slices.Sorted(maps.Keys(e.attrs)) {
		if !among(name, "id description "+known.attributes) {
			return e.Place, fmt.Sprintf("the attribute %s of %s is not understood", clip(name), e.label())
		}
	}
	for _, child := range e.children {
		if !among(child.name, known.children) {
			return child.Place, fmt.Sprintf("the element %s in %s is not understood", clip(child.name), e.label())
		}
		if at, what := c.unknown(child); what != "" {
			return at, what
		}
	}
	return at, ""
}

func (c *cluster) noteUnknown(e *element) {
	if at, what := c.unknown(e); what != "" {
		c.Add(migrate.LeftOut, at, "%s", what)
	}
}

// among reports whether a word is in a list that is separated by spaces.
func among(word, words string) bool {
	for listed := range strings.FieldsSeq(words) {
		if listed == word {
			return true
		}
	}
	return false
}

// resolveReferences replaces each element that has an id-ref by a copy of the one that it names. One that names nothing
// keeps its id-ref, which unknown reports.
func (c *cluster) resolveReferences() error {
	const copyCost = 10
	type key struct{ name, id string }
	targets := map[key]*element{}
	c.configuration.walk(func(e *element) {
		if e.attr("id") != "" && e.attr("id-ref") == "" {
			targets[key{e.name, e.attr("id")}] = e
		}
	})
	var expand func(e *element, depth int) (*element, error)
	expand = func(e *element, depth int) (_ *element, err error) {
		if depth > maxDepth || !c.spend(copyCost) {
			return nil, e.Errorf("the references of id-ref form a cycle, or the configuration expands to more than %d elements", maxWork/copyCost)
		}
		copied := *e
		if target := targets[key{e.name, e.attr("id-ref")}]; target != nil {
			copied = *target
			if name := e.attr("name"); name != "" { // an nvpair can take another's value
				copied.attrs = map[string]string{"name": name, "value": target.attr("value")}
			}
		}
		copied.children = slices.Clone(copied.children)
		for i, child := range copied.children {
			copied.children[i], err = expand(child, depth+1)
			if err != nil {
				return nil, err
			}
		}
		return &copied, nil
	}
	var err error
	c.configuration, err = expand(c.configuration, 0)
	return err
}
