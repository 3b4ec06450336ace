package packages

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// tree is a directory in which a test runs the scripts of this package.
type tree struct {
	*testing.T
	dir string
}

// copyTree copies files and directories of the source tree into a temporary directory.
func copyTree(t *testing.T, paths ...string) tree {
	t.Helper()
	copied := tree{t, t.TempDir()}
	tree{t, "../.."}.run(append([]string{"cp", "-r", "--parents", "-t", copied.dir}, paths...)...)
	return copied
}

// try runs a command and returns its combined output. The command may begin with variables, as in a shell. It inherits
// only PATH, so neither the caller's make nor the user's git configuration affects it.
func (tr tree) try(argv ...string) (string, error) {
	cmd := exec.Command("env", argv...)
	cmd.Dir, cmd.Env = tr.dir, []string{"PATH=" + os.Getenv("PATH"), "GIT_CONFIG_NOSYSTEM=1"}
	out, err := cmd.CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

// run is try for a command that must succeed.
func (tr tree) run(argv ...string) string {
	tr.Helper()
	out, err := tr.try(argv...)
	if err != nil {
		tr.Fatalf("%s: %v\n%s", argv, err, out)
	}
	return out
}

// fails expects a command to fail with a message that contains want.
func (tr tree) fails(want string, argv ...string) {
	tr.Helper()
	if out, err := tr.try(argv...); err == nil || !strings.Contains(out, want) {
		tr.Errorf("%s: %v, want a failure with %q:\n%s", argv, err, want, out)
	}
}

// write creates an executable file.
func (tr tree) write(path, text string) {
	tr.Helper()
	path = filepath.Join(tr.dir, path)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		tr.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
		tr.Fatal(err)
	}
}

// commit commits all files at the given time, and creates the repository if necessary.
func (tr tree) commit(at string) {
	tr.Helper()
	tr.run("git", "init", "-q")
	tr.run("git", "add", "-A")
	tr.run("GIT_COMMITTER_DATE="+at, "git", "-c", "user.name=test", "-c", "user.email=test@localhost", "commit", "-q", "--allow-empty", "-m", "test")
}
