package fill

import (
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// jobOfMountPoint has a source that is the mount point.
func jobOfMountPoint(t *testing.T) *Job {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "data")
	must(t, os.CopyFS(dir, fstest.MapFS{"table": {}}))
	source, err := Survey(t.Context(), dir)
	must(t, err)
	j := &Job{Source: source}
	j.Mount = dir
	return j
}

func TestSourceAtTheMountPointIsRenamed(t *testing.T) {
	j := jobOfMountPoint(t)
	must(t, j.checkMountPoint())
	renamed, err := j.VacateMountPoint()
	must(t, err)
	if _, err := os.Stat(renamed + "/table"); err != nil {
		t.Errorf("want the data under the new name: %v", err)
	}
	if files, err := os.ReadDir(j.Mount); err != nil || len(files) > 0 {
		t.Errorf("the mount point has %v (%v), want an empty directory", files, err)
	}
	if _, err := Survey(t.Context(), j.Mount); err == nil {
		t.Error("a repetition would copy the empty mount point, want an error")
	}
}

func TestMountPointThatCannotBeVacatedIsRefused(t *testing.T) {
	j := jobOfMountPoint(t)
	must(t, os.Mkdir(j.retiredName(), 0o700))
	if j.checkMountPoint() == nil {
		t.Error("the new name is taken, want an error")
	}
	j.Mount = filepath.Dir(j.Mount)
	if j.checkMountPoint() == nil {
		t.Error("the source is below the mount point, want an error")
	}
}
