//go:build lab

package systemd

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"srr/internal/agent"
	"srr/internal/agent/process"
	"srr/internal/service"
)

// PostgreSQL as many scripts start it. PAM moves it out of the service's cgroup.
func TestStartThroughSu(t *testing.T) {
	systemctl(t, "start", "dbus", "systemd-logind")
	programs, err := filepath.Glob("/usr/lib/postgresql/*/bin")
	if err != nil || len(programs) == 0 {
		t.Fatalf("no PostgreSQL: %v", err)
	}
	data := "/var/lib/postgresql/data"
	run := func(script string) string {
		t.Helper()
		cmd := exec.Command("sh", "-ec", strings.NewReplacer("BIN", programs[0], "DATA", data).Replace(script))
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", script, err, out)
		}
		return strings.TrimSpace(string(out))
	}
	run("rm -rf DATA; install -d -o postgres /var/lib/postgresql && runuser -u postgres -- BIN/initdb --no-sync --locale=C -D DATA")
	root := openScopes(t, "srrsu")
	for _, pidFile := range []string{filepath.Join(data, "postmaster.pid"), ""} {
		s, err := process.New(&process.Host{RunDir: t.TempDir(), Groups: root}, "db", pidFile)
		if err != nil {
			t.Fatal(err)
		}
		call := func(p service.Primitive, script string) service.Result {
			t.Helper()
			script = strings.NewReplacer("BIN", programs[0], "DATA", data).Replace(script)
			res := s.Call(t.Context(), process.Command{Argv: []string{"/bin/sh", "-c", script}, Dir: "/"},
				agent.Request{Service: "db", Primitive: p, Timeout: time.Minute})
			if res.Outcome != service.OK {
				t.Fatalf("%s: %+v\n%s", p, res, s.Outputs())
			}
			return res
		}
		res := call(service.Start, `su - postgres -c 'BIN/pg_ctl -w -D DATA -o "-k /tmp -h \"\"" -l /tmp/log start'`)
		running, text := s.Running()
		if pidFile == "" {
			if running || !strings.Contains(res.Text, "runuser") {
				t.Errorf("nobody is told that %s is out of sight: %+v", text, res)
			}
			call(service.Stop, `runuser -u postgres -- BIN/pg_ctl -w -D DATA stop`)
			continue
		}
		if !running || res.Text != "" {
			t.Fatalf("%s: %+v", text, res)
		}
		how := make(chan string, 1)
		go func() { how <- s.Watch(t.Context()).Text }()
		// A Watch that begins after the stop has no process to expect, and reports nothing.
		eventually(t, "Watch does not note the main process", func() bool {
			_, noted := s.FindMain()
			return noted
		})
		pid, _ := strconv.Atoi(run("head -n 1 DATA/postmaster.pid"))
		start, err := process.StartTime(pid)
		if err != nil {
			t.Fatal(err)
		}
		if res := call(service.Stop, `pg_ctl stop || true`); !res.Verified || !strings.Contains(res.Text, "remaining processes") {
			t.Errorf("a stop that does nothing: %+v", res)
		}
		if process.Lives(pid, start) {
			t.Error("the database outlived its stop")
		}
		select {
		case text := <-how:
			t.Log(text)
		case <-time.After(time.Minute):
			t.Error("its end is not seen")
		}
		if log, err := os.ReadFile("/tmp/log"); err != nil || !strings.Contains(string(log), "database system is shut down") {
			t.Errorf("it did not end cleanly: %v\n%s", err, log)
		}
	}
}

// An operator reloads a service by hand: the new main process is in the operator's session.
func TestReloadFromASession(t *testing.T) {
	systemctl(t, "start", "dbus", "systemd-logind")
	dir := t.TempDir()
	pidFile, config := filepath.Join(dir, "pid"), filepath.Join(dir, "config")
	if err := os.WriteFile(config, []byte("defaults\n mode http\n timeout client 5s\nfrontend web\n bind unix@"+dir+"/socket\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	s, err := process.New(&process.Host{RunDir: t.TempDir(), Groups: openScopes(t, "srrhand")}, "web", pidFile)
	if err != nil {
		t.Fatal(err)
	}
	haproxy := "haproxy -D -f " + config + " -p " + pidFile
	res := s.Call(t.Context(), process.Command{Argv: []string{"/bin/sh", "-c", haproxy}, Dir: "/"},
		agent.Request{Service: "web", Primitive: service.Start, Timeout: time.Minute})
	if running, text := s.Running(); !running {
		t.Fatalf("%+v: %s", res, text)
	}
	how := make(chan string, 1)
	go func() { how <- s.Watch(t.Context()).Text }()
	for _, reload := range []string{
		haproxy + " -sf $(cat PID)",
		// The same slowly: it empties the file, and ends the old process, before it knows its own ID.
		"old=$(cat PID); : >PID; kill $old; sleep 0.5; " + haproxy,
	} {
		old := s.Group().Processes()
		if out, err := exec.Command("su", "-c", strings.ReplaceAll(reload, "PID", pidFile)).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		eventually(t, "the new process is not seen", func() bool {
			now := s.Group().Processes()
			return len(now) == 1 && !slices.Contains(old, now[0])
		})
	}
	select {
	case text := <-how:
		t.Errorf("it counts as death: %s", text)
	default:
	}
	if !s.Kill(t.Context()) {
		t.Error("it cannot be killed")
	}
}
