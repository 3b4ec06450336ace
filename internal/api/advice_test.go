package api

import (
	"slices"
	"testing"
)

func TestParseAdvice(t *testing.T) {
	for sentence, want := range map[string][]string{
		"":                             nil,
		"there: systemctl status srrd": nil,
		"there: srrctl output web; srrctl clear web": {"output web", "clear web"},
		"run srrctl drain, then srrctl fence n2":     {"drain", "fence n2"},
	} {
		advice := ParseAdvice(sentence)
		var got []string
		for _, clause := range advice {
			for i := range clause.Commands {
				got = append(got, clause.Arguments(i))
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%q names %q, want %q", sentence, got, want)
		}
		if advice.String() != sentence {
			t.Errorf("the advice reads %q, want %q", advice, sentence)
		}
	}
}
