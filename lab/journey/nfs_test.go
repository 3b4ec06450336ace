package journey

import (
	"errors"
	"testing"

	"srr/lab/manual"
)

// TestNFSGuide: the page has the sections and the tolerance that the journey expects.
func TestNFSGuide(t *testing.T) {
	sections, err := manual.Read("../../docs/nfs.md")
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(unmatched(sections, new(nfs).hooks()), setTolerance(sections, nfsTolerance)); err != nil {
		t.Error(err)
	}
}

func TestNFSEvents(t *testing.T) {
	for _, c := range []struct {
		log, want string
		fails     bool
	}{
		{"written 0.1\nrefused\nwritten 31.0\nwri", "written 2, lost 0, errors 0, locks lost 0", false},
		{"written 0.1\nerror sync: input/output error\n", "written 1, lost 0, errors 1, locks lost 0", true},
		{"refused\nlock-lost\n", "written 0, lost 0, errors 0, locks lost 1", true},
	} {
		r := parseNFSEvents(c.log)
		if r.String() != c.want || (r.err() != nil) != c.fails {
			t.Errorf("%q: %v, with error %v", c.log, r, r.err())
		}
	}
}
