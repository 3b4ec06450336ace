package enrol

import (
	"errors"
	"strings"
	"testing"

	"srr/internal/transport/members"
)

func TestFindIssuer(t *testing.T) {
	errDown := errors.New("down")
	answers := map[string]error{"lacks": ErrNotCAHost, "refuses": ErrFailed, "down": errDown, "issues": nil}
	search := func(names string) (s Search, asked string) {
		var candidates members.Directory
		for name := range strings.FieldsSeq(names) {
			candidates = append(candidates, members.Endpoint{Member: name})
		}
		s = FindIssuer(candidates, func(e members.Endpoint) error {
			asked += " " + e.Member
			return answers[e.Member]
		})
		return s, strings.TrimSpace(asked)
	}
	if s, asked := search("lacks refuses lacks down down issues refuses"); !s.Found || s.Host != "issues" || asked != "lacks refuses down down issues" {
		t.Errorf("%+v after asking %s", s, asked)
	}
	if s, _ := search("refuses down lacks"); s.Found || s.Host != "refuses" || !errors.Is(s.Refusal, ErrFailed) || !errors.Is(s.Failure, errDown) || !s.Lacking["lacks"] {
		t.Errorf("without an issuer: %+v", s)
	}
}
