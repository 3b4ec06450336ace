package keepalived

import (
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
)

// condition evaluates a leading @NAME or @^NAME, and returns the rest of the line if it applies to this node.
func (r *reader) condition(at Place, line string) (string, error) {
	if !strings.HasPrefix(line, "@") {
		return line, nil
	}
	if r.id == "" {
		return "", r.whichNode(at)
	}
	i := strings.IndexAny(line, " \t")
	if i < 0 {
		return "", nil
	}
	name, unless := strings.CutPrefix(line[1:i], "^")
	if r.firstCondition.Line == 0 {
		r.firstCondition = at
	}
	r.nodeNamed = r.nodeNamed || name == r.id || unless
	if (name == r.id) == unless {
		return "", nil
	}
	return strings.TrimLeft(line[i:], space), nil
}

func (r *reader) whichNode(at Place) error {
	return at.Errorf("the line depends on the node that reads it: give the file once for each node as NAME=%s, with the names that follow @", r.main)
}

var (
	definition = regexp.MustCompile(`^\$([A-Za-z_]\w*)=[ \t]*(.*)$`)
	// Without braces a name has to be followed by one of a few characters.
	variable = regexp.MustCompile(`\$\{([A-Za-z_]\w*)\}|\$([A-Za-z_]\w*)([ \t,)]|$)`)
	sequence = regexp.MustCompile(`^~SEQ(x?)\s*\(\s*(\w+)\s*,([^)]*)\)\s*(.*)$`)
)

// define reports whether the line is $NAME=VALUE. Variables in the value are replaced
// when it is used, so that it can serve as a pattern for several instances.
func (r *reader) define(line string) bool {
	m := definition.FindStringSubmatch(line)
	if m == nil {
		return false
	}
	value, goesOn := strings.CutSuffix(m[2], `\`)
	r.variables[m[1]] = value
	if goesOn {
		r.defining = m[1]
	}
	return true
}

// maxValue bounds a variable of several lines, and a line with its variables replaced.
const maxValue = 64 << 10

func (r *reader) continueDefinition(at Place, line string) error {
	text, goesOn := strings.CutSuffix(uncomment(line), `\`)
	name := r.defining
	if line == "" || text != "" && !goesOn { // A line with nothing but a comment does not end it.
		r.defining = ""
	}
	if text != "" {
		r.variables[name] = strings.TrimPrefix(r.variables[name]+"\n"+text, "\n")
	}
	if len(r.variables[name]) > maxValue {
		return at.Errorf("the variable is longer than %d KiB", maxValue>>10)
	}
	return nil
}

// replace expands the variables in a line, once. Undefined variables stay.
func (r *reader) replace(at Place, line string) (out string, changed bool, err error) {
	size := 0
	out = variable.ReplaceAllStringFunc(line, func(use string) string {
		m := variable.FindStringSubmatch(use)
		value, defined := r.variables[m[1]+m[2]]
		switch name := m[1] + m[2]; {
		case defined:
		case name == "_INSTANCE" && r.id == "":
			err = r.whichNode(at)
		case name == "_INSTANCE":
			value = r.id
		case name == "_PWD":
			value, err = filepath.Abs(filepath.Dir(at.File))
			if !includeLine.MatchString(line) {
				r.notes.Add(Changed, at, "$_PWD is taken as %s: correct that if the file is elsewhere on its node", value)
			}
		default:
			return use
		}
		size += len(value)
		if size > maxValue {
			err = at.Errorf("with its variables the line is longer than %d KiB", maxValue>>10)
			return ""
		}
		changed = true
		return value + m[3]
	})
	r.work += size
	return out, changed, err
}

// repeat expands ~SEQ(NAME, [FIRST, [STEP,]] LAST) LINE.
func (r *reader) repeat(at Place, line string, depth int) error {
	m := sequence.FindStringSubmatch(line)
	if m == nil {
		return at.Errorf("only ~SEQ(NAME, FIRST, STEP, LAST) is supported, and ~LST is not: write out the lines that it generates")
	}
	bounds, _, err := r.replace(at, m[3])
	if err != nil {
		return err
	}
	first, step, last, ok := steps(bounds)
	if !ok {
		return at.Errorf("~SEQ needs one to three numbers that lead from the first to the last")
	}
	base := 10
	if m[1] == "x" {
		base = 16
	}
	for i := first; step > 0 && i <= last || step < 0 && i >= last; i += step {
		r.variables[m[2]] = strconv.FormatInt(i, base)
		if err := r.line(at, m[4], depth+1); err != nil {
			return err
		}
	}
	return nil
}

func steps(text string) (first, step, last int64, ok bool) {
	var n []int64
	for field := range strings.SplitSeq(text, ",") {
		v, err := strconv.ParseInt(strings.TrimSpace(field), 0, 32)
		if err != nil {
			return 0, 0, 0, false
		}
		n = append(n, v)
	}
	first, step, last = n[0], 1, n[len(n)-1]
	if len(n) == 1 {
		first = 1
		if last < 0 {
			first = -1
		}
	}
	if len(n) == 3 {
		step = n[1]
	} else if last < first {
		step = -1
	}
	return first, step, last, len(n) <= 3 && step != 0 && (first == last || (first < last) == (step > 0))
}
