package cgroup

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestUnescape(t *testing.T) {
	if got := unescape(`/a\040b\134c`); got != `/a b\c` {
		t.Errorf("got %q", got)
	}
}

func TestMissingGroupIsEmpty(t *testing.T) {
	g := &Group{root: &Root{}, dir: t.TempDir() + "/none"}
	if !g.Empty() || len(g.Processes()) != 0 || !g.Kill(t.Context()) {
		t.Error("a cgroup that does not exist must be empty")
	}
}

func TestUnreadableGroupIsNotEmpty(t *testing.T) {
	dir := t.TempDir() + "/cgroup.events"
	if (&Group{dir: dir}).Empty() != true {
		t.Error("no such directory: empty")
	}
	// A directory in place of the file can be opened, not read.
	g := &Group{dir: t.TempDir()}
	if err := os.Mkdir(g.dir+"/cgroup.events", 0o755); err != nil {
		t.Fatal(err)
	}
	if g.Empty() {
		t.Error("what cannot be read must not count as empty")
	}
}

// TestFrozenGroup: a fork into a frozen cgroup does not return before it is thawed, and would block this whole process
// (measured: 3.4 of 4 s).
func TestFrozenGroup(t *testing.T) {
	slice := t.TempDir()
	service := filepath.Join(slice, "srr-web.scope", "service")
	if err := os.MkdirAll(service, 0o755); err != nil {
		t.Fatal(err)
	}
	freeze := func(dir, state string) {
		if err := os.WriteFile(filepath.Join(dir, "cgroup.freeze"), []byte(state+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	all := []string{slice, filepath.Dir(service), service}
	for _, dir := range all {
		freeze(dir, "0")
	}
	for _, frozen := range all {
		if by := frozenBy(service); by != "" {
			t.Fatalf("frozen by %s", by)
		}
		freeze(frozen, "1")
		dir, err := os.Open(service)
		if err != nil {
			t.Fatal(err)
		}
		err = StartIn(dir, exec.Command("/bin/true"))
		dir.Close()
		if err == nil || !strings.Contains(err.Error(), "frozen: systemctl thaw "+filepath.Base(frozen)) {
			t.Errorf("with %s frozen: %v", frozen, err)
		}
		freeze(frozen, "0")
	}
}
