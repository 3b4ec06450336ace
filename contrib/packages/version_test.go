package packages

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"srr/internal/base/version"
)

const versionScript = "contrib/packages/version.sh"

// versionTree is a source tree after the release 1.0.0, without a repository.
func versionTree(t *testing.T) tree {
	tr := copyTree(t, "contrib/packages", "internal/base/version")
	tr.write("internal/base/version/VERSION", "1.0.0\n")
	tr.write("internal/base/version/COMMIT", "$Format:%ct %H$\n") // expanded if this test runs from an archive
	return tr
}

// TestLastRelease: the changelog describes the last release, and a plain go build does not claim to be it.
func TestLastRelease(t *testing.T) {
	release := strings.TrimSpace(read(t, "../../internal/base/version/VERSION"))
	if got := version.Version(); got != release+"+dev" {
		t.Errorf("without a stamp the version is %s", got)
	}
	changelog := read(t, "../../docs/changelog.md")
	if !strings.Contains(changelog, "\n## "+release+"\n") && !strings.Contains(changelog, "\n## "+release+" ") {
		t.Errorf("the changelog has no section for %s", release)
	}
}

// TestVersionOrder: dpkg and rpm sort builds by commit time, between the last release and the next.
func TestVersionOrder(t *testing.T) {
	tr := versionTree(t)
	ascending := []string{"0+git20991231.235959", tr.run("VERSION=1.0.0", versionScript)}
	for _, at := range []string{"2026-12-31T23:59:59Z", "2026-12-31T19:00:00-05:00", "2027-01-01T09:00:01+09:00", "2027-10-01T00:00:00Z"} {
		tr.commit(at)
		ascending = append(ascending, tr.run(versionScript))
	}
	tr.write("internal/base/version/version.go", "edited")
	ascending = append(ascending, tr.run(versionScript), "1.0.1~rc1", "1.0.1", "1.1.0")
	tr.write("internal/base/version/VERSION", "10.10.10\n") // the longest version fits
	ascending = append(ascending, tr.run(versionScript))

	for name, less := range map[string]func(a, b string) bool{
		"dpkg": func(a, b string) bool { return exec.Command("dpkg", "--compare-versions", a, "lt", b).Run() == nil },
		"rpm": func(a, b string) bool {
			out, _ := tr.try("rpm", "--eval", fmt.Sprintf("%%{lua:print(rpm.vercmp(%q, %q))}", a, b))
			return out == "-1"
		},
	} {
		t.Run(name, func(t *testing.T) {
			if _, err := exec.LookPath(name); err != nil {
				t.Skip(err)
			}
			for i, later := range ascending[1:] {
				if !less(ascending[i], later) {
					t.Errorf("%s does not sort before %s", ascending[i], later)
				}
			}
		})
	}
}

// TestVersionOfCopies: a clone, a shallow clone and an archive of one commit have the same version.
func TestVersionOfCopies(t *testing.T) {
	tr := versionTree(t)
	tr.commit("2027-01-01T00:00:00Z")
	tr.commit("2027-02-03T04:05:06Z")
	want := "1.0.0+20270203040506.g" + tr.run("git", "rev-parse", "HEAD")[:7]
	tr.run("git", "clone", "-q", "--depth=1", "file://"+tr.dir, "shallow")
	tr.run("git", "archive", "--prefix=archive/", "-o", "archive.tar", "HEAD")
	tr.run("tar", "-xf", "archive.tar")
	for _, dir := range []string{"./", "shallow/", "archive/"} {
		if got := tr.run("TZ=JST-9", dir+versionScript); got != want {
			t.Errorf("%s has the version %s, want %s", dir, got, want)
		}
	}

	// A plain copy has no commit, not even inside another repository. It can build programs, but no packages.
	tr.run("rm", "-rf", "shallow/.git")
	if got := tr.run("shallow/" + versionScript); !strings.HasSuffix(got, "\n1.0.0+dev") {
		t.Errorf("a plain copy has the version %s", got)
	}
	tr.fails("use a git clone", "-C", "shallow", "contrib/packages/build.sh", "out", "amd64")
}

func TestInvalidVersion(t *testing.T) {
	for _, bad := range []string{"v1.0.0", "1.0.0-rc1", "1 0", "1\n2", strings.Repeat("1", 33)} {
		tree{t, "../.."}.fails("invalid version", "VERSION="+bad, versionScript)
	}
}

// TestGoVersionCheck: make names the remedy for a missing or old Go, and accepts a newer one.
func TestGoVersionCheck(t *testing.T) {
	tr := copyTree(t, "Makefile", "lab/lab.mk", "contrib")
	tr.write("go.mod", "module srr\n\ngo 1.27.0\n")
	tr.fails("./go is not in the PATH", "make", "-n", "GO=./go")
	tr.run("make", "-n", "uninstall", "GO=./go")
	for have, enough := range map[string]bool{"1.9": false, "1.19.8": false, "1.26.12": false, "1.27.0": true, "1.28rc1": true, "1.100.1": true} {
		tr.write("go", "#!/bin/sh\necho go version go"+have+" linux/amd64\n")
		if enough {
			tr.run("make", "-n", "GO=./go")
		} else {
			tr.fails("is Go "+have+". SRR needs Go 1.27.0 or later. Get it from", "make", "-n", "GO=./go")
		}
	}
}
