package journey

import (
	"strings"
	"testing"
)

// TestProcedures fails at once if an edit of the page hides the journey's commands.
func TestProcedures(t *testing.T) {
	if _, err := readProcedures("../../docs/unshared.md"); err != nil {
		t.Error(err)
	}
	if _, err := readProcedures("../../docs/postgresql.md"); err == nil {
		t.Error("missing sections are not noticed")
	}
}

func TestUnsharedSections(t *testing.T) {
	sections, err := unsharedSections("../../docs/postgresql.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, section := range sections {
		for _, step := range section.Steps {
			if strings.Contains(step.Text, "--shared") || strings.Contains(step.Text, "srrctl config") {
				t.Errorf("%s needs the shared configuration", step.Place)
			}
		}
	}
}
