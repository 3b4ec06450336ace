package command

import (
	"strconv"
	"strings"
)

// CommandLine returns the srrctl command with these values. It has placeholders for missing values, and is never
// confirmed in advance.
func (f *Form) CommandLine(v Values) string {
	words := []string{"srrctl", f.Words}
	for i := range f.Params {
		p := &f.Params[i]
		_, fixed := f.Fixed[p.Name]
		switch {
		case p.Name == Confirmed:
		case p.Mandatory() && !fixed && !v.Has(p.Name):
			words = append(words, p.placeholder()...)
		default:
			words = append(words, p.words(v)...)
		}
	}
	return strings.Join(words, " ")
}

func (p *Param) placeholder() []string {
	switch {
	case p.Arg != "":
		return []string{p.Arg}
	case p.Flag != "":
		return []string{"--" + p.Flag, strings.ToUpper(p.Name)}
	}
	return nil
}

// words returns the parameter as it is typed.
func (p *Param) words(v Values) (words []string) {
	switch {
	case p.Arg != "" && p.Kind == Switch && v.On(p.Name):
		return []string{"on"}
	case p.Arg != "" && p.Kind == Switch:
		return []string{"off"}
	}
	for _, value := range v[p.Name] {
		if strings.ContainsAny(value, " \"'$;&|<>()*?`\\#") {
			value = strconv.Quote(value)
		}
		switch {
		case p.Arg != "":
			words = append(words, value)
		case p.FlagPerValue != nil:
			words = append(words, "--"+value)
		case p.Flag != "" && p.Kind == Switch:
			words = append(words, "--"+p.Flag)
		case p.Flag != "":
			words = append(words, "--"+p.Flag, value)
		}
	}
	return words
}
