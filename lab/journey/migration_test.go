package journey

import (
	"slices"
	"testing"
)

// TestMigrationGuide: the journey goes back once, and adds the second replica only after its second attempt.
func TestMigrationGuide(t *testing.T) {
	m := &migration{postgres: new(postgres)}
	sections, err := m.read("../../docs/from-pacemaker.md")
	if err != nil {
		t.Fatal(err)
	}
	var titles []string
	for _, section := range sections {
		titles = append(titles, section.Title)
		for _, step := range section.Steps {
			if slices.ContainsFunc(step.Hosts, func(name string) bool { return !slices.Contains(servers, name) }) {
				t.Errorf("%s: the journey lacks one of the hosts %v", step.Place, step.Hosts)
			}
		}
	}
	attempt := []string{checkSection, stopSection, startSection}
	want := slices.Concat(attempt, []string{"The way back", restartSection}, attempt, []string{"Add the second replica"})
	got := titles[slices.Index(titles, checkSection):]
	if len(got) < len(want) || !slices.Equal(got[:len(want)], want) {
		t.Errorf("the sections are %q, want them to begin with %q", got, want)
	}
}
