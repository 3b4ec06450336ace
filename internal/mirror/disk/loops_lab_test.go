//go:build lab

package disk

import (
	"os"
	"path/filepath"
	"testing"

	"srr/internal/mirror"
)

func TestLoopDevicesAreFound(t *testing.T) {
	for _, path := range []string{file(t, 4<<20), loopDevice(t, 4<<20)} {
		link := filepath.Join(t.TempDir(), "link")
		check(t, os.Symlink(path, link))
		for _, step := range []struct {
			option string
			which  Loops
		}{{"--read-only", AllLoops}, {"--offset=1048576", WritableLoops}} {
			check(t, CheckLoops(link, step.which))
			loop := program(t, "losetup", "--find", "--show", step.option, path)
			t.Cleanup(func() { program(t, "losetup", "--detach", loop) })
			if err := CheckLoops(link, step.which); mirror.CodeOf(err) != mirror.FaultInUse {
				t.Errorf("%s with %s gives %v, want that it is in use", path, step.option, err)
			}
		}
	}
	check(t, CheckLoops(file(t, 4<<20), AllLoops))
}
