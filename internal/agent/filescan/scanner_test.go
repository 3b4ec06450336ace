package filescan

import (
	"context"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"srr/internal/agent"
	"srr/internal/drift"
)

type unit agent.Files

func (u *unit) Files(context.Context) ([]agent.Files, error) {
	return []agent.Files{agent.Files(*u)}, nil
}

func shell(t *testing.T, dir, script string) {
	t.Helper()
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", script, err, out)
	}
}

// installed returns the scanner of a host, after a script has run in its root directory.
func installed(t *testing.T, script string) *Scanner {
	s := &Scanner{Spec: Spec{
		Root: t.TempDir(), Include: []string{"/app", "/etc/*.pem"}, Exclude: []string{"/app/*.local"},
		Mounts: []string{"/disk"},
		Agent: &unit{
			Words: []string{"$OPTIONS", "/etc/hostname"}, EnvironmentFiles: []string{"/etc/env"},
			DropIns: []string{"/run/lease.conf"},
		},
	}}
	shell(t, s.Spec.Root, `mkdir app etc disk run; echo a >app/a; echo OPTIONS=-c/etc/main >etc/env
		touch -d 2020-01-01 app/a etc/main etc/cert etc/x.pem
		ln -s ../etc/cert /disk/data /etc/hostname app
		`+script)
	s.Scan(t.Context(), nil)
	return s
}

func TestChangeOnOneNode(t *testing.T) {
	const newer = " differs between n1 and n2, and is newer on n2"
	const unchecked = " is not compared on n2: it "
	n1 := installed(t, "").Manifest()
	for script, want := range map[string]string{
		"touch app/a app/x.local app/.a.swp etc/other": "",
		"touch disk/data run/lease.conf etc/hostname":  "",

		"echo b >app/a":    "/app/a" + newer,
		"echo b >etc/main": "/etc/main" + newer,
		"echo b >etc/cert": "/app/cert" + newer,
		"rm etc/cert":      "/app/cert is a file on n1, but a link that cannot be followed on n2",
		"rm etc/x.pem":     "/etc/x.pem exists on n1, but not on n2",
		"rm -r app":        "/app exists on n1, but not on n2",
		"chmod 400 app/a":  "and mode 0400 on n2",
		"mkfifo app/p":     "/app/p" + unchecked + "is a FIFO",
		"ln -s l app/l":    "/app/l" + unchecked + "is a loop of symbolic links",
		"ln -s .. app/l":   "/app/l" + unchecked + "is a loop of symbolic links",

		"truncate -s 1G app/b":      "/app" + unchecked + "exceeds the limit of 64 MiB for a service",
		"cd app; touch $(seq 2000)": "/app" + unchecked + "exceeds the limit of 2000 files for a service",
	} {
		got := drift.Compare(drift.Manifests{"n1": n1, "n2": installed(t, script).Manifest()})
		switch {
		case want == "" && len(got) == 0:
		case want == "", len(got) != 1, !strings.HasSuffix(got[0].Text, want):
			t.Errorf("%s: got %v, want %q", script, got, want)
		}
	}
}

// On virtual time, no file counts as just written.
func TestOnlyChangedFilesAreRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := installed(t, "")
		events, err := syscall.InotifyInit1(syscall.IN_NONBLOCK | syscall.IN_CLOEXEC)
		if err != nil {
			t.Fatal(err)
		}
		defer syscall.Close(events)
		for _, name := range []string{"/app/a", "/etc/env"} {
			if _, err := syscall.InotifyAddWatch(events, s.Spec.Root+name, syscall.IN_OPEN); err != nil {
				t.Fatal(err)
			}
		}
		if s.Scan(t.Context(), nil) {
			t.Error("the manifest has changed, want the same")
		}
		if n, _ := syscall.Read(events, make([]byte, 4096)); n > 0 {
			t.Error("an unchanged file was opened, want none")
		}
		shell(t, s.Spec.Root, "sleep 0.02; echo b >app/a; touch -d 2020-01-01 app/a") // past a tick of the kernel's clock
		if !s.Scan(t.Context(), nil) {
			t.Error("an edit with the same size and mtime is not noticed, want a new manifest")
		}
	})
}

func TestHungAccessIsNamedUntilItEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := installed(t, "")
		s.begin("/nfs")
		time.Sleep(Timeout)
		if got := s.Manifest().Fault; !strings.HasPrefix(got, "/nfs has not responded") {
			t.Errorf("got the fault %q, want one that names /nfs", got)
		}
		s.Scan(t.Context(), nil)
		if got := s.Manifest().Fault; got != "" {
			t.Errorf("got the fault %q after a scan, want none", got)
		}
	})
}

func TestIDsCountOnlyBesideADisk(t *testing.T) {
	for hasDisk, want := range map[bool]string{false: "", true: "UID 0 and GID 0"} {
		s := &Scanner{Spec: Spec{Root: t.TempDir(), HasDisk: hasDisk, Agent: &unit{User: "root", Group: "no-such-group"}}}
		s.Scan(t.Context(), nil)
		entries := s.Manifest().Entries
		if got := entries["user root"]; got != (drift.Entry{Type: drift.Account, Attributes: want}) {
			t.Errorf("with a disk %v: got %v, want an account with %q", hasDisk, got, want)
		}
		if got, exists := entries["group no-such-group"]; exists {
			t.Errorf("got %v for an unknown group, want no entry", got)
		}
	}
}

func TestUserIsInferredBesideADisk(t *testing.T) {
	root := t.TempDir()
	units := []*unit{{Name: "daemon"}}
	if os.Geteuid() == 0 {
		shell(t, root, "mkdir -p run/db; chown daemon run/db")
		units = append(units, &unit{Name: "no-such-user", PIDFile: "/run/db/main.pid"})
	}
	for _, u := range units {
		for _, hasDisk := range []bool{false, true} {
			s := &Scanner{Spec: Spec{Root: root, HasDisk: hasDisk, Agent: u}}
			s.Scan(t.Context(), nil)
			if _, got := s.Manifest().Entries["user daemon"]; got != hasDisk {
				t.Errorf("unit %s: the user is compared: %v, want %v", u.Name, got, hasDisk)
			}
		}
	}
}

func TestCommandPaths(t *testing.T) {
	u := &agent.Files{WorkingDirectory: "/etc/vpn", Words: []string{
		"--config=/etc/a", "cat '/etc/b' </etc/c", "/etc/${NAME}.conf", "office.conf",
		"/opt/etc/no", "/etc/", "/etc/../no", "/etc/$unknown", "start",
	}}
	want := []string{"/etc/a", "/etc/b", "/etc/c", "/etc/d.conf", "/etc/vpn/office.conf"}
	if got := commandPaths(u, map[string]string{"NAME": "d"}); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
