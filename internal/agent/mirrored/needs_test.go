package mirrored

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"srr/internal/mirror/server"
)

func TestNeeds(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name string
		spec Spec
		want string // of the only fault
	}{
		{"standby", Spec{Device: file, Mount: t.TempDir()}, ""},
		{"mount point to be made", Spec{Device: file, Mount: dir + "/new/data"}, ""},
		{"primary", Spec{Device: file, Mount: "/proc/"}, ""}, // mounted, and not empty
		{"socket", Spec{Device: file, Socket: dir + "/nbd.sock"}, ""},
		{"no device", Spec{Device: dir + "/gone"}, "the replica device is missing: stat " + dir + "/gone"},
		{"files in the mount point", Spec{Device: file, Mount: dir}, dir + " is not empty"},
		{"files below an adopted device", Spec{Device: file, Metadata: file, Mount: dir}, ""},
		{"file as the mount point", Spec{Device: file, Mount: file}, "not a directory"},
		{"file as the socket", Spec{Device: file, Socket: file}, "is not a socket"},
	} {
		var faults []error
		driver := false
		for _, n := range New("disk", server.NewClient(server.ClientOptions{}), c.spec).Needs() {
			if n.Source == "nbd driver" { // depends on the host
				driver = true
			} else if err := n.Validate(t.Context(), []string{n.Item})[0]; err != nil {
				faults = append(faults, err)
			}
		}
		if len(faults) != min(len(c.want), 1) || !strings.Contains(fmt.Sprint(faults), c.want) || driver != (c.spec.Socket == "") {
			t.Errorf("%s: faults %v, want %q; needs nbd: %t", c.name, faults, c.want, driver)
		}
	}
}
