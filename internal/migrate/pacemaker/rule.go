package pacemaker

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// ruleScore evaluates a location rule for a node with the given attributes. A fault says why the result can change at run
// time, or is unknown.
func (c *cluster) ruleScore(rule *element, n *node, attributes values) (s score, applies bool, fault string) {
	v := evaluation{cluster: c, node: n, attributes: attributes}
	applies = v.holds(rule)
	text := rule.attr("score")
	if name := rule.attr("score-attribute"); text == "" {
		text, _ = v.attribute(name)
		text = cmp.Or(text, "-INFINITY")
	}
	s, ok := parseScore(text)
	if !ok {
		v.fault = "the score is not understood"
	}
	if !applies {
		s = 0
	}
	return s, applies, v.fault
}

type evaluation struct {
	cluster    *cluster
	node       *node
	attributes values
	fault      string
}

func (v *evaluation) holds(e *element) bool {
	v.cluster.spend(1)
	switch {
	case v.cluster.exhausted():
		return false
	case e.name == "expression":
		return v.expression(e)
	case e.name != "rule":
		v.fault = fmt.Sprintf("srrd has no rules with %s", clip(e.name))
		return false
	}
	var results []bool
	for _, part := range e.children {
		results = append(results, v.holds(part))
	}
	if strings.EqualFold(e.attr("boolean-op"), "or") {
		return slices.Contains(results, true)
	}
	return !slices.Contains(results, false)
}

// attribute reads a built-in or permanent node attribute. One that no node has in the configuration is set at run time.
func (v *evaluation) attribute(name string) (text string, defined bool) {
	builtIn := map[string]string{"#uname": v.node.uname, "#id": v.node.id, "#kind": "cluster"}
	if text := builtIn[name]; text != "" {
		return text, true
	}
	found, defined := v.attributes[name]
	if !defined && !slices.ContainsFunc(v.cluster.nodes, func(n *node) bool { return n.attributes[name].name != "" }) {
		v.fault = fmt.Sprintf("the rule reads the node attribute %s, which is set at run time", clip(name))
	}
	return found.text, defined
}

func (v *evaluation) expression(e *element) bool {
	have, defined := v.attribute(e.attr("attribute"))
	operation := e.attr("operation")
	if cmp.Or(e.attr("value-source"), "literal") != "literal" {
		v.fault = "the rule compares with a parameter of the resource"
	}
	switch {
	case operation == "defined":
		return defined
	case operation == "not_defined":
		return !defined
	case !among(operation, "eq ne lt lte gt gte"):
		v.fault = "an operation of the rule is not understood"
		return false
	case !defined:
		return operation == "ne"
	}
	switch order := v.compare(e, have); {
	case order < 0:
		return among(operation, "ne lt lte")
	case order > 0:
		return among(operation, "ne gt gte")
	}
	return among(operation, "eq lte gte")
}

func (v *evaluation) compare(e *element, have string) int {
	kind := e.attr("type")
	if kind == "string" || kind == "" && among(e.attr("operation"), "eq ne") {
		return strings.Compare(strings.ToLower(have), strings.ToLower(e.attr("value")))
	}
	left, leftErr := strconv.Atoi(have)
	right, rightErr := strconv.Atoi(e.attr("value"))
	if leftErr != nil || rightErr != nil || kind == "version" {
		v.fault = "the rule compares versions, or numbers that are not integers"
	}
	return cmp.Compare(left, right)
}
