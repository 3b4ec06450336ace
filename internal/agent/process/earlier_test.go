package process

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"srr/internal/agent"
	"srr/internal/base/cgroup"
	"srr/internal/service"
)

// files is a fake cgroup tree of regular files, so that nothing in it can be killed.
type files string

func (f files) Dir(service string) string { return filepath.Join(string(f), service) }
func (files) Hold(string) error           { return nil }
func (files) Keep([]string)               {}
func (files) Close() error                { return nil }

func TestCallThatCannotBeEnded(t *testing.T) {
	for name, want := range map[string]bool{
		"stop.7": true, "start.8": true, "deactivate.9": true, "call.3": true,
		"join.1": false, "leave.2": false, "failed.3": false, // they change nothing
		"check.4": false, "status.5": false, "service": false, "base": false, "hold": false,
	} {
		dir := t.TempDir()
		if err := os.MkdirAll(filepath.Join(dir, "web", name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, "web", name, "cgroup.events"), []byte("populated 1\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		root := cgroup.New(files(dir))
		defer root.Close()
		s, err := New(&Host{RunDir: t.TempDir(), Groups: root}, "web", "")
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
		defer cancel()
		if err := s.endEarlier(ctx, time.Millisecond); (err != nil) != want {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// Without cgroups, only the process of a call is known.
func TestCallOfADeadDaemonWithoutGroups(t *testing.T) {
	run := t.TempDir()
	script := func(host *Host, p service.Primitive, text string) service.Result {
		s, err := New(host, "web", "")
		if err != nil {
			t.Error(err)
			return service.Result{}
		}
		return s.Call(t.Context(), Command{Argv: []string{"/bin/sh", "-c", text}, Dir: "/"}, agent.Request{Primitive: p, Timeout: 30 * time.Second})
	}
	ended := make(chan service.Result, 1)
	go func() { ended <- script(&Host{RunDir: run}, service.Stop, `sleep 1000`) }()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(time.Millisecond) {
		if process, _ := os.ReadFile(filepath.Join(run, "web", "stop.1"+recordSuffix)); len(process) > 0 {
			break
		}
		if time.Now().After(deadline) {
			t.Fatal("it does not begin")
		}
	}
	if res := script(&Host{RunDir: run}, service.Stop, `exit 0`); res.Outcome != service.OK {
		t.Errorf("%+v", res)
	}
	if res := <-ended; res.Outcome != service.Failure {
		t.Errorf("the earlier one: %+v", res)
	}
	if notes, _ := filepath.Glob(filepath.Join(run, "web", "*"+recordSuffix)); len(notes) > 0 {
		t.Errorf("notes %v", notes)
	}
}
