package config

import (
	"fmt"
	"net/netip"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/goccy/go-yaml/ast"
)

// scalar decodes one plain value; it reports whether it could.
func (d *decoder) scalar(n ast.Node, target any) bool {
	switch n.(type) {
	case *ast.NullNode:
		d.fail(n, "give it a value, or remove the key", "the value is empty")
		return false
	case *ast.MappingNode, *ast.MappingValueNode, *ast.SequenceNode:
		hint := ""
		if _, text := target.(*string); text && n.Type() != ast.SequenceType {
			hint = "put quotes around a string with a colon"
		}
		d.fail(n, hint, "want %s, got %s", wantOf(target), kindOf(n))
		return false
	}
	switch t := target.(type) {
	case *bool:
		if b, ok := n.(*ast.BoolNode); ok {
			*t = b.Value
			return true
		}
		if s, ok := stringOf(n); ok && (s == "true" || s == "false") { // templates quote everything
			*t = s == "true"
			return true
		}
		d.fail(n, "write true or false", "want true or false, got %s", kindOf(n))
		return false
	case *int:
		return d.number(n, t)
	case *string:
		return d.text(n, t)
	}
	if hint := parseInto(n.GetToken().Value, target); hint != "" {
		d.fail(n, hint, "want %s, got %q", wantOf(target), Clip(n.GetToken().Value))
		return false
	}
	return true
}

func (d *decoder) number(n ast.Node, t *int) bool {
	written := n.GetToken().Value
	value := written
	switch i := n.(type) {
	case *ast.IntegerNode:
		value = fmt.Sprint(i.Value)
	case *ast.StringNode: // templates quote everything
		if decimal.MatchString(written) {
			break
		}
		d.fail(n, "", "want a whole number, got %s", kindOf(n))
		return false
	default:
		d.fail(n, "", "want a whole number, got %s", kindOf(n))
		return false
	}
	v, err := strconv.ParseInt(value, 10, 32)
	if err != nil {
		d.fail(n, "", "the number %s is out of range", Clip(written))
		return false
	}
	if plain := strings.TrimLeft(written, "0"); value != written && decimal.MatchString(plain) && plain != value {
		d.l.warnAt(d.position(n), fmt.Sprintf("write %s, or %s if that is meant", value, plain),
			"%s is an octal number, because it begins with 0: it is read as %s", Clip(written), value)
	}
	*t = int(v)
	return true
}

// decimal matches a number that cannot be mistaken for octal.
var decimal = regexp.MustCompile(`^(0|[1-9][0-9]*)$`)

func (d *decoder) text(n ast.Node, t *string) bool {
	s, ok := stringOf(n)
	if !ok {
		d.fail(n, fmt.Sprintf("write %q", Clip(n.GetToken().Value)), "want a string, got %s", kindOf(n))
		return false
	}
	if strings.ContainsFunc(s, unicode.IsControl) {
		d.fail(n, "", "the text holds a line break or another control character")
		return false
	}
	if s == "" {
		d.fail(n, "give it a value, or remove the key", "the value is empty")
		return false
	}
	*t = s
	return true
}

// parseDuration is time.ParseDuration, and takes whole days, too.
func parseDuration(text string) (time.Duration, error) {
	if days, ok := strings.CutSuffix(text, "d"); ok {
		if n, err := strconv.ParseUint(days, 10, 16); err == nil {
			return time.Duration(n) * 24 * time.Hour, nil
		}
	}
	return time.ParseDuration(text)
}

// fitUnit corrects the hint of the last problem, a number without a unit, if seconds would be out of range.
func (d *decoder) fitUnit(n ast.Node, tag reflect.StructTag) {
	number, duration := n.GetToken().Value, reflect.TypeFor[time.Duration]()
	if _, err := strconv.ParseFloat(number, 64); err != nil || tag.Get("min") == "" {
		return
	}
	p := &d.l.problems[len(d.l.problems)-1]
	p.Hint = fmt.Sprintf("add a unit; the range is %s to %s", tag.Get("min"), tag.Get("max"))
	for _, unit := range []string{"s", "ms", "m", "h", "d"} {
		if t, err := parseDuration(number + unit); err == nil && int64(t) >= boundOf(tag.Get("min"), duration) && int64(t) <= boundOf(tag.Get("max"), duration) {
			p.Hint = "write a unit: " + number + unit
			return
		}
	}
}

// parseInto reads the types that have a text form of their own; it returns a
// hint if it cannot, and leaves *target as it was.
func parseInto(text string, target any) (hint string) {
	switch t := target.(type) {
	case *time.Duration:
		d, err := parseDuration(text)
		if err == nil {
			*t = d
		} else if _, e := strconv.ParseFloat(text, 64); e == nil {
			return fmt.Sprintf("write a unit: %ss", text)
		} else {
			return "such as 500ms, 10s or 1h30m"
		}
	case *netip.Addr:
		a, err := netip.ParseAddr(text)
		if err == nil {
			*t = a
		} else {
			return "such as 10.71.100.1"
		}
	case *netip.AddrPort:
		a, err := netip.ParseAddrPort(text)
		if err != nil {
			return "such as 127.0.0.1:2607"
		}
		*t = a
	default:
		panic(fmt.Sprintf("config: no rule to parse %T", target))
	}
	return ""
}
