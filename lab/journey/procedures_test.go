package journey

import "testing"

// TestProcedures fails at once if an edit of the page hides the journey's commands.
func TestProcedures(t *testing.T) {
	if _, err := readProcedures("../../docs/security.md"); err != nil {
		t.Error(err)
	}
	if _, err := readProcedures("../../docs/postgresql.md"); err == nil {
		t.Error("missing sections are not noticed")
	}
}
