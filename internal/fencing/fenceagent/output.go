package fenceagent

import (
	"bytes"
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

const (
	maxOutput  = 64 << 10 // bytes
	maxExcerpt = 200      // characters
)

// boundedOutput keeps the beginning of an agent's output.
type boundedOutput struct{ kept []byte }

func (b *boundedOutput) Write(p []byte) (int, error) {
	b.kept = append(b.kept, p[:min(len(p), maxOutput-len(b.kept))]...)
	return len(p), nil
}

// String omits a line that the limit has cut: part of a password would not be recognized.
func (b *boundedOutput) String() string {
	if len(b.kept) == maxOutput {
		return string(b.kept[:bytes.LastIndexByte(b.kept, '\n')+1])
	}
	return string(b.kept)
}

// logTime starts the log lines of agents. It would make each repetition of a fault look like a new one.
var logTime = regexp.MustCompile(`(?m)^\d{4}-\d\d-\d\d [\d:,.]+ `)

// excerpt returns the end of an agent's output as one line without secrets.
func (a *Agent) excerpt(output string) string {
	var secrets []string
	for _, o := range a.options {
		secrets = append(secrets, o.name+"="+o.value) // agents quote unknown options, such as a misspelled password
		if v := o.unquoted(); o.secret() && v != "" {
			secrets = append(secrets, v, strings.ReplaceAll(v, `'`, `'"'"'`), strings.ReplaceAll(v, `\`, `\\`))
		}
	}
	slices.SortFunc(secrets, func(a, b string) int { return cmp.Compare(len(b), len(a)) })
	for _, s := range secrets {
		output = strings.ReplaceAll(output, s, "***")
	}
	words := strings.FieldsFunc(logTime.ReplaceAllString(output, ""), func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) })
	line := []rune(strings.Join(words, " "))
	if len(line) > maxExcerpt {
		return "…" + string(line[len(line)-maxExcerpt:])
	}
	return string(line)
}
