package fill

import (
	"os"
	"testing"
)

func TestLinksOutOfTheDiskAreNamed(t *testing.T) {
	for target, want := range map[string]int{"table": 0, "/srv/db/table": 0, "../wal": 1, "/srv/db.old/wal": 1} {
		dir := t.TempDir()
		must(t, os.Symlink(target, dir+"/link"))
		source, err := Survey(t.Context(), dir)
		must(t, err)
		j := Job{Source: source}
		j.Mount = "/srv/db"
		if got := j.Warnings(); len(got) != want {
			t.Errorf("a link to %s gives %q, want %d warnings", target, got, want)
		}
	}
}
