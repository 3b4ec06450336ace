package journey

import (
	"errors"
	"strings"
	"testing"

	"srr/lab/manual"
)

// TestSetTolerance: every file and command that creates a configuration gets the tolerance of the journey.
func TestSetTolerance(t *testing.T) {
	const page = "../../docs/postgresql.md"
	tutorial, err1 := manual.Read(page)
	withFaults, err2 := stormSections(page)
	withLocalFiles, err3 := unsharedSections(page)
	if err := errors.Join(err1, err2, err3); err != nil {
		t.Fatal(err)
	}
	for _, sections := range [][]manual.Section{tutorial, withFaults, withLocalFiles} {
		if err := setTolerance(sections, restartTolerance); err != nil {
			t.Error(err)
		}
		for _, section := range sections {
			for _, s := range section.Steps {
				creates := strings.Contains(s.Text, "srrd init") || s.Action == manual.Write && s.File == "/etc/srr/srr.yaml"
				if creates != strings.Contains(s.Text, " "+restartTolerance.String()+"\n") {
					t.Errorf("%s: %s", s.Place, s.Text)
				}
			}
		}
	}
	if setTolerance(tutorial[:1], guestTolerance) == nil {
		t.Error("a page without a tolerance is accepted")
	}
}
